#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "meta/client/client.h"
#include "meta/setting.h"
#include "model/job.h"
#include "model/layout.h"

// A standby bucket has `is_standby` and an import epoch (meta/imports.h). Apply accepts changes to
// its objects and settings only with that epoch, and retains every version that they remove or
// replace (docs/internals/retained_versions.md). CreateBucket accepts `is_standby` too.
namespace predastore::meta {

// The standby's documents are settings with this prefix. Apply checks for those below.
inline constexpr std::string_view kStandbySettings = "standby/";
// The time of a metadata restore or recovery that found such a document. The standby is paused
// until its operator resumes it, which deletes this setting.
inline constexpr Setting<std::int64_t> kStandbyRestoredMs{"standby/restored"};
// While it exists, only standby buckets and later ones change. See standby/origin/demotion.h.
inline constexpr std::string_view kDemotionName = "standby/demotion";
// Exists while a demoted cluster is a standby, whose identities follow its source.
inline constexpr std::string_view kRejoinName = "standby/rejoin";
// While it exists, versions from before the rejoin are retained as diverged.
inline constexpr Setting<int> kMayDiverge{"standby/may_diverge"};
// The same for versions that appeared before this time, because the source has gone back in time.
inline constexpr Setting<std::int64_t> kDivergedBeforeMs{"standby/diverged_before"};

// An atomic change of documents. Names are complete, as from Setting::key(). A value has at most
// 64 KiB, and an empty one stands for no document.
struct StandbyDocuments {
  using Values = std::vector<std::pair<std::string, std::string>>;

  // Not 0: Reason::import_fenced unless this job is active and has this claim.
  JobId job{};
  std::uint64_t claim = 0;
  // Not empty: Reason::import_fenced unless this bucket has the epoch of the WriteDeadline.
  std::string bucket{};
  Values expected{};                           // Reason::setting_changed if one differs
  std::vector<std::string> erased_prefixes{};  // erased before `values` are stored
  Values values{};
  bool starts_job = false;  // starts the job of kind `standby`, or gives it a new worker
};

// The retained versions of a bucket that is a standby, or still has some.
struct RetainedSummary {
  std::string bucket{};
  std::uint64_t versions = 0;  // with delete markers
  std::uint64_t bytes = 0;
  std::int64_t horizon_ms = 0;     // versions that an earlier time needs have expired
  std::int64_t rewound_to_ms = 0;  // not 0: the bucket accepts no changes from its source
  bool is_rewinding = false;
  std::int64_t expires_ms = 0;          // of all versions, once the standby has ended; else 0
  bool had_other_owner = false;         // some versions may belong to another account
  std::int64_t indexed_after_ms = 0;    // the index of changes has all later ones; 0: no index
  std::int64_t attributes_from_ms = 0;  // tags and locks can be rewound to this time; 0: to none
  std::uint64_t diverged = 0;
};

Task<Result<void>> put_standby_documents(Client* meta, StandbyDocuments documents,
                                         WriteDeadline deadline);
// Makes an existing bucket a standby, and returns it with its epoch. Conflict if it has versions,
// retained versions, uploads, lifecycle rules or an import.
Task<Result<BucketRecord>> begin_standby(Client* meta, BucketRecord bucket, Instant deadline);
// Opens the bucket to clients. Its retained versions expire after `keep_ms`. `bucket` has the
// current epoch.
Task<Result<void>> end_standby(Client* meta, BucketRecord bucket, std::int64_t keep_ms,
                               Instant deadline);
// Of one bucket, or of all if `bucket` is empty.
Task<Result<std::vector<RetainedSummary>>> fetch_retained_summaries(Client* meta,
                                                                    std::string bucket,
                                                                    Instant deadline);

}  // namespace predastore::meta
