#pragma once

#include <deque>
#include <list>
#include <mutex>

#include "copy/source/source.h"
#include "volume/key_walk.h"

namespace predastore::copy {

// A listing between two pages. Without it, each page would read its directories again.
struct OpenListing {
  volume::KeyWalk walk;
  std::deque<SourceVersion> pending{};  // of the walk's last key
  std::string token{};
  bool is_idle = false;  // since the last sweep
};

// The right to read this node's file system, which only the import's workers have. Thread-safe.
class DirectoryAccess {
 public:
  // No import reads the files and directories in `excluded`.
  DirectoryAccess(NodeId self, std::vector<std::string> excluded, crypto::Secret static_key = {})
      : self_(self), excluded_(std::move(excluded)), static_key_(std::move(static_key)) {}

  NodeId self() const { return self_; }
  // Started on first use. A slow source must not occupy the threads that serve clients.
  Blocking& threads();

  // Both block. The second may return the drives that the first has found.
  Result<volume::VolumePtr> open(const DirectorySpec& spec);
  Result<volume::VolumePtr> reuse(const DirectorySpec& spec);

  void keep(OpenListing listing);
  std::optional<OpenListing> take(const std::string& token);
  // Closes what is not in use, so that the drives can be unmounted.
  void sweep();

 private:
  const NodeId self_;
  const std::vector<std::string> excluded_;
  const crypto::Secret static_key_;  // MinIO's
  std::mutex mutex_;
  std::map<std::vector<std::string>, volume::VolumePtr> volumes_;  // by paths
  std::list<OpenListing> listings_;                                // oldest first
  std::unique_ptr<Blocking> threads_;
};

}  // namespace predastore::copy
