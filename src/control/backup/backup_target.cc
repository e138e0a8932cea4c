#include "backup/backup_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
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

Task<Result<void>> upload_stream(BackupSource* stream, s3client::Upload* upload) {
  for (;;) {
    PREDA_CO_TRY(const Buffer piece, co_await stream->read());
    if (piece.empty()) co_return co_await upload->finish();
    PREDA_CO_CHECK(co_await upload->write(piece));
  }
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

Result<std::unique_ptr<BackupTarget>> BackupTarget::open(Environment env,
                                                         const BackupSchedule& schedule) {
  s3client::ClientOptions options{
      .region = schedule.region,
      .credentials = {schedule.access_key_id, schedule.secret_access_key},
      .http = {.ca_pem = schedule.ca_pem, .request_timeout = 1h},
      .backoff = {500ms, 2s},
      .attempts_max = 5};
  PREDA_TRY(options.endpoint, outbound::parse_endpoint(schedule.endpoint));
  std::unique_ptr<BackupTarget> target{new BackupTarget(env, schedule)};
  PREDA_TRY(target->client_, s3client::Client::create(env, std::move(options)));
  return target;
}

Task<Result<std::uint64_t>> BackupTarget::store(std::string key, BackupSource* stream) {
  const s3client::ObjectName name{bucket_, key};
  s3client::Upload upload{*client_, env_.blocking, name};
  const Result<void> copied = co_await upload_stream(stream, &upload);
  if (copied) co_return upload.size_bytes();
  Result<void> cleaned = co_await abort(&upload);
  // An object that failed verification must not displace a good backup at the next retention.
  if (cleaned && copied.error().code == ErrorCode::Corruption)
    cleaned = co_await client_->remove(name);
  if (!cleaned)
    telemetry::log_warn("failed to delete an incomplete backup",
                        {{"key", key}, {"error", cleaned.error().to_string()}});
  co_return copied.error();
}

// A node that is shutting down still makes one short attempt.
Task<Result<void>> BackupTarget::abort(s3client::Upload* upload) {
  const Result<void> aborted = co_await upload->abort(*client_);
  if (aborted || !client_->is_stopped()) co_return aborted;
  s3client::ClientOptions options = client_->options();
  options.attempts_max = 1;
  options.http.request_timeout = 2s;
  PREDA_CO_TRY(const auto client, s3client::Client::create(env_, std::move(options)));
  co_return co_await upload->abort(*client);
}

Task<Result<void>> BackupTarget::delete_expired(std::string newest) {
  const s3client::ObjectName prefix{bucket_, backup_stem(newest)};
  PREDA_CO_TRY(const auto objects, co_await client_->list(prefix));
  std::vector<std::string> keys;
  for (const s3client::ListedObject& object : objects) keys.push_back(object.key);
  keys = expired_backups(std::move(keys), newest, keep_);
  for (const std::string& key : keys) {
    const s3client::ObjectName name{bucket_, key};
    PREDA_CO_CHECK(co_await client_->remove(name));
  }
  co_return Result<void>{};
}

}  // namespace predastore::backup
