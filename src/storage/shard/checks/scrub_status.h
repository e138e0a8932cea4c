#pragma once

#include <cstdint>
#include <string>

namespace predastore::shard {

inline constexpr int kFaultHistoryDays = 30;

// Nodes exchange these numbers.
enum class ScrubState : std::uint8_t {
  unknown = 0,  // the drive is offline
  idle = 1,
  periodic = 2,  // a pass that is spread over the scrub period
  priority = 3,  // a fast pass, after damage or on request
  failed = 4,    // the last pass could not verify every file
};

// The scrub of one drive.
struct ScrubStatus {
  ScrubState state = ScrubState::unknown;
  bool is_suspect = false;  // the drive may have damage that is not in the repair queue
  bool is_overdue = false;
  bool is_checking = false;  // after a crash or a copy, so files may lack data
  bool has_completed_pass = false;
  // Since the last complete pass ended. Without one, since the drive has been tracked.
  std::uint64_t age_seconds = 0;
  // Of the current pass. The total is an estimate.
  std::uint64_t done_bytes = 0;
  std::uint64_t total_bytes = 0;
  std::uint64_t damage_count = 0;
  std::uint64_t last_damage_count = 0;  // of the last complete pass
  // Separate incidents of new damage or I/O errors within kFaultHistoryDays.
  std::uint32_t fault_count = 0;
  std::string problem{};  // why the pass waits or has failed

  bool is_running() const { return state == ScrubState::periodic || state == ScrubState::priority; }
  // Below 100, because the pass has not ended.
  std::uint64_t percent() const {
    return done_bytes >= total_bytes ? 99 : done_bytes * 100 / total_bytes;
  }
  friend bool operator==(const ScrubStatus&, const ScrubStatus&) = default;
};

}  // namespace predastore::shard
