#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "env/clock.h"
#include "meta/object_service.h"

namespace predastore::meta {

// Caches write contexts briefly, because every write needs one. All loops of a node share the
// cache, so a bucket change on one loop invalidates it for all. Any thread.
class WriteContexts {
 public:
  explicit WriteContexts(Duration keep_for) : keep_for_(keep_for) {}

  Duration lifetime() const { return keep_for_; }
  std::optional<WriteContext> find(const std::string& bucket, Instant now) const;
  void put(const std::string& bucket, WriteContext context, Instant asked_at);
  void forget(const std::string& bucket);
  void forget_all();
  // After a refusal that an old context may be the reason of, the next write asks anew.
  Error after_refusal(const std::string& bucket, Error error);

 private:
  struct Kept {
    WriteContext context;
    Instant expires;
  };

  Duration keep_for_;
  mutable std::mutex mutex_;
  std::map<std::string, Kept> contexts_;
};

}  // namespace predastore::meta
