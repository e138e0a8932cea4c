#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "standby/mirror/read_gate.h"
#include "standby/origin/contacts.h"
#include "standby/store.h"

namespace predastore::standby {

// Replaces the spec when the standby ends. It stays, with the progress, until the next one starts.
struct Outcome {
  bool is_promoted = false;
  std::string endpoint{};
  std::int64_t started_ms = 0;
  std::int64_t ended_ms = 0;
  std::int64_t complete_until_ms = 0;
  std::int64_t rewound_to_ms = 0;
  std::uint64_t keep_deleted_ms = 0;
  std::int64_t undelete_after_ms = 0;  // see Snapshot::earliest_promotion_ms()
};
BOOST_DESCRIBE_STRUCT(Outcome, (),
                      (is_promoted, endpoint, started_ms, ended_ms, complete_until_ms,
                       rewound_to_ms, keep_deleted_ms, undelete_after_ms))

inline constexpr meta::Setting<std::string> kOutcomeDocument{"standby/outcome"};

// The stored state of the standby, read document by document. A time of 0 is absent.
struct Snapshot {
  std::int64_t now_ms = 0;
  std::optional<Spec> spec{};
  std::optional<Outcome> outcome{};  // only without a spec
  State state{};
  Store::Buckets buckets{};
  std::map<std::string, meta::RetainedSummary> retained{};
  WithheldReads withheld{};
  bool is_restored = false;  // see meta::kStandbyRestoredMs
  bool is_job_running = true;
  std::optional<Demotion> demotion{};  // of this cluster; it lasts while that is a standby

  // Of what clients can read now, which is earlier after a rewind.
  std::int64_t complete_until_ms() const;
  std::int64_t complete_until_ms(const BucketProgress& bucket) const;
  // Versions that an earlier time needs have expired. Needs a spec.
  std::int64_t horizon_ms() const;
  // Also requires a complete copy, and the history of settings and identities. Needs a spec.
  std::int64_t earliest_rewind_ms() const;
  // Whether a promotion returns, or has returned, each bucket to its own complete time. False with
  // a rewind, a stop or --latest.
  bool promotes_complete_times() const;
  // That time. 0 if the above is false, or the first copy is incomplete.
  std::int64_t promotion_ms(const BucketProgress& bucket) const;
  std::int64_t earliest_promotion_ms() const;
  // The time to which a rewind or a promotion has returned the bucket, or 0.
  std::int64_t shown_ms(const BucketProgress& bucket) const;
  // Without the versions that appeared after that time.
  ProblemList skipped(const BucketProgress& bucket) const;
  // Whether the standby is rewound to a time for which the bucket's tags are not known.
  bool has_unknown_tags(const std::string& bucket) const;
  // Whether the source had deleted the bucket in the state that the pending promotion opens.
  bool stays_deleted(const std::string& bucket) const;
  // Empty unless the standby waits for `standby resume`.
  std::string pause_reason() const;
  Condition condition() const;
};

Task<Result<Snapshot>> fetch_snapshot(meta::MetaService* meta, Clock* clock, Instant deadline);

}  // namespace predastore::standby
