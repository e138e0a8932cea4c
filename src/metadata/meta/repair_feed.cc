#include "meta/repair_feed.h"

#include <utility>

namespace predastore::meta {

RepairFeed::Batch RepairFeed::take() {
  const std::lock_guard lock(mutex_);
  is_open_ = true;
  return std::exchange(batch_, Batch{{}, true});
}

void RepairFeed::close() {
  const std::lock_guard lock(mutex_);
  is_open_ = false;
  batch_ = {};
}

void RepairFeed::add(Entry entry) {
  const std::lock_guard lock(mutex_);
  if (is_open_ && batch_.entries.size() < kEntriesMax) {
    batch_.entries.push_back(std::move(entry));
  } else {
    batch_.is_complete = false;
  }
}

}  // namespace predastore::meta
