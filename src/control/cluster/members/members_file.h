#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "cluster/members/founders.h"
#include "cluster/members/node_entry.h"
#include "env/file.h"
#include "model/layout.h"

namespace predastore::cluster {

// The last known nodes of a cluster, with names and addresses.
struct KnownMembers {
  ClusterId cluster{};
  GrowthMark growth{};
  std::vector<NodeEntry> nodes{};
};

// "PSF1" | CRC32 u32 | cluster id, 16 bytes | group u64 | index u64 | for each node: id u64, then
// name and cluster, S3 and admin address as strings with a u32 length.
std::string encode_known_members(const KnownMembers& members);
Result<KnownMembers> decode_known_members(ByteSpan bytes);  // Corruption

// Records that the cluster exists, and where its nodes are. Empty storage looks the same on a first
// start and after a disk replacement, so this file is stored with the node's identity, next to the
// configuration. A node that has the file never founds the cluster again. Used on one loop.
class MembersFile {
 public:
  // A configuration that was not read from a file has no members file.
  MembersFile(FileSystem& files, ClusterId cluster, const std::string& config_path);

  // Returns the recorded nodes. A file of another cluster is ignored. A file that cannot be read
  // names no nodes, but still counts as proof that the cluster exists.
  Task<std::vector<NodeEntry>> load();
  void set_growth(GrowthMark growth) { growth_ = growth; }  // for the next store()
  // Writes only if the content has changed, or if the previous write failed.
  Task<void> store(std::vector<NodeRecord> nodes);

  GrowthMark growth() const { return growth_; }
  bool exists() const { return exists_; }
  const std::string& path() const { return path_; }
  const std::string& write_error() const { return write_error_; }  // of the last write, or empty

  std::function<void()> on_change;  // called after each write; may be empty

 private:
  FileSystem& files_;
  ClusterId cluster_;
  GrowthMark growth_;
  std::string path_;
  std::string stored_;
  std::string write_error_;
  bool exists_ = false;
};

}  // namespace predastore::cluster
