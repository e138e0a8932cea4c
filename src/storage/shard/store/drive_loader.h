#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "env/environment.h"
#include "kv/kv.h"
#include "shard/index/file_usage.h"
#include "shard/index/shard_index.h"
#include "shard/store/drive_writer.h"
#include "shard/store/recovery.h"
#include "shard/store/shard_store.h"

namespace predastore::shard {

struct LoadedDrive {
  std::shared_ptr<kv::KeyValueStore> index;  // current, and refers only to existing files
  DriveWriter::Start start;
  RebuildProgress rebuilt;  // no files: the index was kept
  std::uint64_t replayed_file_count = 0;
  std::vector<DriveRun> ended_runs;
  // A crash had left them unsealed. With the time of their last write, or 0.
  std::map<ShardFileId, std::int64_t> recovered_files;
  // The index lacks the new run or the live counts, so the drive must not be written.
  std::optional<Error> write_error;
};

// Brings the shard files and the index of a locked drive into agreement at startup. The steps are
// in docs/internals/formats/shard_file.md, "Opening a drive".
//
// The file table only caches the trailers of sealed files, which never change. The directory
// decides which files exist, so older releases, which ignore the table, may add and remove files.
//
// Order of writes, so that a crash may interrupt any step:
// 1. every file that is opened is sealed if necessary and synced, and then the directory;
// 2. missing decisions are replayed, or the index is rebuilt. The mark is written last;
// 3. the outputs of an interrupted compaction are removed;
// 4. the file table is updated. A file without a row is opened again at the next start;
// 5. the new run is stored, and the index is flushed.
class DriveLoader {
 public:
  DriveLoader(Environment env, std::shared_ptr<const ShardStoreOptions> options,
              std::function<void(const Damage&)> report);
  Task<Result<LoadedDrive>> run();  // once

 private:
  Task<Result<void>> read_index();
  Task<Result<void>> find_files();
  Task<Result<void>> examine(std::vector<ShardFileId> ids);
  Task<Result<void>> examine_unopened(std::vector<ShardFileId> ids);
  std::vector<ShardFileId> all_files() const;
  Task<Result<bool>> keep_index();
  Task<Result<bool>> replay_tail(Sequence mark);
  Task<Result<std::vector<ShardFileId>>> find_tail();
  Task<Result<void>> rebuild_index();
  Task<Result<void>> replay_files(std::vector<ShardFileId> ids, std::optional<Sequence> mark);
  Task<Result<void>> open_index(bool is_discarded);
  Task<Result<void>> discard_index();
  Task<Result<bool>> count_usage();
  Task<Result<void>> update_table();
  Task<Result<void>> begin_run();
  Result<void> check_stop() const;
  void report_all(const std::vector<Damage>& damage) const;

  Environment env_;
  std::shared_ptr<const ShardStoreOptions> options_;
  std::function<void(const Damage&)> report_;
  FileRecovery recovery_;
  LoadedDrive loaded_;
  std::optional<Sequence> mark_;  // none: the index cannot be used
  FileTable files_;               // the stored table, corrected as files are listed and opened
  std::map<ShardFileId, FoundFile> examined_;
  std::set<ShardFileId> changed_rows_;  // where `files_` differs from the stored table
  bool has_outdated_rows_ = false;      // a file of the stored table is missing or has changed
};

// Flushes and closes an index beside the loop: closing may block, or hang with its drive.
Task<Result<void>> close_index(Environment env, std::shared_ptr<kv::KeyValueStore> index);

}  // namespace predastore::shard
