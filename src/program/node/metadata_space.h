#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "env/clock.h"
#include "env/file.h"
#include "shard/drives/drive_set.h"

// The space rules of the file system that holds the metadata. They restrict only uploads, so that
// deletes and administration keep the remaining space.
namespace predastore::node {

struct MetadataRoom {
  bool is_near_full = false;  // small objects become shards, to which the drives' watermarks apply
  bool is_full = false;       // all uploads are rejected
  Duration check_after{};     // before uploads can have passed a limit
};
MetadataRoom metadata_room(const SpaceInfo& space, const std::vector<shard::DriveInfo>& drives,
                           double full_share);

struct RaftLogSizes {
  std::uint64_t retained_bytes = 0;
  std::uint64_t file_bytes = 0;
};
// A capacity of 0 is unknown, and sets no limit.
RaftLogSizes raft_log_sizes(const SpaceInfo& space, std::uint64_t configured_bytes);

// The latest state of this node and the voters, each of which stores every inline object. Any
// thread.
class MetadataSpace {
 public:
  void set_own(const MetadataRoom& room);
  void set_other_voters(bool is_any_near_full) { is_voter_near_full_ = is_any_near_full; }

  bool is_near_full() const { return is_near_full_; }
  bool is_full() const { return is_full_; }
  bool may_store_inline() const { return !is_near_full_ && !is_voter_near_full_; }

 private:
  std::atomic<bool> is_near_full_ = false;
  std::atomic<bool> is_full_ = false;
  std::atomic<bool> is_voter_near_full_ = false;
};

}  // namespace predastore::node
