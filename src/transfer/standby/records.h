#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "copy/records.h"

// The stored state of the standby, as JSON. A time of 0 is absent. See
// docs/internals/formats/standby.md.
namespace predastore::standby {

using copy::Difference;

enum class VerifyLevel : std::uint8_t { listing, metadata, bytes };
constexpr std::array<std::string_view, 3> json_names(VerifyLevel /*tag*/) {
  return {"listing", "metadata", "bytes"};
}

struct VerifyRequest {
  std::uint64_t id = 0;  // pending for a bucket until a Verification with this id has ended
  VerifyLevel level = VerifyLevel::metadata;
  std::vector<std::string> buckets{};  // empty: all that were followed before the request
  friend bool operator==(const VerifyRequest&, const VerifyRequest&) = default;
};
BOOST_DESCRIBE_STRUCT(VerifyRequest, (), (id, level, buckets))

enum class OperationKind : std::uint8_t { rewind, resume, promote, stop };
constexpr std::array<std::string_view, 4> json_names(OperationKind /*tag*/) {
  return {"rewind", "resume", "promote", "stop"};
}

struct Operation {
  OperationKind kind = OperationKind::rewind;
  std::int64_t to_ms = 0;                 // 0 once a promotion has rewound
  std::string error{};                    // of the last attempt
  bool undeletes = true;                  // a promotion returns each bucket to its complete time
  std::optional<std::string> demotion{};  // of the source, if the promotion loses no version
  friend bool operator==(const Operation&, const Operation&) = default;
};
BOOST_DESCRIBE_STRUCT(Operation, (), (kind, to_ms, error, undeletes, demotion))

// What the operator requested. It holds the credentials, and is deleted when the standby ends.
struct Spec {
  copy::SourceSpec source{};
  std::vector<std::string> buckets{};  // empty: all, including future ones
  bool follows_identities = false;
  std::int64_t started_ms = 0;
  std::uint64_t keep_deleted_ms = 0;
  std::uint64_t bytes_per_second = 0;  // 0: no limit
  std::uint32_t requests_per_node = 16;
  std::string pause_reason{};  // empty unless the standby is paused
  // A new generation compares all listings and settings.
  std::uint64_t generation = 1;
  std::uint64_t accepting_generation = 1;  // the last one that accepts the source as it is
  bool needs_generation = false;           // to end this pause
  std::int64_t rewound_to_ms = 0;
  std::int64_t horizon_ms = 0;  // earlier history may have expired under a shorter keep_deleted_ms
  VerifyRequest verify{};
  std::optional<Operation> operation{};   // pending
  std::uint64_t rollback_generation = 0;  // the last one that found the source in an earlier state

  bool is_paused_by_rollback() const { return rollback_generation == generation; }
  friend bool operator==(const Spec&, const Spec&) = default;
};
BOOST_DESCRIBE_STRUCT(Spec, (),
                      (source, buckets, follows_identities, started_ms, keep_deleted_ms,
                       bytes_per_second, requests_per_node, pause_reason, generation,
                       accepting_generation, needs_generation, rewound_to_ms, horizon_ms, verify,
                       operation, rollback_generation))

// A period in which the complete time was late. Versions that lived only within it may be missing.
struct Delay {
  std::int64_t from_ms = 0;  // the last complete time before it
  std::int64_t until_ms = 0;
  std::int64_t lag_ms = 0;  // the highest
};
BOOST_DESCRIBE_STRUCT(Delay, (), (from_ms, until_ms, lag_ms))
inline constexpr std::int64_t kDelayMinMs = 10'000;
inline constexpr std::size_t kDelaysMax = 128;  // the state is stored up to five times a second

// The error of a standby that waits for its source, and of `standby start`.
inline constexpr const char* kSourceLevelError =
    "the source is below feature level 23, which a standby requires. Upgrade the source. If it "
    "runs 0.7.0 already, run `predastore cluster set --upgrade now` there";

// The progress of the whole standby.
struct State {
  std::uint64_t generation = 0;  // of the spec, when the next three were accepted
  bool has_feed = false;
  std::string source_cluster{};
  std::string source_recovery{};  // compared only without a position
  std::string source_position{};  // of the last overview; stored before the standby acts on that

  // Covers all buckets, their list, their settings and the identities.
  std::int64_t complete_until_ms = 0;
  std::int64_t first_complete_ms = 0;
  std::string scope{};             // a digest of the spec's selection that these times cover
  std::int64_t idle_until_ms = 0;  // the time of all buckets with BucketProgress::is_idle
  std::vector<Delay> delays{};     // oldest first

  std::int64_t updated_ms = 0;
  std::uint64_t bytes_per_second = 0;  // read from the source in the last seconds
  std::string error{};                 // also of a bucket that cannot be created; it is retried

  bool awaits_source_upgrade() const { return error == kSourceLevelError; }
};
BOOST_DESCRIBE_STRUCT(State, (),
                      (generation, has_feed, source_cluster, source_recovery, complete_until_ms,
                       first_complete_ms, scope, idle_until_ms, delays, updated_ms,
                       bytes_per_second, error, source_position))

// A comparison of both listings that is due or running.
struct PassProgress {
  std::string cursor{};  // it is complete through this key, in hexadecimal
  std::int64_t started_ms = 0;
  bool checks_versions = false;  // also their tags and locks
  std::uint64_t versions = 0;    // listed so far
  std::uint64_t changes = 0;
  std::optional<std::uint64_t> source_versions{};  // absent until they are counted
  std::uint64_t unlisted_failed = 0;               // these two become ProblemList::unlisted
  std::uint64_t unlisted_skipped = 0;
  friend bool operator==(const PassProgress&, const PassProgress&) = default;
};
BOOST_DESCRIBE_STRUCT(PassProgress, (),
                      (cursor, started_ms, checks_versions, versions, changes, source_versions,
                       unlisted_failed, unlisted_skipped))

// Versions that are not here, with the reason.
struct ProblemList {
  std::vector<Difference> listed{};
  std::uint64_t unlisted = 0;  // did not fit; an upper bound until the next pass
  std::optional<std::int64_t> unlisted_since_ms{};  // the earliest Difference::since_ms of those

  std::uint64_t count() const { return listed.size() + unlisted; }
  friend bool operator==(const ProblemList&, const ProblemList&) = default;
};
BOOST_DESCRIBE_STRUCT(ProblemList, (), (listed, unlisted, unlisted_since_ms))

// The source changed these keys again before their state of the complete time was copied.
struct InexactKeys {
  std::vector<std::string> listed{};
  bool has_more = false;

  bool empty() const { return count() == 0; }
  std::uint64_t count() const { return listed.size() + (has_more ? 1 : 0); }
  friend bool operator==(const InexactKeys&, const InexactKeys&) = default;
};
BOOST_DESCRIBE_STRUCT(InexactKeys, (), (listed, has_more))

struct BucketProgress {
  std::uint64_t verify_id = 0;  // of the last request before the bucket was added
  std::uint64_t generation = 0;
  std::string source_cluster{};
  std::string source_incarnation{};
  bool is_deleted = false;  // at the source, and all its versions here are retained

  std::int64_t complete_until_ms = 0;  // use complete_until()
  std::int64_t first_complete_ms = 0;
  bool is_idle = false;
  // An object may have moved to another bucket until this time.
  std::int64_t settled_ms = 0;
  InexactKeys inexact{};

  // All rows of the source's feed before this position are applied, or are in `failed`.
  std::uint64_t era = 0;
  std::uint64_t sequence = 0;
  std::int64_t round_ms = 0;  // the time of the round or pass that ended there
  std::optional<PassProgress> pass{};
  std::int64_t checked_ms = 0;  // the end of the last pass that compared tags and locks

  ProblemList failed{};  // they are retried, and hold the time
  ProblemList skipped{};
  bool has_ever_skipped = false;  // a rewind or a promotion can bring the placeholders back
  std::uint64_t versions_copied = 0;
  std::uint64_t bytes_copied = 0;
  std::string error{};  // why the bucket cannot continue; it is retried
  friend bool operator==(const BucketProgress&, const BucketProgress&) = default;
};
BOOST_DESCRIBE_STRUCT(BucketProgress, (),
                      (verify_id, generation, source_cluster, source_incarnation, is_deleted,
                       complete_until_ms, first_complete_ms, is_idle, settled_ms, era, sequence,
                       round_ms, pass, checked_ms, failed, skipped, versions_copied, bytes_copied,
                       error, has_ever_skipped, inexact))

// The last comparison of a bucket for `standby verify`.
struct Verification {
  std::uint64_t id = 0;
  bool has_ended = false;
  std::uint64_t versions = 0;
  std::uint64_t differences = 0;
  std::uint32_t pages = 0;  // of copy::DifferencePage, numbered from 0
  std::string error{};
  std::uint64_t generation = 0;  // of the spec; a later one repairs the damage that was found
};
BOOST_DESCRIBE_STRUCT(Verification, (),
                      (id, has_ended, versions, differences, pages, error, generation))

// The time up to which a bucket is complete. `state` must have been read before `progress`.
std::int64_t complete_until(const State& state, const BucketProgress& progress);
// The same for the whole standby. 0 until the first copy of what `spec` selects is complete.
std::int64_t complete_until(const Spec& spec, const State& state);
std::string scope_of(const Spec& spec);

// Before the complete time advances. Records the delay that has lasted until `now_ms`, if any.
// Drops those that ended before `horizon_ms`.
void note_delay(State& state, std::int64_t now_ms, std::int64_t horizon_ms);
// The time up to which a rewind to `to_ms` is complete, apart from a lag below kDelayMinMs.
std::int64_t complete_after_rewind(const State& state, std::int64_t to_ms);

bool is_selected(const VerifyRequest& request, const std::string& bucket,
                 const BucketProgress& progress);

}  // namespace predastore::standby
