#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "standby/control/snapshot.h"

// An operator's request changes only the spec; the job does the work. Every request can be
// repeated.
namespace predastore::standby {

namespace request {

struct Pause {};
struct Resume {
  bool compares_listings = false;
  bool is_restricted = false;  // may end only a pause that an operator has requested
};
struct Settings {
  std::optional<std::uint64_t> bytes_per_second{};
  std::optional<std::uint32_t> requests_per_node{};
  std::optional<std::uint64_t> keep_deleted_seconds{};
};
struct Verify {
  VerifyLevel level = VerifyLevel::metadata;
  std::vector<std::string> buckets{};
};
struct Rewind {
  std::int64_t to_ms = 0;
  bool accepts_incomplete = false;
};
struct Promote {
  std::optional<std::int64_t> to_ms{};
  bool accepts_incomplete = false;
  bool keeps_latest = false;              // also what has arrived after the complete time
  std::optional<std::string> demotion{};  // as in Operation
  bool is_diverged = false;               // the source may have gone back in time
};
struct Stop {};

}  // namespace request

using ControlRequest =
    std::variant<request::Pause, request::Resume, request::Settings, request::Verify,
                 request::Rewind, request::Promote, request::Stop>;

// Returns the new spec. Conflict or InvalidArgument, with the remedy.
Result<Spec> decide_request(const Snapshot& snapshot, const ControlRequest& wanted);
// Stores the result of decide_request(), and starts the job if the request needs it.
Task<Result<void>> submit_request(meta::MetaService* meta, Clock* clock, ControlRequest wanted,
                                  Instant deadline);

Result<void> require_no_operation(const Spec& spec);

}  // namespace predastore::standby
