#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "segment/record.h"
#include "shard/store/shard_file.h"
#include "shard/store/shard_store.h"

namespace predastore::shard {

struct FoundFile {
  ShardFileId id;
  std::uint64_t size_bytes = 0;
  Trailer trailer;
  bool has_trailer = true;                      // a good one
  std::optional<std::int64_t> last_write_ms{};  // only if it had none, and was sealed now
};

// The ids of the shard files in a drive's directory, sorted.
Task<Result<std::vector<ShardFileId>>> list_shard_files(Environment env, std::string directory);

// What a crash left of the shard files of one drive. Order of writes: a file without a good trailer
// is scanned, a footer with what is good in it is written behind its end and synced, so that what
// was found stays found; nothing that was written before is touched.
class FileRecovery {
 public:
  // `is_past_cache`: to look at what is on the drive, not at what the page cache has of it.
  FileRecovery(Environment env, std::shared_ptr<const ShardStoreOptions> options,
               bool is_past_cache = false)
      : env_(env), options_(std::move(options)), is_past_cache_(is_past_cache) {}
  // Seals the file if necessary, and syncs it. An empty file is removed, and returned with size 0.
  Task<Result<FoundFile>> examine(ShardFileId id);
  // One file that was sealed; nothing is written. What its frame has of damage is in take_damage().
  Task<Result<FoundFile>> find(ShardFileId id);
  // The headers of all good records of a file: from its index, or by a scan when that is damaged.
  Task<Result<std::vector<segment::RecordHeader>>> load(FoundFile found);
  // The same by reading the whole file, payloads and all; damaged segments are in take_damage().
  Task<Result<std::vector<segment::RecordHeader>>> scan_file(FoundFile found);
  std::vector<Damage> take_damage() { return std::move(damage_); }

 private:
  Task<Result<std::optional<Trailer>>> read_trailer(std::shared_ptr<File> file, ShardFileId id,
                                                    std::uint64_t size_bytes);
  Task<Result<void>> check_header(std::shared_ptr<File> file, ShardFileId id);
  Task<Result<std::vector<segment::RecordHeader>>> scan(std::shared_ptr<File> file, ShardFileId id,
                                                        std::uint64_t end_bytes);
  Task<Result<Buffer>> read_what_can_be(std::shared_ptr<File> file, std::uint64_t offset_bytes,
                                        std::size_t size_bytes);
  Task<Result<FoundFile>> seal(ShardFileId id, std::shared_ptr<File> file,
                               std::uint64_t size_bytes);
  void report(ShardFileId id, std::uint64_t offset_bytes, std::string detail);
  std::string path_of(ShardFileId id) const;
  FileMode reading() const { return {.direct = options_->direct_io, .past_cache = is_past_cache_}; }

  Environment env_;
  std::shared_ptr<const ShardStoreOptions> options_;
  bool is_past_cache_;
  std::vector<Damage> damage_;
};

}  // namespace predastore::shard
