#pragma once

#include <map>
#include <string>

#include "env/clock.h"
#include "meta/object_service.h"

namespace predastore::meta {

// The write contexts that were asked for, each kept for a moment: every write needs one. On one
// loop.
class WriteContexts {
 public:
  // `clock` outlives this.
  WriteContexts(Clock& clock, Duration keep_for) : clock_(clock), keep_for_(keep_for) {}

  // Null: there is none, or it is too old. Valid until the next call.
  const WriteContext* find(const std::string& bucket) const;
  void put(const std::string& bucket, WriteContext context, Instant asked_at);
  void forget(const std::string& bucket) { contexts_.erase(bucket); }
  void forget_all() { contexts_.clear(); }
  // After a refusal that an old context may be the reason of, the next write asks anew.
  Error after_refusal(const std::string& bucket, Error error);

 private:
  struct Kept {
    WriteContext context;
    Instant expires;
  };

  Clock& clock_;
  Duration keep_for_;
  std::map<std::string, Kept> contexts_;
};

}  // namespace predastore::meta
