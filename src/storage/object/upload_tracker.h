#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <set>

#include "env/clock.h"
#include "model/ids.h"

namespace predastore::object {

struct UploadsInFlight {
  Duration oldest_age{};             // zero if there is no upload
  std::set<NodeId> skipped_nodes{};  // an upload lacks a shard on each of them
};

// The uploads of a node that write shards and are not committed yet. The repair queue learns of
// their missing shards only with the commit. Thread-safe; must be owned by a shared_ptr.
class UploadTracker : public std::enable_shared_from_this<UploadTracker> {
 public:
  struct Entry {
    Instant started{};
    std::set<NodeId> skipped_nodes{};
  };
  // The upload is in flight until the last copy is destroyed.
  using Handle = std::shared_ptr<Entry>;

  Handle add(Instant now);
  void mark_skipped(const Handle& upload, NodeId node);
  UploadsInFlight summary(Instant now) const;

 private:
  mutable std::mutex mutex_;
  std::list<Entry> entries_;
};

}  // namespace predastore::object
