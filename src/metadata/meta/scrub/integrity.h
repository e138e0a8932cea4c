#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/json/codec.h"

// What a node knows about the condition of its metadata files. Stored and transmitted as JSON.
namespace predastore::meta {

inline constexpr int kFaultWarningDays = 30;

struct MetadataDamage {
  std::string directory{};  // of the metadata, which identifies the disk
  std::string file{};       // a path; empty if unknown
  std::string detail{};     // the complete description, including the file
  std::int64_t found_ms = 0;
  bool is_read_error = false;  // unlike a wrong checksum, this can be temporary
  // No other replica or copy exists, so the state still serves the records that it can read.
  bool is_tolerated = false;
  // The state was deleted to make space for a snapshot, which is no fault of the disk.
  std::optional<bool> is_discarded{};
};
BOOST_DESCRIBE_STRUCT(MetadataDamage, (),
                      (directory, file, detail, found_ms, is_read_error, is_tolerated,
                       is_discarded))

struct MetadataIntegrity {
  std::optional<MetadataDamage> damage{};  // of the current state
  // The last damage to the state, log or vote within kFaultWarningDays. It outlasts the repair.
  std::optional<MetadataDamage> fault{};
  // From the leader: the voters store different data, and no majority agrees.
  std::optional<std::string> difference{};

  bool is_scrubbing = false;
  bool has_priority = false;  // `scrub start --wait` waits for this
  bool has_failed = false;    // the last pass could not verify every file
  bool is_overdue = false;
  std::optional<std::uint64_t> age_seconds{};  // since the end of the last pass
  std::uint64_t last_findings = 0;
  std::optional<std::string> problem{};  // why the pass has failed, or the comparison waits
};
BOOST_DESCRIBE_STRUCT(MetadataIntegrity, (),
                      (damage, fault, difference, is_scrubbing, has_priority, has_failed,
                       is_overdue, age_seconds, last_findings, problem))

}  // namespace predastore::meta
