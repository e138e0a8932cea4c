#include "backup/backup_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/text.h"
#include "env/utc.h"
#include "telemetry/log.h"

namespace predastore::backup {
namespace {

// The end of a backup's key. A 0 stands for any digit, and the last one may repeat.
constexpr std::string_view kBackupSuffixPattern = "00000000T000000Z-0";

bool is_backup_suffix(std::string_view text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char found = text[i] >= '0' && text[i] <= '9' ? '0' : text[i];
    if (found != kBackupSuffixPattern[std::min(i, kBackupSuffixPattern.size() - 1)]) return false;
  }
  return text.size() >= kBackupSuffixPattern.size();
}

// The key without its time and index.
std::string backup_stem(const std::string& key) {
  return key.substr(0, key.rfind('-') - kBackupSuffixPattern.find('-'));
}

}  // namespace

std::string backup_key(const BackupSchedule& schedule, const BackupHead& head) {
  return fmt::format("{}metadata-{}-{}-{}", schedule.prefix, to_hex(head.cluster.span().first(4)),
                     amz_date(WallTime{std::chrono::milliseconds{head.made_ms}}), head.index);
}

std::vector<std::string> expired_backups(std::vector<std::string> keys, const std::string& newest,
                                         std::size_t keep) {
  const std::string stem = backup_stem(newest);
  std::erase_if(keys, [&](std::string_view key) {
    return key >= newest || !key.starts_with(stem) || !is_backup_suffix(key.substr(stem.size()));
  });
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  keys.resize(keys.size() - std::min(keys.size(), keep - 1));
  return keys;
}

BackupTarget::BackupTarget(const BackupSchedule& schedule, s3client::TransportOptions transport,
                           s3client::ClientOptions client)
    : bucket_(schedule.bucket),
      keep_(schedule.keep),
      transport_(s3client::make_curl_transport(std::move(transport))),
      client_(*transport_, std::move(client)) {}

Result<std::unique_ptr<BackupTarget>> BackupTarget::open(Clock& clock,
                                                         const BackupSchedule& schedule) {
  s3client::ClientOptions client;
  PREDA_TRY(client.endpoint, s3client::parse_endpoint(schedule.endpoint));
  client.region = schedule.region;
  client.credentials = {schedule.access_key_id, schedule.secret_access_key};
  client.now = [&clock] { return clock.wall_now(); };
  s3client::TransportOptions transport;
  transport.ca_pem = schedule.ca_pem;
  transport.uses_proxy = !client.endpoint.is_loopback;
  try {
    return std::unique_ptr<BackupTarget>{
        new BackupTarget(schedule, std::move(transport), std::move(client))};
  } catch (const std::system_error& error) {
    return make_error(ErrorCode::Unavailable,
                      fmt::format("failed to start the upload thread: {}", error.what()));
  }
}

Task<Result<std::uint64_t>> BackupTarget::store(std::string key, BackupSource* stream) {
  const s3client::ObjectName name{bucket_, key};
  s3client::Upload upload{client_, name};
  const Result<void> copied = co_await copy(stream, &upload);
  if (copied) co_return upload.size_bytes();
  // An object that failed verification must not displace a good backup at the next retention.
  const bool is_corrupt = copied.error().code == ErrorCode::Corruption;
  auto clean_up = [this, &upload, &name, is_corrupt]() -> Result<void> {
    PREDA_CHECK(upload.abort());
    return is_corrupt ? client_.remove(name) : Result<void>{};
  };
  const Result<void> cleaned = co_await run_blocking(thread_, clean_up);
  if (!cleaned)
    telemetry::log_warn("failed to delete an incomplete backup",
                        {{"key", key}, {"error", cleaned.error().to_string()}});
  co_return copied.error();
}

Task<Result<void>> BackupTarget::copy(BackupSource* stream, s3client::Upload* upload) {
  for (;;) {
    PREDA_CO_TRY(const Buffer piece, co_await stream->read());
    if (piece.empty()) break;
    auto write = [upload, &piece] { return upload->write(piece.text()); };
    PREDA_CO_CHECK(co_await run_blocking(thread_, write));
  }
  auto finish = [upload] { return upload->finish(); };
  co_return co_await run_blocking(thread_, finish);
}

Task<Result<void>> BackupTarget::delete_expired(std::string newest) {
  auto work = [this, &newest]() -> Result<void> {
    std::vector<std::string> keys;
    const auto add = [&keys](const s3client::ListedObject& object) { keys.push_back(object.key); };
    const s3client::ObjectName prefix{bucket_, backup_stem(newest)};
    PREDA_CHECK(client_.list(prefix, add));
    for (const std::string& key : expired_backups(keys, newest, keep_)) {
      const s3client::ObjectName name{bucket_, key};
      PREDA_CHECK(client_.remove(name));
    }
    return {};
  };
  co_return co_await run_blocking(thread_, work);
}

}  // namespace predastore::backup
