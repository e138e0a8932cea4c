#pragma once

#include <cstdint>
#include <string>

namespace predastore::cluster {

enum class ProblemKind : std::uint8_t {
  other,
  node_down,
  node_unused,
  node_cloned,
  node_outdated,
  node_maintenance,
  node_rebuild,
  node_removed,
  drive_failed,
  drive_lost,
  drive_rebuilding,
  drive_full,
  drive_near_full,
  shared_file_system,
  no_space,
  no_quorum,
  few_voters,
  voter_failed,
  metadata_copies,
  clock_wrong,
  data_unavailable,
  data_damaged,
  repair_pending,
  no_redundancy,
  redundancy_unverified,
  lifecycle,
  conversion_pending,
  zone_layout,
  zone_placement,
  ineffective_policy,
  tcp_fallback,
  weak_scheme,
  unknown,  // a check could not run
};

// What `status` shows with a problem.
struct Advice {
  const char* code;
  const char* next_step;
  const char* command = nullptr;  // without the program's name; {0} is the node and {1} the drive
  bool is_critical = false;
};

// What a reason or warning of the verdict is about.
struct ProblemCause {
  ProblemKind kind = ProblemKind::other;
  std::string node{};              // a name
  std::string drive{};             // a place
  const Advice* advice = nullptr;  // a constant of a feature, instead of `kind`
  std::string resource{};          // a bucket, target or standby
};

}  // namespace predastore::cluster
