#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/health/tolerance.h"
#include "model/rs_scheme.h"
#include "sim/node_program.h"

namespace predastore::sim {

// The hardware of a cluster. Each drawn layout can become healthy, and then tolerates a failure.
struct DrawnLayout {
  struct Machine {
    std::vector<Pool> pools;                // by drive
    std::vector<std::uint64_t> disks{};     // by drive
    std::optional<std::size_t> data_drive;  // has the configured data directory; none: system disk
    std::string zone{};
  };
  struct Drive {
    std::size_t machine = 0;
    std::size_t index = 0;
  };
  using Unit = std::vector<Drive>;  // that fail together

  std::vector<Machine> machines;
  std::size_t voter_count = NodeProgram::kAllVote;
  RsConfig rs;
  std::optional<RsConfig> hdd_rs;  // none: no pools

  static DrawnLayout with_one_drive_each(std::size_t node_count, RsConfig rs) {
    DrawnLayout layout;
    layout.rs = rs;
    layout.machines.assign(node_count, {{Pool{}}, {1}, 0});
    return layout;
  }

  // The first seeds differ in their number of nodes, so that a short run has all kinds.
  static DrawnLayout draw(std::uint64_t seed) {
    SimRandom random{SimRandom::derive(seed, "layout")};
    const std::size_t nodes = std::array<std::size_t, 8>{4, 1, 2, 5, 3, 1, 6, 2}.at(seed % 8);
    DrawnLayout layout;
    std::size_t drives = 0;
    for (std::size_t i = 0; i < nodes; ++i) {
      const std::size_t count =
          nodes < 3 ? random.between(2, 8 - 2 * nodes) : random.between(1, nodes == 3 ? 3 : 2);
      layout.machines.push_back({std::vector<Pool>(count), {}, {}});
      drives += count;
    }
    layout.rs = draw_scheme(random, nodes > 3 ? nodes : drives);
    if (random.chance(0.5)) layout.voter_count = nodes < 3 ? 1 : 3;
    layout.draw_disks_and_zones(random);
    return layout;
  }

  // The HDDs are all in the first node, or one is in each node.
  static DrawnLayout draw_with_pools(std::uint64_t seed) {
    SimRandom random{SimRandom::derive(seed, "layout with pools")};
    const std::size_t nodes = std::array<std::size_t, 6>{4, 1, 3, 5, 2, 3}.at(seed % 6);
    const bool are_hdds_spread = nodes > 1 && random.chance(0.7);
    const std::size_t hdds = are_hdds_spread ? nodes : random.between(2, 4);
    DrawnLayout layout;
    for (std::size_t i = 0; i < nodes; ++i) {
      std::size_t ssds = nodes < 3 ? random.between(3 - nodes, 3) : 1;
      if (i >= 3 && are_hdds_spread) ssds = random.below(2);
      std::vector<Pool> pools(ssds);
      pools.insert(pools.end(), are_hdds_spread ? 1 : (i == 0 ? hdds : 0), hdd_pool());
      layout.machines.push_back({pools, {}, {}});
    }
    const bool is_mirrored = nodes == 2 || layout.machines.front().pools.size() == hdds + 2;
    layout.rs = nodes < 3 && is_mirrored ? RsConfig{1, 1} : RsConfig{2, 1};
    layout.hdd_rs = draw_scheme(random, hdds);
    if (nodes == 2) layout.voter_count = 1;
    layout.draw_disks_and_zones(random);
    return layout;
  }

  // Each drive is a file system. Those of `full_pool` have no space for shards.
  void mount(std::size_t machine, SimDisk& disk, std::optional<Pool> full_pool = {}) const {
    constexpr std::uint64_t kSize = DiskOptions{}.capacity_bytes;
    constexpr std::uint64_t kSystemDisk = 100;
    const Machine& own = machines[machine];
    SpaceInfo& data = disk.separate_spaces[NodeProgram::kDataDirectory];
    data = {kSize, kSize, kSystemDisk, kSystemDisk};
    for (std::size_t i = 0; i < own.pools.size(); ++i) {
      SpaceInfo space{kSize, kSize, i + 1, own.disks[i]};
      if (own.data_drive == i) data = space;
      if (own.pools[i] == full_pool) space = {1U << 30, 40U << 20, i + 1, own.disks[i]};
      disk.separate_spaces[NodeProgram::drive_directory(i)] = space;
    }
  }

  std::vector<Unit> units_of(cluster::Domain domain) const {
    std::map<std::string, Unit> by_name;
    for (std::size_t machine = 0; machine < machines.size(); ++machine) {
      const Machine& own = machines[machine];
      for (std::size_t i = 0; i < own.pools.size(); ++i) {
        std::string name = std::to_string(machine);
        if (domain == cluster::Domain::drive) name += fmt::format("/{}", i);
        if (domain == cluster::Domain::disk) name += fmt::format("/{}", own.disks[i]);
        if (domain == cluster::Domain::zone && !own.zone.empty()) name = own.zone;
        by_name[name].push_back({machine, i});
      }
    }
    std::vector<Unit> units;
    units.reserve(by_name.size());
    for (const auto& [name, unit] : by_name) units.push_back(unit);
    return units;
  }

  std::string to_string() const {
    std::string text =
        fmt::format("{}{}, {} voters", to_text(rs), hdd_rs ? ", hdd " + to_text(*hdd_rs) : "",
                    std::min(voter_count, machines.size()));
    for (std::size_t machine = 0; machine < machines.size(); ++machine) {
      const Machine& own = machines[machine];
      text += fmt::format("\nmachine {}, zone '{}':", machine, own.zone);
      for (std::size_t i = 0; i < own.pools.size(); ++i)
        text += fmt::format(" [{}, disk {}{}]", own.pools[i].name(), own.disks[i],
                            own.data_drive == i ? ", data directory" : "");
    }
    return text;
  }

 private:
  // The wider schemes are more likely.
  static RsConfig draw_scheme(SimRandom& random, std::size_t places) {
    std::vector<RsConfig> schemes{{1, 1}, {2, 1}, {2, 2}, {3, 2}};
    std::erase_if(schemes, [places](RsConfig each) { return each.width() > places; });
    const std::uint64_t first = random.below(schemes.size());
    return schemes[std::max(first, random.below(schemes.size()))];
  }

  void draw_disks_and_zones(SimRandom& random) {
    for (Machine& machine : machines) draw_disks(random, machine);
    if (machines.size() < 3 || random.chance(0.2)) return;
    const std::size_t zones = random.chance(0.2) ? 2 : random.between(3, 4);
    for (std::size_t i = 0; i < machines.size(); ++i)
      machines[i].zone = "z" + std::to_string(i % zones);
  }

  void draw_disks(SimRandom& random, Machine& machine) const {
    const std::size_t count = machine.pools.size();
    for (std::size_t i = 0; i < count; ++i) machine.disks.push_back(i + 1);
    const auto ssds = static_cast<std::size_t>(std::ranges::count(machine.pools, Pool{}));
    if (random.chance(0.8)) machine.data_drive = random.below(std::max<std::size_t>(ssds, 1));
    // A metadata copy needs a drive on another disk than that of the active copy.
    const bool lacks_disks = machines.size() < 3 && count == 3 && rs.parity_shards > 1;
    if (count == 1 || lacks_disks || random.chance(0.3)) return;
    const std::size_t second = random.between(1, count - 1);
    machine.disks[second] = machine.disks[random.below(second)];
    // With only one disk, a node assigns the data directory to its first drive.
    if (count == 2 && machine.data_drive) machine.data_drive = 0;
  }
};

}  // namespace predastore::sim
