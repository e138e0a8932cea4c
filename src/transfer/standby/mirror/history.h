#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "standby/mirror/origin.h"

namespace predastore::standby {

// The states of one account's identities, or of one bucket's settings, over time. At its limits it
// merges adjacent entries. Churn therefore reduces the resolution, but evicts no older state.
struct History {
  using Changes = std::map<std::string, std::optional<std::string>>;  // no value: deleted
  struct Entry {
    std::uint64_t id = 0;  // 0: not stored yet
    std::int64_t from_ms = 0;
    std::int64_t to_ms = 0;  // later than `from_ms` after a merge
    Changes changes{};
  };
  struct State {
    NamedValues values{};
    bool is_exact = true;  // false: the time is within a merged entry
  };

  static constexpr std::size_t kEntriesMax = 256;
  static constexpr std::size_t kChangesMaxBytes = std::size_t{8} << 20;

  std::vector<Entry> entries{};

  // A `time_ms` of 0 selects the latest state.
  State state_at(std::int64_t time_ms) const;
  // Whether a selected value may have changed after `time_ms`, even temporarily. The first state is
  // no change.
  bool has_changed_after(std::int64_t time_ms, bool (*is_selected)(std::string_view name)) const;
  // States that ended before `horizon_ms` are dropped.
  void append(const NamedValues& values, std::int64_t time_ms, std::int64_t horizon_ms);
};

// (string(name) has_value:1 string(value))*
std::string encode_changes(const History::Changes& changes);
std::optional<History::Changes> decode_changes(std::string_view stored);
std::string digest_of(const NamedValues& values);

}  // namespace predastore::standby
