// The part of ShardStore that finds what is on the drive, and its index.
#include <algorithm>
#include <set>
#include <utility>

#include "env/blocking.h"
#include "shard/checks/scrubber.h"
#include "shard/compaction/compactor.h"
#include "shard/index/index_replay.h"
#include "shard/index/rebuild_log.h"
#include "shard/index/shard_index.h"
#include "shard/store/drive_writer.h"
#include "shard/store/recovery.h"
#include "shard/store/shard_store.h"

namespace predastore::shard {
namespace {

// False: the index names a file that is not there. Somebody took it away, and not the last one.
Task<Result<bool>> names_only(Environment env, std::shared_ptr<kv::KeyValueStore> index,
                              const FoundFiles& found) {
  std::set<ShardFileId> there;
  for (const FoundFile& file : found.files) there.insert(file.id);
  auto look = [index, there = std::move(there)]() -> Result<bool> {
    const auto entries = index->iterate(kShardFamily);
    for (entries->seek({}); entries->valid(); entries->next()) {
      const auto entry = decode_entry(entries->value());
      if (!entry) continue;  // a damaged one is met, and reported, when it is read
      const bool is_any_lost = !there.contains(entry->commit_file_id) ||
                               std::ranges::any_of(entry->extents, [&there](const Extent& extent) {
                                 return !there.contains(extent.file_id);
                               });
      if (is_any_lost) return false;
    }
    PREDA_CHECK(entries->status());
    return true;
  };
  co_return co_await run_blocking(env.blocking, std::move(look));
}

}  // namespace

// The lock first of all: recovery writes to files that another process may have open.
Task<Result<void>> ShardStore::recover() {
  if (!options_->is_locked) {
    PREDA_CO_CHECK(co_await env_.files.create_directories(options_->directory));
    PREDA_CO_TRY(lock_, co_await env_.files.lock(options_->directory));
  }
  FileRecovery recovery{env_, options_};
  PREDA_CO_TRY(FoundFiles found, co_await recovery.run());
  for (const Damage& damage : found.damage) report(damage);
  bool is_current = false;
  auto opened = co_await open_index(options_->discard_index);
  if (opened) {
    index_ = std::move(*opened);
    const auto current = co_await index_is_current(found.last_decision.value());
    is_current = !options_->discard_index && current && *current;
    if (is_current) {
      PREDA_CO_TRY(is_current, co_await names_only(env_, index_, found));
    }
  } else if (opened.error().code != ErrorCode::Corruption) {
    co_return opened.error();
  }
  if (!is_current) {
    was_rebuilt_ = !found.files.empty();
    PREDA_CO_CHECK(co_await begin_index_anew());
    PREDA_CO_CHECK(co_await rebuild_index(recovery, found));
  } else {
    PREDA_CO_TRY(const auto removed, co_await Compactor::remove_leftovers(env_, options_, index_));
    std::erase_if(found.files, [&](const FoundFile& file) {
      const bool is_removed = std::ranges::find(removed, file.id) != removed.end();
      if (is_removed) found.used_bytes -= file.size_bytes;
      return is_removed;
    });
  }
  PREDA_CO_TRY(FileUsage usage, co_await count_usage(found));
  DriveWriter::Start start{found.last_sequence, found.last_decision, found.used_bytes,
                           std::move(usage)};
  auto writer = std::make_shared<DriveWriter>(env_, options_, index_, std::move(start));
  PREDA_CO_CHECK(co_await writer->refresh_capacity());
  writer_ = std::move(writer);
  tasks_.spawn(writer_->run());
  start_upkeep();
  co_return Result<void>{};
}

// What is there is thrown away: it is only an index, and what is erased one by one leaves its
// marks.
Task<Result<void>> ShardStore::begin_index_anew() {
  if (index_ != nullptr) {
    auto look = [index = index_]() -> Result<bool> {
      for (const kv::Family family : {kShardFamily, kStateFamily, kDeadFamily, kReplayFamily}) {
        const auto entries = index->iterate(family);
        entries->seek({});
        if (entries->valid() || !entries->status()) return false;
      }
      return true;
    };
    const auto is_empty = co_await run_blocking(env_.blocking, std::move(look));
    if (is_empty && *is_empty) co_return Result<void>{};
    (void)co_await let_go_of_index();
  }
  PREDA_CO_TRY(auto fresh, co_await open_index(true));
  index_ = std::move(fresh);
  co_return Result<void>{};
}

Task<Result<void>> ShardStore::rebuild_index(FileRecovery& recovery, const FoundFiles& found) {
  auto replay = std::make_shared<IndexReplay>(*index_, options_->drive);
  auto clear = [replay] { return replay->clear(); };
  PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(clear)));
  RebuildLog log{env_.clock, *options_, found.files.size()};
  for (const FoundFile& file : found.files) {
    if (options_->should_stop && options_->should_stop())
      co_return make_error(ErrorCode::Cancelled, "opening the drive was cancelled");
    PREDA_CO_TRY(auto records, co_await recovery.load(file));
    const std::size_t count = records.size();
    auto add = [replay, records = std::move(records)] { return replay->add(records); };
    PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(add)));
    log.file_done(count);
  }
  auto finish = [replay, last = found.last_decision] { return replay->finish(last); };
  PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(finish)));
  rebuilt_ = log.progress();
  for (const Damage& damage : replay->take_damage()) report(damage);
  for (const Damage& damage : recovery.take_damage()) report(damage);
  co_return Result<void>{};
}

Task<Result<FileUsage>> ShardStore::count_usage(const FoundFiles& found) {
  FileUsage usage;
  for (const FoundFile& file : found.files) {
    usage.set_size(file.id, file.size_bytes);
    usage.seal(file.id);
  }
  auto count = [index = index_, usage = std::move(usage)]() mutable -> Result<FileUsage> {
    const auto entries = index->iterate(kShardFamily);
    for (entries->seek({}); entries->valid(); entries->next()) {
      const auto entry = decode_entry(entries->value());
      if (entry) usage.add(*entry);  // a damaged one is met, and reported, when it is read
    }
    PREDA_CHECK(entries->status());
    return std::move(usage);
  };
  co_return co_await run_blocking(env_.blocking, std::move(count));
}

Task<Result<std::unique_ptr<kv::KeyValueStore>>> ShardStore::open_index(bool afresh) {
  const std::string path = options_->directory + "/kv";
  if (afresh) {
    PREDA_CO_CHECK(co_await env_.files.remove_tree(path));
  }
  kv::RocksOptions rocks;
  rocks.path = path;
  rocks.families = {"shards", "state", "dead", "replay"};
  rocks.write_buffer_bytes = 8u << 20;  // every drive has an index
  rocks.use_wal = true;  // unsynced: the end of the process alone does not make a rebuild
  rocks.monitor = options_->monitor;
  auto open = [options = options_, rocks = std::move(rocks)] { return options->open_index(rocks); };
  co_return co_await run_blocking(env_.blocking, std::move(open));
}

Task<Result<bool>> ShardStore::index_is_current(std::uint64_t highest_decision) {
  auto look = [index = index_] { return get_state(*index); };
  PREDA_CO_TRY(const auto state, co_await run_blocking(env_.blocking, std::move(look)));
  co_return state && *state == IndexState{options_->drive, Sequence{highest_decision}};
}

// Closing it may block, and on a drive that hangs never ends.
Task<Result<void>> ShardStore::let_go_of_index() {
  if (index_ == nullptr) co_return Result<void>{};
  auto close = [index = std::move(index_)]() mutable {
    auto flushed = index->flush();
    index.reset();
    return flushed;
  };
  co_return co_await run_blocking(env_.blocking, std::move(close));
}

}  // namespace predastore::shard
