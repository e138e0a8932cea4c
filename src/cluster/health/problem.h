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
  metadata_backup,
  metadata_journal,
  clock_wrong,
  data_unavailable,
  data_damaged,
  repair_pending,
  no_redundancy,
  redundancy_unverified,
  lifecycle,
  keyring_export,
  keyring_on_drive,
  key_missing,
  key_provider,
  bucket_import,
  conversion_pending,
  zone_layout,
  zone_placement,
  ineffective_policy,
};

// What a reason or warning of the verdict is about.
struct ProblemCause {
  ProblemKind kind = ProblemKind::other;
  std::string node{};   // a name
  std::string drive{};  // a place
};

}  // namespace predastore::cluster
