#include "cluster/health/tolerance.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <random>
#include <set>

namespace predastore::cluster {
namespace {

// A random layout of up to four nodes with three drives, and an enumeration of all its placements
// and failures.
class Enumeration {
 public:
  explicit Enumeration(unsigned seed) : random_(seed) {
    const std::size_t nodes = 1 + below(4);
    for (std::size_t i = 0; i < nodes; ++i) add_node(NodeId{i + 1});
    for (const Pool pool : {Pool{}, hdd_}) add_chunks(pool);
    if (below(3) > 0) add_voters();
    for (const Need& need : needs) worst_.push_back(enumerate_placements(need));
  }

  std::set<std::size_t> exceptions() const {
    std::set<std::size_t> except;
    for (const auto& [id, node] : layout.nodes) {
      for (const std::size_t drive : node.vital_drives) {
        if (!survives({drive}, {})) except.insert(drive);
      }
    }
    return except;
  }

  int count(Domain domain) const {
    const std::vector<Unit> units = units_of(domain);
    int most = INT_MAX;
    for (const Need& need : needs) {
      if (need.kind != NeedKind::chunks) continue;
      const auto is_exposed = [&](const Unit& unit) { return lost_holders(need, unit) != 0; };
      most = std::ranges::any_of(units, is_exposed) ? std::min(most, need.spare) : 0;
    }
    for (unsigned failed = 1; failed < 1U << units.size(); ++failed) {
      if (std::popcount(failed) > most) continue;
      Unit all;
      for (std::size_t i = 0; i < units.size(); ++i) {
        if ((failed >> i & 1U) == 0) continue;
        all.drives.insert(units[i].drives.begin(), units[i].drives.end());
        all.nodes.insert(units[i].nodes.begin(), units[i].nodes.end());
      }
      if (!survives(all.drives, all.nodes)) most = std::popcount(failed) - 1;
    }
    return most;
  }

  Layout layout;
  std::vector<Need> needs;

 private:
  struct Unit {
    std::set<std::size_t> drives;
    std::set<NodeId> nodes;
  };

  std::size_t below(std::size_t limit) { return random_() % limit; }

  void add_node(NodeId id) {
    Layout::Node& node = layout.nodes[id];
    node.zone = below(3);
    const std::size_t first = layout.drives.size();
    const std::size_t drives = 1 + below(3);
    for (std::size_t i = 0; i < drives; ++i) {
      const std::size_t disk = i > 0 && below(3) == 0 ? layout.drives.back().disk : first + i;
      layout.drives.push_back({id, disk, below(3) == 0 ? hdd_ : Pool{}});
    }
    if (below(3) > 0) node.vital_drives = {first + below(drives)};
  }

  void add_chunks(Pool pool) {
    Need need{NeedKind::chunks, static_cast<int>(1 + below(4))};
    for (std::size_t i = 0; i < layout.drives.size(); ++i) {
      if (layout.drives[i].pool == pool) need.holders.push_back({layout.drives[i].node, i});
    }
    need.per_node_max = static_cast<int>(1 + below(3));
    if (below(2) == 0) need.per_zone_max = static_cast<int>(1 + below(3));
    if (!need.holders.empty()) needs.push_back(need);
  }

  void add_voters() {
    Need need{NeedKind::voters};
    for (const auto& [id, node] : layout.nodes) {
      if (need.holders.empty() || below(4) > 0) need.holders.push_back({id});
    }
    need.spare = static_cast<int>(below(need.holders.size()));
    needs.push_back(need);
  }

  // For each set of holders, the most of them that one placement uses.
  std::vector<int> enumerate_placements(const Need& need) const {
    std::vector<int> worst(1U << need.holders.size());
    for (unsigned set = 1; set < worst.size(); ++set) {
      std::array<int, 5> by_node{};
      std::array<int, 3> by_zone{};
      bool is_allowed = true;
      for (std::size_t i = 0; i < need.holders.size(); ++i) {
        if ((set >> i & 1U) == 0) continue;
        const NodeId node = need.holders[i].node;
        is_allowed &= ++by_node.at(node.value()) <= need.per_node_max;
        is_allowed &= ++by_zone.at(layout.nodes.at(node).zone) <= need.per_zone_max;
        worst[set] = std::max(worst[set], worst[set & ~(1U << i)]);
      }
      if (is_allowed) worst[set] = std::popcount(set);
    }
    return worst;
  }

  unsigned lost_holders(const Need& need, const Unit& failed) const {
    const auto has_failed = [&failed](std::size_t drive) { return failed.drives.contains(drive); };
    unsigned lost = 0;
    for (std::size_t i = 0; i < need.holders.size(); ++i) {
      const Holder& holder = need.holders[i];
      if (failed.nodes.contains(holder.node) || (holder.drive && has_failed(*holder.drive)) ||
          std::ranges::any_of(layout.nodes.at(holder.node).vital_drives, has_failed))
        lost |= 1U << i;
    }
    return lost;
  }

  bool survives(const std::set<std::size_t>& drives, const std::set<NodeId>& nodes) const {
    for (std::size_t i = 0; i < needs.size(); ++i) {
      if (worst_[i][lost_holders(needs[i], {drives, nodes})] > needs[i].spare) return false;
    }
    return true;
  }

  std::vector<Unit> units_of(Domain domain) const {
    std::map<std::size_t, Unit> units;
    if (domain >= Domain::node) {
      for (const auto& [id, node] : layout.nodes)
        units[domain == Domain::zone ? node.zone : id.value()].nodes.insert(id);
    } else {
      const auto key = [&](std::size_t i) {
        return domain == Domain::disk ? layout.drives[i].disk : i;
      };
      for (std::size_t i = 0; i < layout.drives.size(); ++i) units[key(i)].drives.insert(i);
      const std::set<std::size_t> except = exceptions();
      std::erase_if(units, [&except](const auto& unit) {
        return std::ranges::includes(except, unit.second.drives);
      });
    }
    std::vector<Unit> list;
    list.reserve(units.size());
    for (const auto& [key, unit] : units) list.push_back(unit);
    return list;
  }

  std::mt19937 random_;
  Pool hdd_ = Pool::parse("hdd").value();
  std::vector<std::vector<int>> worst_;  // by need
};

TEST(Tolerance, equals_an_enumeration_of_all_placements_and_failures) {
  std::map<int, int> seen;
  for (unsigned seed = 0; seed < 3000; ++seed) {
    const Enumeration all{seed};
    for (const Domain domain : {Domain::drive, Domain::disk, Domain::node, Domain::zone}) {
      const Tolerance left = tolerance(all.layout, all.needs, domain);
      ASSERT_EQ(left.count, all.count(domain)) << "seed " << seed << ", domain " << int(domain);
      ++seen[left.count];
      if (left.count == 0 || domain >= Domain::node) continue;
      std::set<std::size_t> except;
      for (const auto& [drive, kind] : left.except) except.insert(drive);
      ASSERT_EQ(except, all.exceptions()) << "seed " << seed;
    }
  }
  for (const int count : {0, 1, 2, 3}) EXPECT_GT(seen[count], 100) << count;
}

TEST(Tolerance, a_need_without_known_holders_allows_no_failure_from_its_domain_on) {
  const Layout layout{{{NodeId{1}, 0}, {NodeId{2}, 1}}, {{NodeId{1}, {0}}, {NodeId{2}, {1}}}};
  const std::vector<Need> needs{{NeedKind::chunks, 1, {{NodeId{1}, 0}, {NodeId{2}, 1}}},
                                {.kind = NeedKind::placement, .smallest = Domain::zone}};
  EXPECT_EQ(tolerance(layout, needs, Domain::node).count, 1);
  EXPECT_EQ(tolerance(layout, needs, Domain::zone).count, 0);
  EXPECT_EQ(tolerance(layout, needs, Domain::zone).limit, NeedKind::placement);
}

}  // namespace
}  // namespace predastore::cluster
