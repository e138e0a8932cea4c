#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "env/file.h"
#include "model/ids.h"

namespace predastore::cluster {

// What a node tells others about groups of replicas. A group that an operator's recovery or restore
// has replaced stays replaced for ever, so everybody adds what he hears to what he knows.
struct GroupNews {
  std::uint64_t group = 0;              // of its replica; 0: it has none
  std::vector<std::uint64_t> replaced;  // ascending
  std::uint64_t commit_index = 0;       // of its replica; 0: unknown
  friend bool operator==(const GroupNews&, const GroupNews&) = default;
};
inline constexpr std::size_t kReplacedGroupsMax = 256;

// What a node remembers of it. The file lies beside the directory of the metadata, which may be
// lost or taken away (docs/internals/formats/raft_log.md).
struct GroupMemory {
  ClusterId cluster;
  std::uint64_t group = 0;  // of the last replica here; 0: there was none
  std::uint64_t next = 0;   // a recovery is replacing `group` by it
  std::vector<std::uint64_t> replaced;
  friend bool operator==(const GroupMemory&, const GroupMemory&) = default;
};

std::string group_memory_file(const std::string& data_directory);
std::string encode_group_memory(const GroupMemory& memory);
Result<GroupMemory> decode_group_memory(ByteSpan bytes);  // Corruption
// An empty one when there is no file, or one of another cluster.
Task<Result<GroupMemory>> load_group_memory(FileSystem& files, std::string path, ClusterId cluster);
Task<Result<void>> store_group_memory(FileSystem& files, std::string path, GroupMemory memory);

// Ends what a recovery began: it has come to its end when the replica here is of the new group.
void settle(GroupMemory& memory, std::uint64_t group_of_replica);
// False: it is known.
bool add_replaced(std::vector<std::uint64_t>& replaced, std::uint64_t group);

// Before a recovery or a restore writes down who the new replica is: that its group replaces the
// one of this node. `group`: of the replica that was here; 0: the last one that is remembered, or
// else the first one of the cluster.
Task<Result<void>> note_recovery(FileSystem& files, std::string data_directory, ClusterId cluster,
                                 std::uint64_t group, std::uint64_t next);
// After a restore: that it has also replaced these groups, which this node may not have known.
Task<Result<void>> note_replaced(FileSystem& files, std::string data_directory, ClusterId cluster,
                                 std::vector<std::uint64_t> groups);

}  // namespace predastore::cluster
