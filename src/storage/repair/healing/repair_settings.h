#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "meta/settings.h"
#include "repair/drive_budget.h"

namespace predastore::repair {

// What happens to the shards of a node that is down. The numbers are stored.
enum class OutageState : std::uint8_t {
  waiting = 1,  // for the delay to pass
  disabled = 2,
  maintenance = 3,
  too_many_down = 4,  // stored only by leaders of release 0.5.0 and earlier
  too_few_nodes = 5,
  no_space = 6,
  rebuilding = 7,
  incomplete = 8,  // the remaining chunks are unreadable or have no destination
  rebuilt = 9,
};
std::string_view name_of(OutageState state);

struct Outage {
  OutageState state = OutageState::waiting;
  // Counted on the leaders' monotonic clocks, so neither a wrong clock nor a shutdown of the whole
  // cluster adds to it.
  std::uint64_t down_seconds = 0;
  bool has_started = false;       // shards may have moved
  std::uint64_t chunks_left = 0;  // an estimate
  std::uint64_t bytes_left = 0;
  friend bool operator==(const Outage&, const Outage&) = default;
};

// Written by the leader. Little-endian, for each node in ascending order: {node u64, state u8,
// started u8, down seconds u64, chunks left u64, bytes left u64}.
struct OutageList {
  std::map<NodeId, Outage> nodes;

  std::string encode() const;
  static std::optional<OutageList> decode(std::string_view text);
};
inline constexpr meta::Setting<OutageList> kOutages{meta::settings::kOutagesName};
// The id of a pool's list in kOutages.
inline std::string outages_id(Pool pool) { return pool.is_default() ? "" : "/" + pool.name(); }

// The replicated settings of repair.
struct RepairSettings {
  std::optional<std::uint64_t> heal_bytes_per_second;
  std::uint64_t drive_bytes_per_second = kDefaultDriveBytesPerSecond;
  std::uint32_t rebuild_after_seconds = 3600;  // 0: never
  std::set<NodeId> maintenance;
  OutageList outages;  // of all pools; a node has the state that is furthest from `rebuilt`
  std::map<Pool, OutageList> pool_outages{};
  std::map<Pool, std::uint64_t> pool_drive_speeds{};

  std::uint64_t drive_speed(Pool pool) const {
    const auto own = pool_drive_speeds.find(pool);
    return own == pool_drive_speeds.end() ? drive_bytes_per_second : own->second;
  }
};
Task<Result<RepairSettings>> fetch_repair_settings(meta::SettingsService* meta, Instant deadline);

}  // namespace predastore::repair
