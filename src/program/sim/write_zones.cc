#include "sim/write_zones.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>
#include <map>

namespace predastore::sim {
namespace {

using Kind = RegisterOperation::Kind;
constexpr std::int64_t kBeforeAll = std::numeric_limits<std::int64_t>::min();

// The write of a value and the reads that returned it.
struct Zone {
  bool is_written = false;
  std::int64_t write_begin = RegisterOperation::kUnknown;
  std::int64_t first_end = RegisterOperation::kUnknown;
  std::int64_t last_begin = kBeforeAll;
};

std::map<std::uint64_t, Zone> zones_of(const std::vector<RegisterOperation>& history) {
  std::map<std::uint64_t, Zone> zones;
  zones[0] = {true, kBeforeAll, kBeforeAll, kBeforeAll};  // absent, as it was before all
  for (const RegisterOperation& operation : history) {
    Zone& zone = zones[operation.value];
    if (operation.kind == Kind::write) {
      zone.is_written = true;
      zone.write_begin = operation.begin;
    }
    zone.first_end = std::min(zone.first_end, operation.end);
    zone.last_begin = std::max(zone.last_begin, operation.begin);
  }
  return zones;
}

}  // namespace

bool has_zones(const std::vector<RegisterOperation>& history) {
  return std::ranges::all_of(history, [](const RegisterOperation& operation) {
    return operation.kind == Kind::read ||
           (operation.kind == Kind::write && !operation.only_if_absent);
  });
}

std::optional<std::string> find_contradiction_of_zones(
    const std::vector<RegisterOperation>& history) {
  const std::map<std::uint64_t, Zone> zones = zones_of(history);
  for (const auto& [value, zone] : zones) {
    if (!zone.is_written) return "value " + std::to_string(value) + " was read and never written";
    if (zone.first_end < zone.write_begin)
      return "value " + std::to_string(value) + " was read before it was written";
  }
  for (auto one = zones.begin(); one != zones.end(); ++one) {
    for (auto other = std::next(one); other != zones.end(); ++other) {
      if (one->second.first_end < other->second.last_begin &&
          other->second.first_end < one->second.last_begin) {
        return "no order explains the reads of the values " + std::to_string(one->first) + " and " +
               std::to_string(other->first);
      }
    }
  }
  return std::nullopt;
}

}  // namespace predastore::sim
