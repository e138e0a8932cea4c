#pragma once

#include <string>
#include <vector>

#include "ring/fit.h"

namespace predastore::ring::testing {

// A ring with the sizes of its nodes, for tests and benchmarks. Nodes are numbered from 1.
struct SizedRing {
  RsConfig rs{2, 1};
  RingRecord record{};
  Rooms sizes{};

  static DriveRoom drive(double terabytes) {
    return {static_cast<std::uint64_t>(terabytes * 1e12),
            static_cast<std::uint64_t>(terabytes * 1e12 * 85 / 95)};
  }

  // Adds nodes of the default weight. The letters of `zones` are assigned in turn.
  SizedRing with(const std::vector<double>& terabytes, const std::string& zones = "") const {
    SizedRing grown = *this;
    for (std::size_t i = 0; i < terabytes.size(); ++i) {
      const auto slot = static_cast<std::uint32_t>(grown.sizes.size());
      const std::string zone = zones.empty() ? "" : zones.substr(i % zones.size(), 1);
      grown.record.slots.push_back({SlotId{slot}, NodeId{slot + 1}, 100, zone});
      grown.sizes[NodeId{slot + 1}] = {drive(terabytes[i])};
    }
    return grown;
  }
  SizedRing fitted_after(const SizedRing& before) const {
    return {rs, fit_weights(record, before.record, sizes, rs), sizes};
  }
  SizedRing fitted() const { return fitted_after(*this); }

  Capacity capacity() const { return capacity_of(Ring::make(record).value(), sizes, rs); }
  // Shares of the possible bytes: before a write fails, and before a node is full.
  double fill() const {
    const Capacity all = capacity();
    return static_cast<double>(all.writable_bytes) / static_cast<double>(all.possible_bytes);
  }
  double even_fill() const {
    return even_fill_bytes(record, sizes, rs) / static_cast<double>(capacity().possible_bytes);
  }
  double moves_since(const SizedRing& before) const {
    return moved_per_necessary(Ring::make(before.record).value(), Ring::make(record).value(), rs);
  }
};

inline std::vector<double> repeated(const std::vector<double>& pattern, std::size_t count) {
  std::vector<double> all;
  for (std::size_t i = 0; i < count; ++i) all.push_back(pattern[i % pattern.size()]);
  return all;
}

}  // namespace predastore::ring::testing
