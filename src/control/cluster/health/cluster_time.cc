#include "cluster/health/cluster_time.h"

#include <algorithm>

namespace predastore::cluster {
namespace {

constexpr Duration kLeftAlone = 2s;  // a difference as small as this is none
// A clock that says less than 2020 is wrong, as after a battery has run empty, and so is one that
// says 2200.
constexpr WallTime kEarliest{std::chrono::seconds{1'577'836'800}};
constexpr WallTime kLatest{std::chrono::seconds{7'258'118'400}};

}  // namespace

bool is_possible(WallTime time) { return time >= kEarliest && time < kLatest; }

void ClusterTime::set_others(const std::vector<NodeId>& others) {
  node_count_ = others.size() + 1;
  std::erase_if(others_, [&others](const auto& reading) {
    return std::ranges::find(others, reading.first) == others.end();
  });
}

void ClusterTime::hear(NodeId node, WallTime theirs, Instant when) {
  if (node == self_) return;
  others_[node] = {
      std::clamp(theirs, WallTime{}, kLatest).time_since_epoch() - when.time_since_epoch(), when};
}

ClusterTime::Beginning ClusterTime::own_beginning() const {
  return clock_.wall_now().time_since_epoch() - clock_.now().time_since_epoch();
}

// Of two in the middle the earlier one, so that nothing is stamped with a time that most nodes have
// not reached.
std::optional<ClusterTime::Beginning> ClusterTime::agreed_beginning() const {
  std::vector<Beginning> all{own_beginning()};
  for (const auto& [node, reading] : others_) all.push_back(reading.beginning);
  std::erase_if(all, [now = clock_.now()](Beginning beginning) {
    const Duration since_1970 = beginning + now.time_since_epoch();
    return !is_possible(
        WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(since_1970)});
  });
  if (2 * all.size() <= node_count_) return std::nullopt;
  std::ranges::sort(all);
  return all[(all.size() - 1) / 2];
}

WallTime ClusterTime::now() const {
  const WallTime own = clock_.wall_now();
  const auto ahead_by = ahead(self_);
  if (!ahead_by || std::chrono::abs(*ahead_by) <= kLeftAlone) return own;
  return own - std::chrono::duration_cast<std::chrono::milliseconds>(*ahead_by);
}

bool ClusterTime::is_confirmed() const {
  if (others_.size() + 1 >= node_count_) return true;
  const auto agreed = agreed_beginning();
  if (!agreed) return false;
  const auto is_close = [&](Beginning each) {
    return std::chrono::abs(each - *agreed) <= kLeftAlone;
  };
  std::size_t close_count = is_close(own_beginning()) ? 1 : 0;
  for (const auto& [node, reading] : others_) {
    if (is_close(reading.beginning)) ++close_count;
  }
  return 2 * close_count > node_count_;
}

std::optional<Duration> ClusterTime::ahead(NodeId node) const {
  const auto found = others_.find(node);
  const auto agreed = agreed_beginning();
  if (!agreed || (node != self_ && found == others_.end())) return std::nullopt;
  return (node == self_ ? own_beginning() : found->second.beginning) - *agreed;
}

std::map<NodeId, WallTime> ClusterTime::clocks(Duration age_max) const {
  const Instant now = clock_.now();
  std::map<NodeId, WallTime> times{{self_, clock_.wall_now()}};
  for (const auto& [node, reading] : others_) {
    if (now - reading.when > age_max) continue;
    const Duration since_1970 = reading.beginning + now.time_since_epoch();
    times[node] = WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(since_1970)};
  }
  std::erase_if(times, [](const auto& each) { return !is_possible(each.second); });
  return times;
}

}  // namespace predastore::cluster
