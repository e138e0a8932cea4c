#include "shard/checks/scrub_record.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "base/json/codec.h"
#include "base/text.h"
#include "digest/crc.h"
#include "segment/checksum.h"
#include "shard/index/shard_index.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

// Further damage is remembered by file, which bounds the size of the record.
constexpr std::size_t kItemFingerprintsMax = 4096;
constexpr std::size_t kScrubRecordMaxBytes = 64U << 20;
constexpr std::size_t kFaultsMax = 100;
constexpr Duration kIncidentDuration = 10min;

std::chrono::milliseconds time_since(std::int64_t then_ms, WallTime now) {
  return now.time_since_epoch() - std::chrono::milliseconds{then_ms};
}

// Covers the stored text, so that a release with other fields accepts the record.
std::uint32_t record_checksum(std::string_view text) {
  return segment::crc32(as_bytes(text.substr(0, text.rfind("\"crc32\""))));
}

}  // namespace

Fingerprint fingerprint_of(const Damage& damage) {
  Encoder item;
  item.le(damage.file_id.value()).le(damage.write_id.value());
  if (damage.write_id == WriteId{}) {
    item.le(damage.offset_bytes);
    if (damage.key) item.string(encode_shard_key(*damage.key));
  }
  return {digest::crc64nvme(as_bytes(item.str())), damage.file_id.value()};
}

Fingerprint fingerprint_of_journal_file(std::string_view name) {
  const std::uint64_t hash = digest::crc64nvme(as_bytes(name));
  return {hash, hash};
}

bool ScrubRecord::remember(Fingerprint damage) {
  const auto is_in = [damage](const std::vector<std::uint64_t>& known) {
    return std::ranges::binary_search(known, damage.item) ||
           std::ranges::binary_search(known, damage.file);
  };
  if (is_in(recent_damage)) return false;
  const bool is_precise = recent_damage.size() < kItemFingerprintsMax;
  const std::uint64_t kept = is_precise ? damage.item : damage.file;
  recent_damage.insert(std::ranges::lower_bound(recent_damage, kept), kept);
  return !is_in(earlier_damage);
}

void ScrubRecord::complete_pass(WallTime now, std::uint64_t damage_count) {
  last_pass_ms = now.time_since_epoch().count();
  last_damage_count = damage_count;
  earlier_damage = std::exchange(recent_damage, {});
}

bool ScrubRecord::add_fault(WallTime now) {
  if (!faults_ms.empty() && std::chrono::abs(time_since(faults_ms.back(), now)) < kIncidentDuration)
    return false;
  if (faults_ms.size() >= kFaultsMax) faults_ms.erase(faults_ms.begin());
  faults_ms.push_back(now.time_since_epoch().count());
  return true;
}

std::uint32_t ScrubRecord::fault_count(WallTime now) const {
  return static_cast<std::uint32_t>(std::ranges::count_if(faults_ms, [now](std::int64_t then_ms) {
    return std::chrono::abs(time_since(then_ms, now)) < std::chrono::days{kFaultHistoryDays};
  }));
}

std::chrono::seconds ScrubRecord::age(WallTime now) const {
  const auto elapsed = time_since(last_pass_ms.value_or(created_ms), now);
  return std::max(0s, std::chrono::floor<std::chrono::seconds>(elapsed));
}

std::string encode_scrub_record(ScrubRecord record) {
  record.crc32 = record_checksum(encode_json(record));
  return encode_json(record);
}

Result<ScrubRecord> decode_scrub_record(std::string_view text) {
  ScrubRecord record;
  if (!decode_json(text, record) || record.crc32 != record_checksum(text))
    return make_error(ErrorCode::Corruption, "the scrub record is damaged");
  return record;
}

Task<ScrubRecord> load_scrub_record(Environment env, std::string directory, DriveId drive) {
  ScrubRecord fresh;
  fresh.drive = to_hex(drive.span());
  fresh.created_ms = env.clock.wall_now().time_since_epoch().count();
  const std::string path = directory + "/" + kScrubRecordFile;
  const auto bytes = co_await read_file(env.files, path, kScrubRecordMaxBytes);
  if (!bytes && bytes.error().code == ErrorCode::NotFound) co_return fresh;
  const Result<ScrubRecord> stored =
      bytes ? decode_scrub_record(bytes->text()) : Result<ScrubRecord>{bytes.error()};
  if (!stored) {
    telemetry::log_warn("failed to read the scrub record; the drive is suspect", {{"file", path}});
    fresh.is_suspect = true;
    co_return fresh;
  }
  if (stored->drive != fresh.drive) co_return fresh;
  co_return *stored;
}

Task<Result<void>> store_scrub_record(Environment env, std::string directory, ScrubRecord record) {
  // This directory is missing beneath the mount point of a disk that was unmounted (rule 22).
  PREDA_CO_CHECK(co_await env.files.sync_directory(directory + "/shards"));
  Buffer bytes = Buffer::take(encode_scrub_record(std::move(record)));
  const std::string path = directory + "/" + kScrubRecordFile;
  co_return co_await write_file_durably(env.files, path, std::move(bytes));
}

}  // namespace predastore::shard
