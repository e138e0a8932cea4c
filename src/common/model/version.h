#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>

// Versioning, Object Lock and lifecycle state of buckets and objects. The numbers of the
// enumerations are stored.
namespace predastore {

enum class Versioning : std::uint8_t { never_enabled = 0, enabled = 1, suspended = 2 };

inline constexpr std::string_view kNullVersionId = "null";
inline constexpr std::size_t kVersionIdMaxBytes = 1024;
inline constexpr std::int64_t kLatestMs = std::numeric_limits<std::int64_t>::max();

enum class RetentionMode : std::uint8_t { none = 0, governance = 1, compliance = 2 };
enum class LegalHold : std::uint8_t { unset = 0, off = 1, on = 2 };

struct Retention {
  RetentionMode mode = RetentionMode::none;
  std::int64_t until_ms = 0;
  bool is_active_at(std::int64_t time_ms) const {
    return mode != RetentionMode::none && time_ms < until_ms;
  }
  friend bool operator==(const Retention&, const Retention&) = default;
};

struct ObjectLock {
  Retention retention;
  LegalHold legal_hold = LegalHold::unset;
  friend bool operator==(const ObjectLock&, const ObjectLock&) = default;
};

// The retention of new versions that specify none. With a mode, either days or years is set.
struct DefaultRetention {
  RetentionMode mode = RetentionMode::none;
  std::uint32_t days = 0;
  std::uint32_t years = 0;
  friend bool operator==(const DefaultRetention&, const DefaultRetention&) = default;
};
inline constexpr std::uint32_t kRetentionYearsMax = 100;
inline constexpr std::uint32_t kRetentionDaysMax = 36'500;

// What apply knows about the lifecycle rules of a bucket without parsing them.
struct LifecycleSummary {
  std::uint64_t generation = 0;         // differs for each set of rules; 0: no rules
  std::uint32_t first_action_days = 0;  // no rule acts sooner after a write
  friend bool operator==(const LifecycleSummary&, const LifecycleSummary&) = default;
};

struct DeleteMarker {
  std::string version_id;
  std::int64_t last_modified_ms = 0;
};

}  // namespace predastore
