#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "shard/index/live_records.h"
#include "shard/store/drive_writer.h"

namespace predastore::shard {

struct ScrubReport {
  std::uint64_t file_count = 0;
  std::uint64_t record_count = 0;
  std::uint64_t read_bytes = 0;
  std::uint64_t damage_count = 0;
};

// Verifies the shard files of a running drive, bypassing the page cache: live records, decisions,
// the frame of a sealed file, and that the file has all records that the index refers to. Startup
// does not open most files, so this also checks their owner and size. Used on the drive's loop.
class FileVerifier {
 public:
  struct Hooks {
    std::function<void(const Damage&)> report;
    std::function<void(ShardFileId)> rewrite;  // by compaction
    // Called while no file is open. False skips the rest of the file. May be empty.
    std::function<Task<bool>(RunPlace verified)> after_read{};
  };
  FileVerifier(Environment env, std::shared_ptr<const ShardStoreOptions> options,
               std::shared_ptr<kv::KeyValueStore> index, std::shared_ptr<DriveWriter> writer,
               Hooks hooks);

  // Damage is reported through the hook. An error means that the file was not verified.
  Task<Result<void>> verify(ShardFileId id);
  Task<Result<ScrubReport>> verify_all();
  // Compares the size and the trailer of a sealed file with the file table, in one read. After an
  // error, verify() finds the damaged shards.
  Task<Result<FileTimes>> check_end(ShardFileId id);
  // Compares the directory with the file table, which is much cheaper than a pass.
  Task<Result<void>> find_deleted_files();

 private:
  using Records = std::vector<segment::RecordHeader>;

  Task<Result<void>> check_file(ShardFileId id);
  Task<Result<Records>> load_records(ShardFileId id);
  Task<Result<std::vector<bool>>> find_live_records(ShardFileId id,
                                                    std::shared_ptr<const Records> records,
                                                    bool is_growing);
  Task<Result<void>> check_run(Records run, const std::set<std::uint64_t>* dead_offsets);
  Task<Result<void>> check_index(std::set<ShardFileId> ids, Records records);
  Task<Result<void>> report_lost(std::set<ShardFileId> ids, std::string detail);
  void report(const Damage& damage);
  std::string path_of(ShardFileId id) const;

  Environment env_;
  std::shared_ptr<const ShardStoreOptions> options_;
  std::shared_ptr<kv::KeyValueStore> index_;
  std::shared_ptr<DriveWriter> writer_;
  Hooks hooks_;
  ScrubReport totals_;
};

}  // namespace predastore::shard
