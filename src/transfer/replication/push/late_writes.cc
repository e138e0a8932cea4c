#include "replication/push/late_writes.h"

#include <algorithm>

namespace predastore::push {
namespace {

constexpr Duration kRecheckInterval = 5s;
constexpr int kRecheckFailuresMax = 10;

}  // namespace

void LateWrites::suspect(const std::string& key, Instant now) {
  Suspect& entry = keys_[key];
  entry = {.due = now + kLateWriteTime, .is_deleted = entry.is_deleted};
  next_due_ = std::min(next_due_, entry.due);
}

void LateWrites::on_sent(const WindowItem& item) {
  if (const auto found = keys_.find(item.stored.key()); found != keys_.end())
    found->second.is_deleted = item.stored.is_delete();
}

void LateWrites::on_rechecked(const std::string& key, bool has_succeeded) {
  const auto found = keys_.find(key);
  if (found == keys_.end() || !found->second.is_started) return;
  if (has_succeeded || ++found->second.failures == kRecheckFailuresMax) keys_.erase(found);
}

void LateWrites::start_due(ItemWindow& window, Instant now) {
  if (now < next_due()) return;
  next_due_ = kNever;
  for (auto& [key, entry] : keys_) {
    next_due_ = std::min(next_due_, std::max(entry.due, now + kRecheckInterval));
    if (now < entry.due || window.has_key(key)) continue;
    entry.is_started = true;
    window.add_recheck(key, entry.is_deleted);
  }
}

}  // namespace predastore::push
