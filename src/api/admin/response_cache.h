#pragma once

#include <functional>
#include <map>
#include <string>

#include "admin/route.h"
#include "env/sync.h"

namespace predastore::admin {

// Shares the responses of polled routes between console sessions, so that the work of a node does
// not grow with the number of open pages. Used on one loop.
class ResponseCache {
 public:
  explicit ResponseCache(Clock& clock) : clock_(clock), refreshed_(clock) {}

  // The route has no parameters, and its response does not depend on the caller. One caller at a
  // time invokes it. The others get the previous response if that is recent, and otherwise wait.
  Task<Result<Response>> fetch(const Route& route, std::function<Task<Result<Response>>()> invoke);
  // After a change through this node, so that the page that made it shows it immediately.
  void invalidate();

 private:
  struct Entry {
    Result<std::string> body = std::string{};
    Instant fresh_until{};
    Instant usable_until{};  // during a refresh
    bool is_refreshing = false;
  };

  Clock& clock_;
  Signal refreshed_;
  std::map<const Route*, Entry> entries_;
  std::uint64_t invalidations_ = 0;
};

}  // namespace predastore::admin
