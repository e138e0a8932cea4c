#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct ScrubProgress {
  std::uint64_t percent = 0;
  std::uint64_t done_bytes = 0;
  std::uint64_t total_bytes = 0;  // The live data at the start of the pass.
  std::uint64_t findings = 0;     // Damaged shards, file frames and journal files.
};
BOOST_DESCRIBE_STRUCT(ScrubProgress, (), (percent, done_bytes, total_bytes, findings))

struct CompletedScrub {
  std::uint64_t age_seconds = 0;  // Since its end.
  std::uint64_t findings = 0;
};
BOOST_DESCRIBE_STRUCT(CompletedScrub, (), (age_seconds, findings))

struct Scrub {
  std::string state{};   // One of: idle, periodic, priority, failed.
  bool suspect = false;  // Damage was found, and the rest of the drive is not verified yet.
  bool overdue = false;
  std::uint32_t recent_faults = 0;          // Incidents of new damage or I/O errors within 30 days.
  std::optional<ScrubProgress> progress{};  // Of the running pass.
  std::optional<CompletedScrub> last_pass{};
  std::optional<std::string> problem{};  // Why the pass waits or has failed.
};
BOOST_DESCRIBE_STRUCT(Scrub, (),
                      (state, suspect, overdue, recent_faults, progress, last_pass, problem))

struct DriveScrub {
  std::string node{};
  std::string place{};           // The path in the configuration.
  std::optional<Scrub> scrub{};  // Absent if the drive is offline.
};
BOOST_DESCRIBE_STRUCT(DriveScrub, (), (node, place, scrub))

struct ScrubList {
  std::vector<DriveScrub> drives{};
  std::vector<std::string> unreachable_nodes{};  // Their drives are not listed.
  std::vector<DriveScrub> metadata{};            // The metadata replicas, without progress.
};
BOOST_DESCRIBE_STRUCT(ScrubList, (), (drives, unreachable_nodes, metadata))

inline constexpr Endpoint<Empty, ScrubList> kGetScrub{"GET", "/v1/scrub"};

}  // namespace predastore::admin::api
