#pragma once

#include <map>
#include <string>

#include "env/clock.h"
#include "replication/push/item_window.h"

namespace predastore::push {

// The lease of an order, the timeout of a request, and a margin.
inline constexpr Duration kLateWriteTime = 60s;

// The keys for which a request with an unknown outcome may still reach the destination, and replace
// what was sent after it. Each is checked again after kLateWriteTime.
class LateWrites {
 public:
  void suspect(const std::string& key, Instant now);
  // A worker has sent or found this item.
  void on_sent(const WindowItem& item);
  void on_rechecked(const std::string& key, bool has_succeeded);
  void start_due(ItemWindow& window, Instant now);

  Instant next_due() const { return keys_.empty() ? kNever : next_due_; }
  std::size_t size() const { return keys_.size(); }

 private:
  struct Suspect {
    Instant due{};
    bool is_deleted = false;  // by the last item that was sent
    bool is_started = false;
    int failures = 0;
  };
  std::map<std::string, Suspect> keys_;
  Instant next_due_ = kNever;
};

}  // namespace predastore::push
