#include "shard/checks/scrubber.h"

#include <algorithm>

#include "base/codec.h"
#include "env/blocking.h"
#include "shard/index/live_records.h"
#include "shard/store/recovery.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

using segment::RecordHeader;
using segment::RecordKind;

constexpr std::string_view kPositionKey = "scrub";
constexpr double kBytesPerSecondMin = 64.0 * 1024;
constexpr Duration kDirectoryInterval = 1h;
constexpr std::size_t kLostFilesMax = 256;   // reported by one comparison, to bound its memory
constexpr std::size_t kFilesPerTurn = 4096;  // compared without yielding to the loop

}  // namespace

Scrubber::Scrubber(Environment env, std::shared_ptr<const ShardStoreOptions> options,
                   std::shared_ptr<kv::KeyValueStore> index, std::shared_ptr<DriveWriter> writer,
                   Hooks hooks)
    : env_(env),
      options_(std::move(options)),
      index_(std::move(index)),
      writer_(std::move(writer)),
      hooks_(std::move(hooks)),
      wake_(env.clock) {}

void Scrubber::stop() {
  stopping_ = true;
  wake_.notify_all();
}

// In the order of ids, so that a pass that was interrupted goes on where it was. A file that is
// made during a pass behind its position is read in the next one.
Task<void> Scrubber::run() {
  const auto stored = co_await load_position();
  std::optional<ShardFileId> position = stored ? *stored : std::nullopt;
  Instant compared_at = env_.clock.now();  // startup has just listed the directory
  while (!stopping_) {
    if (env_.clock.now() - compared_at >= kDirectoryInterval) {
      const auto compared = co_await compare_directory();
      if (!compared)
        telemetry::log_warn("failed to compare a drive with its file table",
                            {{"detail", compared.error().to_string()}});
      compared_at = env_.clock.now();
      continue;
    }
    const bool is_first = !position;
    position = writer_->usage().next_sealed(position);
    if (!position) {
      const Instant until = env_.clock.now() + (is_first ? Duration{60s} : Duration{1s});
      (void)co_await wake_.wait_until(until);
      continue;
    }
    const auto scrubbed = co_await scrub_file(*position, true);
    if (!scrubbed) {
      telemetry::log_warn("failed to scrub a shard file",
                          {{"detail", scrubbed.error().to_string()}});
      (void)co_await wake_.wait_until(env_.clock.now() + 60s);
    }
    if (!options_->is_damage_told || options_->is_damage_told()) co_await store_position(position);
  }
}

Task<Result<ScrubReport>> Scrubber::run_once() {
  const ScrubReport before = totals_;
  const FileUsage& usage = writer_->usage();
  for (auto id = usage.next_sealed({}); id && !stopping_; id = usage.next_sealed(id)) {
    PREDA_CO_CHECK(co_await scrub_file(*id, false));
  }
  ScrubReport report = totals_;
  report.file_count -= before.file_count;
  report.record_count -= before.record_count;
  report.read_bytes -= before.read_bytes;
  report.damage_count -= before.damage_count;
  co_return report;
}

void Scrubber::report(Damage damage) {
  ++totals_.damage_count;
  hooks_.report(damage);
}

// Finds deleted files long before their turn in the pass.
Task<Result<void>> Scrubber::compare_directory() {
  PREDA_CO_TRY(const auto listed, co_await list_shard_files(env_, options_->directory));
  const FileUsage& usage = writer_->usage();
  std::set<ShardFileId> lost;
  std::size_t compared_count = 0;
  for (auto id = usage.next_sealed({}); id && lost.size() < kLostFilesMax;
       id = usage.next_sealed(id)) {
    if (++compared_count % kFilesPerTurn == 0) co_await sleep_for(env_.clock, 1ms);
    if (stopping_) co_return Result<void>{};
    if (std::ranges::binary_search(listed, *id)) continue;
    // The file may have been created after the listing.
    const std::string path = options_->directory + "/shards/" + shard_file_name(*id);
    const auto file = co_await env_.files.open(path, FileMode{});
    if (!file && file.error().code == ErrorCode::NotFound) lost.insert(*id);
  }
  co_return co_await report_lost(std::move(lost), "a shard file is missing");
}

// A file without live bytes needs no repair; compaction may just be removing it.
Task<Result<void>> Scrubber::report_lost(std::set<ShardFileId> ids, std::string detail) {
  std::erase_if(ids, [this](ShardFileId id) { return writer_->usage().get(id).live_bytes == 0; });
  if (ids.empty()) co_return Result<void>{};
  for (const ShardFileId id : ids)
    report({options_->drive, std::nullopt, WriteId{}, id, 0, detail});
  co_return co_await check_index(std::move(ids), {});
}

Task<Result<void>> Scrubber::scrub_file(ShardFileId id, bool is_paced) {
  FileRecovery recovery{env_, options_, true};
  auto found = co_await recovery.find(id);
  if (!found) {
    if (!writer_->usage().contains(id)) co_return Result<void>{};  // compacted meanwhile
    const bool is_foreign = found.error().code == ErrorCode::InvalidArgument;
    if (!is_foreign && found.error().code != ErrorCode::NotFound) co_return found.error();
    std::set<ShardFileId> lost{id};
    std::string detail = is_foreign ? found.error().detail : "a shard file is missing";
    co_return co_await report_lost(std::move(lost), std::move(detail));
  }
  PREDA_CO_TRY(auto loaded, co_await recovery.load(*found));
  const auto records = std::make_shared<const std::vector<RecordHeader>>(std::move(loaded));
  if (!writer_->usage().contains(id)) co_return Result<void>{};
  ++totals_.file_count;
  if (found->has_trailer && found->size_bytes != writer_->usage().get(id).size_bytes) {
    hooks_.rewrite(id);
    report({options_->drive, std::nullopt, WriteId{}, id, found->size_bytes,
            "the size of a shard file has changed since it was sealed"});
  }
  for (Damage& damage : recovery.take_damage()) {  // of its header or its index
    if (!damage.key) hooks_.rewrite(id);
    report(std::move(damage));
  }
  co_return co_await check_records(id, records, is_paced);
}

Task<Result<void>> Scrubber::check_records(ShardFileId id,
                                           std::shared_ptr<const std::vector<RecordHeader>> shared,
                                           bool is_paced) {
  const std::vector<RecordHeader>& records = *shared;
  const auto live_bytes = [this, id] { return writer_->usage().get(id).live_bytes; };
  const std::uint64_t live_before = live_bytes();
  auto look = [index = index_, shared] { return find_live(*index, *shared); };
  PREDA_CO_TRY(const std::vector<bool> live, co_await run_blocking(env_.blocking, std::move(look)));
  const bool is_still = live_before == live_bytes();
  std::uint64_t live_found = 0;
  std::vector<bool> wanted = live;
  std::vector<RecordHeader> dead_decisions;
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (live[i]) live_found += records[i].record_size_bytes();
    if (live[i] || records[i].kind == RecordKind::segment) continue;
    wanted[i] = true;
    dead_decisions.push_back(records[i]);
  }
  const std::string path = options_->directory + "/shards/" + shard_file_name(id);
  auto file = co_await env_.files.open(path, FileMode{.past_cache = true});
  if (!file && file.error().code == ErrorCode::NotFound) co_return Result<void>{};
  if (!file) co_return file.error();
  for (std::vector<RecordHeader>& run : runs_of(records, wanted)) {
    if (stopping_) co_return Result<void>{};
    const std::uint64_t size_bytes = place_of(run).size_bytes;
    PREDA_CO_CHECK(co_await check_run(*file, std::move(run), dead_decisions));
    if (is_paced) co_await pace(size_bytes);
  }
  // The index refers to something that the file does not have (any more).
  if (!is_still || live_found >= live_before) co_return Result<void>{};
  std::set<ShardFileId> ids{id};
  co_return co_await check_index(std::move(ids), records);
}

Task<Result<void>> Scrubber::check_run(std::shared_ptr<File> file, std::vector<RecordHeader> run,
                                       const std::vector<RecordHeader>& dead_decisions) {
  const RunPlace place = place_of(run);
  auto read = co_await file->read(place.begin_bytes, place.size_bytes);
  Buffer bytes;
  if (read) bytes = std::move(*read);  // an error: every record in it is damaged
  totals_.read_bytes += bytes.size();
  for (const RecordHeader& record : run) {
    ++totals_.record_count;
    if (read_record(record, place, bytes)) continue;
    // Compaction removed the file meanwhile, and gives its room back.
    if (!writer_->usage().contains(record.file_id)) co_return Result<void>{};
    // A decision is in the file's index as well; what counts no more need not be repaired.
    const bool is_dead = std::ranges::find(dead_decisions, record) != dead_decisions.end();
    hooks_.rewrite(record.file_id);
    // Repair looks for itself, and so must everybody who reads: the page cache may still be good.
    co_await file->forget_cached();
    Damage damage{options_->drive,         record.key,
                  record.write_id,         record.file_id,
                  record.own_offset_bytes, "scrub found a damaged record"};
    if (is_dead) damage.key.reset();
    report(std::move(damage));
  }
  co_return Result<void>{};
}

Task<Result<void>> Scrubber::check_index(std::set<ShardFileId> ids,
                                         std::vector<RecordHeader> records) {
  auto compare = [index = index_, drive = options_->drive, ids = std::move(ids),
                  records = std::move(records)]() -> Result<std::vector<Damage>> {
    std::vector<Damage> missing;
    const auto entries = index->iterate(kShardFamily);
    for (entries->seek({}); entries->valid(); entries->next()) {
      PREDA_TRY(const IndexEntry entry, decode_entry(entries->value()));
      ShardFileId id = entry.commit_file_id;
      std::uint32_t expected = ids.contains(id) ? 1 : 0;
      for (const Extent& extent : entry.extents) {
        if (!ids.contains(extent.file_id)) continue;
        id = extent.file_id;
        expected += extent.count;
      }
      if (expected == 0) continue;
      PREDA_TRY(const ShardKey key, decode_shard_key(entries->key()));
      const auto there = std::ranges::count_if(records, [&](const RecordHeader& record) {
        return record.key == key && refers_to(entry, record);
      });
      if (static_cast<std::uint32_t>(there) >= expected) continue;
      missing.push_back({drive, key, entry.stamp.write_id, id, 0,
                         "the index refers to records that are not in the file"});
    }
    PREDA_CHECK(entries->status());
    return missing;
  };
  PREDA_CO_TRY(std::vector<Damage> missing,
               co_await run_blocking(env_.blocking, std::move(compare)));
  for (Damage& damage : missing) report(std::move(damage));
  co_return Result<void>{};
}

// The whole drive within the period, and never faster than the limit.
Task<void> Scrubber::pace(std::uint64_t size_bytes) {
  const double period = std::chrono::duration<double>(options_->scrub_period).count();
  const double wanted = static_cast<double>(writer_->used_bytes()) / std::max(period, 1.0);
  const double limit = static_cast<double>(options_->scrub_bytes_per_second);
  const double rate = std::min(std::max(wanted, kBytesPerSecondMin), limit);
  const auto pause = std::chrono::duration_cast<Duration>(
      std::chrono::duration<double>(static_cast<double>(size_bytes) / rate));
  const Instant until = env_.clock.now() + pause;
  while (!stopping_ && env_.clock.now() < until) (void)co_await wake_.wait_until(until);
}

Task<Result<std::optional<ShardFileId>>> Scrubber::load_position() {
  auto look = [index = index_]() -> Result<std::optional<ShardFileId>> {
    PREDA_TRY(const auto value, index->get(kStateFamily, kPositionKey));
    if (!value) return std::optional<ShardFileId>{};
    Decoder decoder{as_bytes(*value)};
    const ShardFileId id{decoder.le<std::uint64_t>()};
    return decoder.finished() ? std::optional{id} : std::optional<ShardFileId>{};
  };
  co_return co_await run_blocking(env_.blocking, std::move(look));
}

Task<void> Scrubber::store_position(std::optional<ShardFileId> id) {
  if (!id || writer_->is_index_failed()) co_return;
  auto store = [index = index_, id] {
    kv::Batch batch;
    Encoder encoder;
    encoder.le(id->value());
    batch.put(kStateFamily, std::string{kPositionKey}, std::move(encoder).take());
    return index->write(batch);
  };
  (void)co_await run_blocking(env_.blocking, std::move(store));
}

}  // namespace predastore::shard
