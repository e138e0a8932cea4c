#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "shard/index/shard_index.h"
#include "shard/local_shards.h"

namespace predastore::shard {

class ShardStore;

// The state of one drive that its readers on all loops share. Any thread.
class DriveReaders {
 public:
  DriveReaders(Environment env, std::uint64_t budget_bytes)
      : count_(std::make_shared<SharedCount>(budget_bytes)),
        budget_(env.executor, env.clock, count_) {}

  // Takes the memory for reading `pieces` from the drive's budget. `env` is the caller's.
  Task<Result<SemaphoreHold>> reserve(const Environment& env, const std::vector<Extent>& pieces,
                                      Instant deadline);
  void count_read(std::uint64_t size_bytes) { read_bytes_ += size_bytes; }
  std::uint64_t read_bytes() const { return read_bytes_; }

  // Changes with each revocation. Keys share counters, so a lease may be revoked needlessly.
  std::uint32_t version_of(const ShardKey& key) const { return versions_[slot_of(key)]; }
  void revoke(const ShardKey& key) { ++versions_[slot_of(key)]; }
  void revoke_all() {
    for (auto& version : versions_) ++version;
  }

 private:
  std::size_t slot_of(const ShardKey& key) const;

  std::shared_ptr<SharedCount> count_;
  Semaphore budget_;
  std::atomic<std::uint64_t> read_bytes_ = 0;
  std::array<std::atomic<std::uint32_t>, 1024> versions_{};
};

// Lets any loop read one shard without the home loop. The drive revokes the lease before it
// acknowledges a removal or replacement of the shard, and when it fails or closes. Records name
// their shard, file and offset, so even a stale location cannot yield wrong bytes.
struct ReadLease {
  bool is_valid() const { return readers->version_of(key) == version; }
  // Null if the drive has closed the file, or had not opened it.
  std::shared_ptr<File> file(ShardFileId id) const;
  // The contiguous records of this shard around `piece`.
  ReadHints hints_for(const Extent& piece) const;

  ShardKey key;
  IndexEntry entry;
  // Weak, so that a lease keeps neither descriptors nor the space of removed files.
  std::map<ShardFileId, std::weak_ptr<File>> files;
  std::shared_ptr<DriveReaders> readers;
  std::uint32_t version = 0;    // from before the index was read
  ShardStore* store = nullptr;  // only on the home loop, and while the lease is valid
};

// The runs of records with the requested segments, as many as fit into one response.
std::vector<Extent> pieces_of(const IndexEntry& entry, SegmentIndex first, std::uint16_t count);

// The file offset that follows the last record.
inline std::uint64_t end_of(const Extent& extent) {
  return extent.offset_bytes + extent.count * extent.record_size_bytes();
}

// Removes and returns the leading pieces that only padding separates. `rest` must not be empty.
std::span<const Extent> take_adjacent(std::span<const Extent>& rest);

// Appends the segments of verified records. True if the size limit may have cut the records short.
Result<bool> append_segments(const LocalShards::Records& records, std::vector<Segment>& segments);

}  // namespace predastore::shard
