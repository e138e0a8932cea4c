#include "object/upload_tracker.h"

#include <algorithm>
#include <utility>

namespace predastore::object {

UploadTracker::Handle UploadTracker::add(Instant now) {
  std::unique_lock lock(mutex_);
  const auto entry = entries_.insert(entries_.end(), Entry{now, {}});
  lock.unlock();
  auto remove = [self = shared_from_this(), entry](Entry* /*upload*/) {
    const std::lock_guard removal_lock(self->mutex_);
    self->entries_.erase(entry);
  };
  return {&*entry, std::move(remove)};
}

void UploadTracker::mark_skipped(const Handle& upload, NodeId node) {
  const std::lock_guard lock(mutex_);
  upload->skipped_nodes.insert(node);
}

UploadsInFlight UploadTracker::summary(Instant now) const {
  const std::lock_guard lock(mutex_);
  UploadsInFlight uploads;
  for (const Entry& entry : entries_) {
    uploads.oldest_age = std::max<Duration>(uploads.oldest_age, now - entry.started);
    uploads.skipped_nodes.insert(entry.skipped_nodes.begin(), entry.skipped_nodes.end());
  }
  return uploads;
}

}  // namespace predastore::object
