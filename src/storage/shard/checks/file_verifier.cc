#include "shard/checks/file_verifier.h"

#include <algorithm>
#include <utility>

#include "env/blocking.h"
#include "shard/store/recovery.h"

namespace predastore::shard {
namespace {

using segment::RecordHeader;
using segment::RecordKind;

constexpr std::size_t kLostFilesMax = 256;   // reported by one comparison, to bound its memory
constexpr std::size_t kFilesPerTurn = 4096;  // compared without yielding to the loop
constexpr int kLookupAttempts = 4;

}  // namespace

FileVerifier::FileVerifier(Environment env, std::shared_ptr<const ShardStoreOptions> options,
                           std::shared_ptr<kv::KeyValueStore> index,
                           std::shared_ptr<DriveWriter> writer, Hooks hooks)
    : env_(std::move(env)),
      options_(std::move(options)),
      index_(std::move(index)),
      writer_(std::move(writer)),
      hooks_(std::move(hooks)) {}

Task<Result<ScrubReport>> FileVerifier::verify_all() {
  totals_ = {};
  const FileUsage& usage = writer_->usage();
  for (auto id = usage.next_file({}); id; id = usage.next_file(id)) {
    PREDA_CO_CHECK(co_await verify(*id));
  }
  co_return totals_;
}

Task<Result<void>> FileVerifier::verify(ShardFileId id) {
  const Result<void> checked = co_await check_file(id);
  if (checked || !writer_->usage().contains(id)) co_return Result<void>{};
  const ErrorCode code = checked.error().code;
  if (code == ErrorCode::Corruption) {
    co_await writer_->doubt_index();
    report({options_->drive, std::nullopt, WriteId{}, id, 0,
            "damaged index: " + checked.error().detail});
    co_return make_error(code, "the drive's index is damaged. Restart the node to rebuild it");
  }
  // The file is missing, belongs to another drive, or cannot be opened.
  if (code != ErrorCode::NotFound && code != ErrorCode::InvalidArgument && code != ErrorCode::Io)
    co_return checked;
  std::set<ShardFileId> lost{id};
  std::string detail =
      code == ErrorCode::NotFound ? "a shard file is missing" : checked.error().detail;
  co_return co_await report_lost(std::move(lost), std::move(detail));
}

Task<Result<FileTimes>> FileVerifier::check_end(ShardFileId id) {
  const std::uint64_t sealed_bytes = writer_->usage().get(id).size_bytes;
  const FileMode mode{.past_cache = true};
  PREDA_CO_TRY(const auto file, co_await env_.files.open(path_of(id), mode));
  PREDA_CO_TRY(const std::uint64_t size_bytes, co_await file->size_bytes());
  if (size_bytes != sealed_bytes || size_bytes < kDiskBlockBytes) co_return ErrorCode::Corruption;
  PREDA_CO_TRY(const Buffer last,
               co_await file->read(size_bytes - kDiskBlockBytes, kDiskBlockBytes));
  PREDA_CO_CHECK(decode_trailer(last, id, size_bytes));
  co_return co_await file->times();
}

Task<Result<void>> FileVerifier::check_file(ShardFileId id) {
  if (writer_->footer_of_open_file(id) != nullptr) {
    // Its records are listed from memory, and it may have none to read.
    PREDA_CO_CHECK(co_await env_.files.open(path_of(id), FileMode{}));
  }
  const bool is_growing = writer_->footer_of_open_file(id) != nullptr;
  PREDA_CO_TRY(Records loaded, co_await load_records(id));
  const auto records = std::make_shared<const Records>(std::move(loaded));
  ++totals_.file_count;
  PREDA_CO_TRY(std::vector<bool> wanted, co_await find_live_records(id, records, is_growing));
  std::set<std::uint64_t> dead_offsets;
  for (std::size_t i = 0; i < records->size(); ++i) {
    if (wanted[i] || (*records)[i].kind == RecordKind::segment) continue;
    wanted[i] = true;
    dead_offsets.insert((*records)[i].own_offset_bytes);
  }
  for (Records& run : runs_of(*records, wanted)) {
    const RunPlace place = place_of(run);
    PREDA_CO_CHECK(co_await check_run(std::move(run), &dead_offsets));
    if (!hooks_.after_read) continue;
    const bool continues = co_await hooks_.after_read(place);
    if (!continues) break;
  }
  co_return Result<void>{};
}

Task<Result<FileVerifier::Records>> FileVerifier::load_records(ShardFileId id) {
  if (const FooterBuilder* footer = writer_->footer_of_open_file(id)) co_return footer->records();
  FileRecovery recovery{env_, options_, true};
  const FileUsage::File known = writer_->usage().get(id);
  if (!known.is_sealed) {
    // It was abandoned after a failed write, so only the index can tell damage from a torn tail.
    FoundFile abandoned;
    abandoned.id = id;
    abandoned.trailer.footer_offset_bytes = known.size_bytes;
    co_return co_await recovery.scan_file(abandoned);
  }
  PREDA_CO_TRY(const FoundFile found, co_await recovery.find(id));
  PREDA_CO_TRY(Records records, co_await recovery.load(found));
  if (!writer_->usage().contains(id)) co_return Records{};  // compacted meanwhile
  std::vector<Damage> of_frame = recovery.take_damage();
  if (found.has_trailer && found.size_bytes != known.size_bytes)
    of_frame.push_back({options_->drive, std::nullopt, WriteId{}, id, found.size_bytes,
                        "the size of a shard file has changed since it was sealed"});
  if (!of_frame.empty()) hooks_.rewrite(id);
  for (const Damage& damage : of_frame) report(damage);
  co_return records;
}

// Also reports indexed records that the file lacks. That needs a scan of the entire index, so the
// lookup is repeated first: a concurrent commit or delete also makes the live bytes differ.
Task<Result<std::vector<bool>>> FileVerifier::find_live_records(
    ShardFileId id, std::shared_ptr<const Records> records, bool is_growing) {
  std::vector<bool> live;
  for (int attempt = 0; attempt < kLookupAttempts; ++attempt) {
    const std::uint64_t expected_bytes = writer_->usage().get(id).live_bytes;
    auto lookup = [index = index_, records] { return find_live(*index, *records); };
    PREDA_CO_TRY(live, co_await run_blocking(env_.blocking, std::move(lookup)));
    std::uint64_t found_bytes = 0;
    for (std::size_t i = 0; i < live.size(); ++i)
      found_bytes += live[i] ? (*records)[i].record_size_bytes() : 0;
    if (is_growing || found_bytes >= expected_bytes) co_return live;
  }
  std::set<ShardFileId> ids{id};
  PREDA_CO_CHECK(co_await check_index(std::move(ids), *records));
  co_return live;
}

// Opens the file for each run: a descriptor would keep the space of a file that compaction removes
// during a pause.
Task<Result<void>> FileVerifier::check_run(Records run,
                                           const std::set<std::uint64_t>* dead_offsets) {
  const ShardFileId id = run.front().file_id;
  const FileMode mode{.past_cache = true};
  PREDA_CO_TRY(const auto file, co_await env_.files.open(path_of(id), mode));
  const RunPlace place = place_of(run);
  auto read = co_await file->read(place.begin_bytes, place.size_bytes);
  if (!read && read.error().code == ErrorCode::Unavailable) co_return read.error();
  Buffer bytes;
  if (read) bytes = std::move(*read);  // otherwise every record counts as damaged
  totals_.read_bytes += bytes.size();
  totals_.record_count += run.size();
  std::erase_if(run, [&](const RecordHeader& record) {
    return read_record(record, place, bytes).has_value();
  });
  // Compaction truncates the files that it has removed.
  if (run.empty() || !writer_->usage().contains(id)) co_return Result<void>{};
  writer_->stop_appending(id);
  hooks_.rewrite(id);
  // Repair reads the shard again, and must not find an intact copy in the page cache.
  co_await file->forget_cached();
  for (const RecordHeader& record : run) {
    Damage damage{options_->drive,         record.key,
                  record.write_id,         id,
                  record.own_offset_bytes, "scrub found a damaged record"};
    if (dead_offsets->contains(record.own_offset_bytes)) damage.key.reset();  // needs no repair
    report(damage);
  }
  co_return Result<void>{};
}

Task<Result<void>> FileVerifier::check_index(std::set<ShardFileId> ids, Records records) {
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
  PREDA_CO_TRY(const std::vector<Damage> missing,
               co_await run_blocking(env_.blocking, std::move(compare)));
  for (const Damage& damage : missing) report(damage);
  co_return Result<void>{};
}

Task<Result<void>> FileVerifier::find_deleted_files() {
  PREDA_CO_TRY(const auto listed, co_await list_shard_files(env_, options_->directory));
  const FileUsage& usage = writer_->usage();
  std::set<ShardFileId> lost;
  std::size_t compared_count = 0;
  for (auto id = usage.next_file({}); id && lost.size() < kLostFilesMax; id = usage.next_file(id)) {
    if (++compared_count % kFilesPerTurn == 0) co_await sleep_for(env_.clock, 1ms);
    if (std::ranges::binary_search(listed, *id)) continue;
    // The file may have been created after the listing.
    const auto file = co_await env_.files.open(path_of(*id), FileMode{});
    if (!file && file.error().code == ErrorCode::NotFound) lost.insert(*id);
  }
  co_return co_await report_lost(std::move(lost), "a shard file is missing");
}

// A file without live bytes needs no repair; compaction may just be removing it.
Task<Result<void>> FileVerifier::report_lost(std::set<ShardFileId> ids, std::string detail) {
  for (const ShardFileId id : ids) co_await writer_->note_lost_file(id);
  std::erase_if(ids, [this](ShardFileId id) { return writer_->usage().get(id).live_bytes == 0; });
  if (ids.empty()) co_return Result<void>{};
  for (const ShardFileId id : ids)
    report({options_->drive, std::nullopt, WriteId{}, id, 0, detail});
  co_return co_await check_index(std::move(ids), {});
}

void FileVerifier::report(const Damage& damage) {
  ++totals_.damage_count;
  hooks_.report(damage);
}

std::string FileVerifier::path_of(ShardFileId id) const {
  return options_->directory + "/shards/" + shard_file_name(id);
}

}  // namespace predastore::shard
