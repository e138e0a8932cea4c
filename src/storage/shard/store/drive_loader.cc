#include "shard/store/drive_loader.h"

#include <algorithm>
#include <utility>

#include "env/blocking.h"
#include "shard/compaction/compactor.h"
#include "shard/index/index_replay.h"
#include "shard/index/live_counts.h"
#include "shard/index/rebuild_log.h"
#include "shard/index/run_history.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

constexpr std::size_t kRowsPerBatch = 1000;
// The node waits for a replay, but serves during a rebuild. A longer tail follows an older release.
constexpr std::size_t kTailFilesMax = 4096;

struct StoredIndex {
  std::optional<Sequence> mark;
  FileTable files;
};

// Without a mark of this drive, nothing else in the index is trusted.
Result<StoredIndex> read_stored(kv::KeyValueStore& index, const DriveId& drive) {
  StoredIndex stored;
  PREDA_TRY(const auto state, get_state(index));
  if (!state || state->drive != drive) return stored;
  stored.mark = state->last_decision;
  PREDA_TRY(stored.files, get_file_table(index));
  return stored;
}

std::set<ShardFileId> newest_files(const FileTable& files, std::size_t count) {
  std::set<std::pair<Sequence, ShardFileId>> newest;
  for (const auto& [id, file] : files) {
    newest.emplace(file.last_decision, id);
    if (newest.size() > count) newest.erase(newest.begin());
  }
  std::set<ShardFileId> ids;
  for (const auto& [sequence, id] : newest) ids.insert(id);
  return ids;
}

Sequence last_listed(const FileTable& files, const std::set<ShardFileId>& unlisted) {
  Sequence last;
  for (const auto& [id, file] : files) {
    if (!unlisted.contains(id)) last = std::max(last, file.last_sequence);
  }
  return last;
}

// None: the index refers to a file that does not exist.
Result<std::optional<FileUsage>> add_live_bytes(kv::KeyValueStore& index, FileUsage usage) {
  const auto is_present = [&usage](const Extent& extent) { return usage.contains(extent.file_id); };
  const auto entries = index.iterate(kShardFamily);
  for (entries->seek({}); entries->valid(); entries->next()) {
    const auto entry = decode_entry(entries->value());
    if (!entry) continue;  // a damaged entry is reported when it is read
    if (!usage.contains(entry->commit_file_id) || !std::ranges::all_of(entry->extents, is_present))
      return std::optional<FileUsage>{};
    usage.add(*entry);
  }
  PREDA_CHECK(entries->status());
  return std::optional<FileUsage>{std::move(usage)};
}

// If a stored index cannot be updated, a rebuild may still succeed: it deletes the index, which
// also frees its space. An error of a shard file would recur, and must not cost the index.
Result<void> index_result(Result<void> result, bool is_stored_index) {
  if (result || !is_stored_index) return result;
  return make_error(ErrorCode::Corruption, result.error().to_string());
}

bool is_empty(kv::KeyValueStore& index) {
  for (const kv::Family family : {kShardFamily, kStateFamily, kDeadFamily, kReplayFamily}) {
    const auto entries = index.iterate(family);
    entries->seek({});
    if (entries->valid() || !entries->status()) return false;
  }
  return true;
}

std::string shard_file_path(const ShardStoreOptions& options, ShardFileId id) {
  return options.directory + "/shards/" + shard_file_name(id);
}

// None: the file has no valid header of this cluster.
Task<std::optional<DriveId>> load_file_owner(Environment env,
                                             std::shared_ptr<const ShardStoreOptions> options,
                                             ShardFileId id) {
  const FileMode mode{};
  const auto file = co_await env.files.open(shard_file_path(*options, id), mode);
  if (!file) co_return std::nullopt;
  const auto bytes = co_await (*file)->read(0, kFileHeaderSizeBytes);
  if (!bytes) co_return std::nullopt;
  const auto header = decode_file_header(*bytes);
  if (!header || header->cluster != options->cluster) co_return std::nullopt;
  co_return header->drive;
}

// A disk that is mounted over an open drive gets that drive's new files until the node notices.
// Renames those files. False, and nothing is renamed: neither the index nor a file header confirms
// `drive.id`, so the identity may be wrong instead.
Task<Result<bool>> set_aside_foreign_files(Environment env,
                                           std::shared_ptr<const ShardStoreOptions> options,
                                           std::vector<ShardFileId> foreign,
                                           std::vector<ShardFileId> others, bool has_own_index) {
  bool is_confirmed = has_own_index;
  for (std::size_t i = 0; i < others.size() && !is_confirmed; ++i) {
    const std::optional<DriveId> owner = co_await load_file_owner(env, options, others[i]);
    is_confirmed = owner == options->drive;
  }
  if (!is_confirmed) co_return false;
  for (const ShardFileId id : foreign) {
    const std::string path = shard_file_path(*options, id);
    const std::string renamed = path + ".foreign";
    PREDA_CO_CHECK(co_await env.files.rename(path, renamed));
    telemetry::log_warn("set aside a shard file of another drive", {{"file", renamed}});
  }
  co_return true;
}

}  // namespace

DriveLoader::DriveLoader(Environment env, std::shared_ptr<const ShardStoreOptions> options,
                         std::function<void(const Damage&)> report)
    : env_(env),
      options_(std::move(options)),
      report_(std::move(report)),
      recovery_(env, options_) {}

Task<Result<LoadedDrive>> DriveLoader::run() {
  const auto read = co_await read_index();
  if (!read && read.error().code != ErrorCode::Corruption) co_return read.error();
  PREDA_CO_CHECK(co_await find_files());
  const auto is_kept = co_await keep_index();
  if (!is_kept && is_kept.error().code != ErrorCode::Corruption) co_return is_kept.error();
  if (!is_kept)
    telemetry::log_warn(
        "failed to use the stored index of a drive",
        {{"directory", options_->directory}, {"error", is_kept.error().to_string()}});
  if (!is_kept || !*is_kept) {
    PREDA_CO_CHECK(co_await rebuild_index());
  }
  // A drive on a full file system must still open, and an outdated table is harmless.
  const auto updated = co_await update_table();
  if (!updated)
    telemetry::log_warn(
        "failed to update the file table of a drive",
        {{"directory", options_->directory}, {"error", updated.error().to_string()}});
  const auto begun = co_await begin_run();
  if (!begun) loaded_.write_error = begun.error();
  for (const auto& [id, file] : files_) {
    loaded_.start.used_bytes += file.size_bytes;
    loaded_.start.usage.seal(id);
  }
  for (const ShardFileId id : newest_files(files_, options_->newest_files_checked))
    loaded_.start.newest_files.push_back({id, files_.at(id).size_bytes});
  std::ranges::stable_sort(loaded_.start.newest_files, {}, [this](const FileEnd& end) {
    return files_.at(end.file_id).last_decision;
  });
  co_return std::move(loaded_);
}

Task<Result<void>> DriveLoader::read_index() {
  PREDA_CO_CHECK(co_await open_index(options_->discard_index));
  if (options_->discard_index) co_return Result<void>{};
  auto read = [index = loaded_.index, drive = options_->drive] {
    return read_stored(*index, drive);
  };
  PREDA_CO_TRY(StoredIndex stored, co_await run_blocking(env_.blocking, std::move(read)));
  mark_ = stored.mark;
  files_ = std::move(stored.files);
  co_return Result<void>{};
}

// ---- files

Task<Result<void>> DriveLoader::find_files() {
  PREDA_CO_CHECK(co_await env_.files.create_directories(options_->directory + "/shards"));
  PREDA_CO_TRY(std::vector<ShardFileId> ids, co_await list_shard_files(env_, options_->directory));
  for (const auto& [id, file] : files_) {
    if (!std::ranges::binary_search(ids, id)) changed_rows_.insert(id);
  }
  for (const ShardFileId id : changed_rows_) files_.erase(id);
  has_outdated_rows_ = !changed_rows_.empty();
  // The newest files reveal a drive that has lost its last writes, or a later format.
  const std::set<ShardFileId> checked = newest_files(files_, options_->newest_files_checked);
  std::erase_if(ids, [&](ShardFileId id) { return files_.contains(id) && !checked.contains(id); });
  co_return co_await examine(std::move(ids));
}

Task<Result<void>> DriveLoader::examine(std::vector<ShardFileId> ids) {
  std::vector<ShardFileId> foreign;
  std::optional<Error> rejection;
  for (const ShardFileId id : ids) {
    PREDA_CO_CHECK(check_stop());
    const Result<FoundFile> examined = co_await recovery_.examine(id);
    if (!examined) {
      if (files_.contains(id)) co_return examined.error();
      const std::optional<DriveId> owner = co_await load_file_owner(env_, options_, id);
      if (!owner || *owner == options_->drive) co_return examined.error();
      foreign.push_back(id);
      rejection = examined.error();
      continue;
    }
    const FoundFile& found = *examined;
    const SealedFile row = row_of(found.size_bytes, found.trailer);
    const auto stored = files_.find(id);
    if (stored != files_.end() && stored->second != row) has_outdated_rows_ = true;
    if (found.size_bytes == 0) {
      if (files_.erase(id) > 0) changed_rows_.insert(id);
      continue;
    }
    if (std::exchange(files_[id], row) != row) changed_rows_.insert(id);
    examined_[id] = found;
    if (found.last_write_ms) loaded_.recovered_files[id] = *found.last_write_ms;
  }
  if (rejection) {
    PREDA_CO_TRY(const bool is_set_aside,
                 co_await set_aside_foreign_files(env_, options_, std::move(foreign), all_files(),
                                                  mark_.has_value()));
    if (!is_set_aside) co_return *rejection;
  }
  report_all(recovery_.take_damage());
  DriveWriter::Start& start = loaded_.start;
  start.last_sequence = start.last_decision = Sequence{};
  for (const auto& [id, file] : files_) {
    start.last_sequence = std::max(start.last_sequence, file.last_sequence);
    start.last_decision = std::max(start.last_decision, file.last_decision);
  }
  // A file whose name was never synced could vanish in the next crash, after it has served reads.
  co_return co_await env_.files.sync_directory(options_->directory + "/shards");
}

Task<Result<void>> DriveLoader::examine_unopened(std::vector<ShardFileId> ids) {
  std::erase_if(ids,
                [this](ShardFileId id) { return !files_.contains(id) || examined_.contains(id); });
  if (ids.empty()) co_return Result<void>{};
  co_return co_await examine(std::move(ids));
}

std::vector<ShardFileId> DriveLoader::all_files() const {
  std::vector<ShardFileId> ids;
  ids.reserve(files_.size());
  for (const auto& [id, file] : files_) ids.push_back(id);
  return ids;
}

Task<Result<void>> DriveLoader::update_table() {
  if (loaded_.write_error) co_return *loaded_.write_error;
  for (auto next = changed_rows_.begin(); next != changed_rows_.end();) {
    kv::Batch batch;
    LiveChanges live;
    for (; next != changed_rows_.end() && batch.operations().size() < kRowsPerBatch; ++next) {
      const auto file = files_.find(*next);
      if (file == files_.end()) {
        erase_sealed_file(batch, *next);
      } else {
        put_sealed_file(batch, *next, file->second);
        live.include(*next);
      }
    }
    auto write = [index = loaded_.index, batch = std::move(batch), live]() mutable {
      return live.write_with(*index, batch);
    };
    PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(write)));
  }
  co_return Result<void>{};
}

Task<Result<void>> DriveLoader::begin_run() {
  loaded_.start.run = RunId{env_.random.next_u64() | 1U};
  auto read = [index = loaded_.index, last = loaded_.start.last_decision] {
    return Result<std::vector<DriveRun>>{get_ended_runs(*index, last)};
  };
  PREDA_CO_TRY(loaded_.ended_runs, co_await run_blocking(env_.blocking, std::move(read)));
  kv::Batch batch;
  put_runs(batch, loaded_.ended_runs,
           {loaded_.start.run, Sequence{loaded_.start.first_sequence() - 1}});
  auto write = [index = loaded_.index, batch = std::move(batch)]() -> Result<void> {
    PREDA_CHECK(index->write(batch));
    return index->flush();
  };
  co_return co_await run_blocking(env_.blocking, std::move(write));
}

// ---- the index

// False or Corruption: it must be rebuilt.
Task<Result<bool>> DriveLoader::keep_index() {
  if (!mark_ || *mark_ > loaded_.start.last_decision) co_return false;
  if (*mark_ < loaded_.start.last_decision) {
    PREDA_CO_TRY(const bool is_replayed, co_await replay_tail(*mark_));
    if (!is_replayed) co_return false;
  }
  PREDA_CO_TRY(const bool is_complete, co_await count_usage());
  if (!is_complete) co_return false;
  PREDA_CO_TRY(const auto removed,
               co_await Compactor::remove_leftovers(env_, options_, loaded_.index));
  for (const ShardFileId id : removed) {
    files_.erase(id);
    loaded_.start.usage.forget(id);
  }
  co_return true;
}

// A power cut leaves a prefix of the index's batches. That prefix lists no removed file, because
// compaction erases a row and flushes before it removes the file, and no file with a decision
// beyond its mark. False: the index is not such a prefix, or the tail is too long.
Task<Result<bool>> DriveLoader::replay_tail(Sequence mark) {
  const auto is_listed_early = [&](const auto& file) {
    return file.second.last_decision > mark && !changed_rows_.contains(file.first);
  };
  if (std::ranges::any_of(files_, is_listed_early)) co_return false;
  PREDA_CO_TRY(const std::vector<ShardFileId> tail, co_await find_tail());
  if (has_outdated_rows_ || tail.size() > kTailFilesMax) co_return false;
  const std::optional<Sequence> from = mark;
  PREDA_CO_CHECK(co_await replay_files(tail, from));
  loaded_.replayed_file_count = tail.size();
  telemetry::log_info("replayed recent writes into a drive index",
                      {{"directory", options_->directory}, {"files", tail.size()}});
  co_return true;
}

// The files without a row, and those with segments of shards that were committed in them. Outputs
// of an interrupted compaction are about to be removed, so no entry may refer to them.
Task<Result<std::vector<ShardFileId>>> DriveLoader::find_tail() {
  auto get_open = [index = loaded_.index] { return get_open_shard_files(*index); };
  PREDA_CO_TRY(auto open, co_await run_blocking(env_.blocking, std::move(get_open)));
  auto get_outputs = [index = loaded_.index] { return Compactor::find_leftovers(*index); };
  PREDA_CO_TRY(const auto outputs, co_await run_blocking(env_.blocking, std::move(get_outputs)));
  std::set<ShardFileId> tail = changed_rows_;
  tail.insert(open.begin(), open.end());
  for (const ShardFileId id : outputs) tail.erase(id);
  PREDA_CO_CHECK(co_await examine_unopened(std::move(open)));
  std::erase_if(tail, [this](ShardFileId id) { return !files_.contains(id); });
  co_return std::vector<ShardFileId>(tail.begin(), tail.end());
}

Task<Result<void>> DriveLoader::rebuild_index() {
  PREDA_CO_CHECK(co_await examine_unopened(all_files()));
  PREDA_CO_CHECK(co_await discard_index());
  const std::vector<ShardFileId> ids = all_files();
  changed_rows_ = std::set<ShardFileId>(ids.begin(), ids.end());
  loaded_.replayed_file_count = 0;
  PREDA_CO_CHECK(co_await replay_files(ids, std::nullopt));
  PREDA_CO_TRY(const bool is_complete, co_await count_usage());
  if (is_complete) co_return Result<void>{};
  co_return make_error(ErrorCode::Corruption, "the rebuilt index of " + options_->directory +
                                                  " refers to a missing shard file");
}

// Applies the decisions after `mark`. Without a mark, it builds the index and reports its progress.
Task<Result<void>> DriveLoader::replay_files(std::vector<ShardFileId> ids,
                                             std::optional<Sequence> mark) {
  auto replay = std::make_shared<IndexReplay>(*loaded_.index, options_->drive);
  auto start = [replay, index = loaded_.index, mark] {
    return mark ? index_result(replay->resume(*mark), true) : replay->clear();
  };
  PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(start)));
  if (mark) replay->expect_all_after(std::max(*mark, last_listed(files_, changed_rows_)));
  std::optional<RebuildLog> log;
  if (!mark) log.emplace(env_.clock, *options_, ids.size());
  for (const ShardFileId id : ids) {
    PREDA_CO_CHECK(check_stop());
    PREDA_CO_TRY(auto records, co_await recovery_.load(examined_.at(id)));
    const std::size_t count = records.size();
    auto add = [replay, index = loaded_.index, mark, records = std::move(records)] {
      return index_result(replay->add(records), mark.has_value());
    };
    PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(add)));
    if (log) log->file_done(count);
  }
  auto finish = [replay, index = loaded_.index, mark, last = loaded_.start.last_decision] {
    return index_result(replay->finish(last), mark.has_value());
  };
  PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(finish)));
  if (log) loaded_.rebuilt = log->progress();
  report_all(replay->take_damage());
  report_all(recovery_.take_damage());
  co_return Result<void>{};
}

// False: the index refers to a file that does not exist.
Task<Result<bool>> DriveLoader::count_usage() {
  FileUsage sizes;
  for (const auto& [id, file] : files_) sizes.set_size(id, file.size_bytes);
  const Sequence last = loaded_.start.last_decision;
  auto load = [index = loaded_.index, last, sizes, unlisted = changed_rows_]() mutable {
    return load_live_counts(*index, last, std::move(sizes), unlisted);
  };
  PREDA_CO_TRY(auto stored, co_await run_blocking(env_.blocking, std::move(load)));
  if (stored) {
    loaded_.start.usage = *std::move(stored);
    co_return true;
  }
  auto count = [index = loaded_.index, sizes = std::move(sizes)]() mutable {
    return add_live_bytes(*index, std::move(sizes));
  };
  PREDA_CO_TRY(auto usage, co_await run_blocking(env_.blocking, std::move(count)));
  if (!usage) co_return false;
  loaded_.start.usage = *std::move(usage);
  auto store = [index = loaded_.index, last, counted = loaded_.start.usage] {
    return store_live_counts(*index, last, counted);
  };
  const auto written = co_await run_blocking(env_.blocking, std::move(store));
  if (!written) loaded_.write_error = written.error();
  co_return true;
}

// Deleting the directory is faster than erasing every key, and leaves no deletion marks.
Task<Result<void>> DriveLoader::discard_index() {
  if (loaded_.index != nullptr) {
    auto check = [index = loaded_.index]() -> Result<bool> { return is_empty(*index); };
    const auto is_new = co_await run_blocking(env_.blocking, std::move(check));
    if (is_new && *is_new) co_return Result<void>{};
    (void)co_await close_index(env_, std::move(loaded_.index));
  }
  co_return co_await open_index(true);
}

Task<Result<void>> DriveLoader::open_index(bool is_discarded) {
  const std::string path = options_->directory + "/kv";
  if (is_discarded) {
    PREDA_CO_CHECK(co_await env_.files.remove_tree(path));
  }
  kv::RocksOptions rocks;
  rocks.path = path;
  rocks.families = {"shards", "state", "dead", "replay"};
  rocks.write_buffer_bytes = 8u << 20;  // every drive has an index
  rocks.use_wal = true;                 // unsynced: it survives the process, but not a power cut
  rocks.cache_bytes = options_->index_cache_bytes;
  rocks.caches_filters = true;
  rocks.monitor = options_->monitor;
  auto open = [options = options_, rocks = std::move(rocks)] { return options->open_index(rocks); };
  PREDA_CO_TRY(auto opened, co_await run_blocking(env_.blocking, std::move(open)));
  loaded_.index = std::move(opened);
  co_return Result<void>{};
}

Result<void> DriveLoader::check_stop() const {
  if (options_->should_stop && options_->should_stop())
    return make_error(ErrorCode::Cancelled, "opening the drive was cancelled");
  return {};
}

void DriveLoader::report_all(const std::vector<Damage>& damage) const {
  for (const Damage& found : damage) report_(found);
}

Task<Result<void>> close_index(Environment env, std::shared_ptr<kv::KeyValueStore> index) {
  auto close = [index = std::move(index)]() mutable {
    auto flushed = index->flush();
    index.reset();
    return flushed;
  };
  co_return co_await run_blocking(env.blocking, std::move(close));
}

}  // namespace predastore::shard
