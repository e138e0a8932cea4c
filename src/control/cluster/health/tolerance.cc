#include "cluster/health/tolerance.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <set>

namespace predastore::cluster {
namespace {

using Losses = std::vector<int>;  // of holders, one for each drive, disk, node or zone that fails
using Units = std::set<std::size_t>;  // drives or disks

// The largest losses first, until their sum reaches `limit`.
Losses cut_off(Losses losses, int limit) {
  std::ranges::sort(losses, std::greater{});
  for (int& loss : losses) {
    loss = std::min(loss, limit);
    limit -= loss;
  }
  std::erase(losses, 0);
  return losses;
}

std::size_t unit_of(const Layout& layout, std::size_t drive, Domain domain) {
  return domain == Domain::drive ? drive : layout.drives[drive].disk;
}

std::map<NodeId, int> held_by_node(const Need& need) {
  std::map<NodeId, int> held;
  for (const Holder& holder : need.holders) {
    int& count = held[holder.node];
    count = std::min({count + 1, need.per_node_max, need.per_zone_max});
  }
  return held;
}

std::map<std::size_t, NeedKind> find_exceptions(const Layout& layout, std::span<const Need> needs) {
  std::map<std::size_t, NeedKind> except;
  for (const Need& need : needs) {
    for (const auto& [id, held] : held_by_node(need)) {
      const auto node = layout.nodes.find(id);
      if (held <= need.spare || node == layout.nodes.end()) continue;
      for (const std::size_t drive : node->second.vital_drives) except.emplace(drive, need.kind);
    }
  }
  return except;
}

Losses losses_of(const Layout& layout, const Need& need, Domain domain, const Units& excepted) {
  const auto can_fail = [&](std::size_t drive) {
    return !excepted.contains(unit_of(layout, drive, domain));
  };
  std::map<NodeId, std::map<std::size_t, int>> by_unit;
  for (const Holder& holder : need.holders) {
    if (domain < Domain::node && holder.drive && can_fail(*holder.drive))
      ++by_unit[holder.node][unit_of(layout, *holder.drive, domain)];
  }
  std::map<std::size_t, Losses> by_zone;
  for (const auto& [id, held] : held_by_node(need)) {
    const auto node = layout.nodes.find(id);
    if (node == layout.nodes.end()) return {INT_MAX};  // it has joined since the nodes were listed
    Losses own;
    for (const auto& [unit, count] : by_unit[id]) own.push_back(count);
    if (domain >= Domain::node || std::ranges::any_of(node->second.vital_drives, can_fail))
      own = {held};
    std::ranges::copy(cut_off(own, held), std::back_inserter(by_zone[node->second.zone]));
  }
  Losses all;
  for (const auto& [zone, losses] : by_zone) {
    Losses own = cut_off(losses, need.per_zone_max);
    if (domain == Domain::zone) own = {std::reduce(own.begin(), own.end())};
    std::ranges::copy(own, std::back_inserter(all));
  }
  return cut_off(all, INT_MAX);
}

// Drives that hold data never promise more than their spare, even if only a few of them can fail.
int failures_left(const Need& need, const Losses& losses) {
  if (need.holders.empty() || need.spare < 0) return 0;
  const int most = need.holders.front().drive ? need.spare : INT_MAX;
  int spare = need.spare;
  int count = 0;
  for (const int loss : losses) {
    if (loss > spare) return std::min(count, most);
    spare -= loss;
    ++count;
  }
  return most;
}

}  // namespace

Tolerance tolerance(const Layout& layout, std::span<const Need> needs, Domain domain) {
  Tolerance result;
  if (domain < Domain::node) result.except = find_exceptions(layout, needs);
  Units excepted;
  for (const auto& [drive, kind] : result.except) excepted.insert(unit_of(layout, drive, domain));
  // The data directory may be on another disk than a vital drive, which can be a stand-in.
  for (std::size_t drive = 0; drive < layout.drives.size(); ++drive) {
    if (!result.except.contains(drive)) excepted.erase(unit_of(layout, drive, domain));
  }
  for (const Need& need : needs) {
    if (domain < need.smallest) continue;
    const Losses losses = losses_of(layout, need, domain, excepted);
    // "Any drive but all of them" would be an empty promise.
    if (need.kind == NeedKind::chunks && need.spare > 0 && losses.empty() && !result.except.empty())
      return {0, result.except.begin()->second};
    const int count = failures_left(need, losses);
    if (count == 0) return {0, need.kind};
    if (count >= result.count) continue;
    result.count = count;
    result.limit = need.kind;
  }
  return result;
}

Tolerance weakest(Tolerance one, const Tolerance& other) {
  if (other.count < one.count) {
    one.count = other.count;
    one.limit = other.limit;
  }
  one.except.insert(other.except.begin(), other.except.end());
  if (one.count == 0) one.except.clear();
  return one;
}

}  // namespace predastore::cluster
