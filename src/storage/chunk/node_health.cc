#include "chunk/node_health.h"

#include <algorithm>

namespace predastore::chunk {

bool NodeHealth::is_good(NodeId node, NodeUse use, ShortDriveId drive) const {
  if (!has_failures_) return true;
  const std::lock_guard lock(mutex_);
  return !contains(use == NodeUse::read ? read_ : write_, {node, drive});
}

bool NodeHealth::contains(const Failures& failures, Place place) {
  return failures.contains({place.first, {}}) || failures.contains(place);
}

bool NodeHealth::may_try(NodeId node, NodeUse use, ShortDriveId drive) {
  if (!has_failures_) return true;
  const std::lock_guard lock(mutex_);
  if (!may_try(Place{node, {}}, use)) return false;
  return drive == ShortDriveId{} || may_try(Place{node, drive}, use);
}

bool NodeHealth::may_try(Place place, NodeUse use) {
  Failures& known = failures(use);
  const auto found = known.find(place);
  if (found == known.end()) return true;
  if (clock_.now() < found->second.not_before) return false;
  found->second.not_before = clock_.now() + found->second.backoff;
  found->second.is_tried = true;
  return true;
}

void NodeHealth::failed(NodeId node, NodeUse use, ShortDriveId drive) {
  const std::lock_guard lock(mutex_);
  has_failures_ = true;
  note(failures(use), {node, drive});
  if (use == NodeUse::write && !contains(read_, {node, drive})) note(read_, {node, drive});
}

void NodeHealth::succeeded(NodeId node, NodeUse use, ShortDriveId drive) {
  if (!has_failures_) return;
  const std::lock_guard lock(mutex_);
  failures(use).erase({node, {}});
  if (drive != ShortDriveId{}) failures(use).erase({node, drive});
  has_failures_ = !read_.empty() || !write_.empty();
}

void NodeHealth::rejected(NodeId node, const Error& error) {
  if (error.code != ErrorCode::NoSpace) return failed(node, NodeUse::write);
  succeeded(node, NodeUse::write);  // it has responded
  const std::lock_guard lock(mutex_);
  full_until_[node] = clock_.now() + backoff_max_;
  has_drive_news_ = true;
}

void NodeHealth::set_drives(NodeId node, Drives drives) {
  const std::lock_guard lock(mutex_);
  drives_[node] = drives;
  if (drives == Drives{}) drives_.erase(node);
  std::erase_if(full_until_, [now = clock_.now()](const auto& full) { return full.second <= now; });
  has_drive_news_ = !drives_.empty() || !full_until_.empty();
}

std::vector<NodeId> NodeHealth::rejecting_nodes() const {
  const std::lock_guard lock(mutex_);
  std::vector<NodeId> nodes;
  for (const auto& [node, until] : full_until_) {
    if (clock_.now() < until) nodes.push_back(node);
  }
  return nodes;
}

ring::Space NodeHealth::space_of(NodeId node) const {
  if (!has_drive_news_) return ring::Space::ample;
  const std::lock_guard lock(mutex_);
  const auto full = full_until_.find(node);
  if (full != full_until_.end() && clock_.now() < full->second) return ring::Space::none;
  const auto found = drives_.find(node);
  return found == drives_.end() ? ring::Space::ample : found->second.space;
}

std::uint32_t NodeHealth::working_drives(NodeId node) const {
  if (!has_drive_news_) return kAllDrives;
  const std::lock_guard lock(mutex_);
  const auto found = drives_.find(node);
  return found == drives_.end() ? kAllDrives : found->second.working;
}

bool NodeHealth::is_slow(NodeId node) const {
  if (!has_drive_news_) return false;
  const std::lock_guard lock(mutex_);
  const auto found = drives_.find(node);
  return found != drives_.end() && found->second.is_slow;
}

bool NodeHealth::may_sleep(NodeId node) const {
  if (!has_drive_news_) return false;
  const std::lock_guard lock(mutex_);
  const auto found = drives_.find(node);
  return found != drives_.end() && found->second.may_sleep;
}

bool NodeHealth::has_room_for_moves(NodeId node, std::uint64_t size_bytes) const {
  const std::lock_guard lock(mutex_);
  const auto room = room_for_moves_.find(node);
  return room == room_for_moves_.end() || room->second >= size_bytes;
}

void NodeHealth::set_room_for_moves(NodeId node, std::uint64_t size_bytes) {
  const std::lock_guard lock(mutex_);
  room_for_moves_[node] = size_bytes;
}

bool NodeHealth::take_room_for_moves(NodeId node, std::uint64_t size_bytes) {
  const std::lock_guard lock(mutex_);
  const auto room = room_for_moves_.find(node);
  if (room == room_for_moves_.end()) return true;
  if (room->second < size_bytes) return false;
  room->second -= size_bytes;
  return true;
}

void NodeHealth::note(Failures& failures, Place place) {
  Failure& failure = failures[place];
  const Instant now = clock_.now();
  // Those that were under way together fail together; that is one failure.
  if (now < failure.not_before && !failure.is_tried) return;
  failure.is_tried = false;
  failure.backoff = failure.backoff == Duration{}
                        ? backoff_min_
                        : std::min<Duration>(failure.backoff * 2, backoff_max_);
  failure.not_before = now + failure.backoff;
}

NodeHealth& PoolHealth::of(Pool pool) {
  if (pool.is_default()) return default_;
  const std::lock_guard lock(mutex_);
  return others_.try_emplace(pool, clock_, backoff_min_, backoff_max_).first->second;
}

void PoolHealth::set_drives(NodeId node, std::map<Pool, NodeHealth::Drives> drives) {
  const bool has_reported = !drives.empty();
  drives.try_emplace(Pool{});
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [pool, health] : others_) drives.try_emplace(pool);
  }
  for (const auto& [pool, reported] : drives) of(pool).set_drives(node, reported);
  const std::lock_guard lock(mutex_);
  if (has_reported) {
    reported_since_.try_emplace(node, clock_.now());
  } else {
    reported_since_.erase(node);
  }
}

void PoolHealth::expect_reports() {
  const std::lock_guard lock(mutex_);
  expects_reports_ = true;
}

bool PoolHealth::lacked_report_of_full_node(Pool pool, Instant time) {
  const std::vector<NodeId> full = of(pool).rejecting_nodes();
  const std::lock_guard lock(mutex_);
  return expects_reports_ && std::ranges::any_of(full, [&](NodeId node) {
           const auto reported = reported_since_.find(node);
           return reported == reported_since_.end() || reported->second > time;
         });
}

}  // namespace predastore::chunk
