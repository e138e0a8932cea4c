#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "model/layout.h"

namespace predastore::meta {

class StateView;

// The records of buckets as they are in the store, for nearly every command and query asks for one.
// Whoever writes one says so before, and again when it is written: meanwhile nothing is kept, and
// everybody reads the view. Any thread.
class BucketCache {
 public:
  // None when there is none, or when the view has failed.
  std::optional<BucketRecord> find(StateView& view, const std::string& name);
  void begin_change();
  void end_change();  // also after nothing has changed

 private:
  std::mutex mutex_;
  std::map<std::string, BucketRecord> buckets_;
  std::uint64_t change_ = 0;  // odd: under way
};

}  // namespace predastore::meta
