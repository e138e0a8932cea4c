#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "access/identity/access_store.h"
#include "kms/key_service.h"
#include "meta/meta_service.h"
#include "model/job.h"
#include "standby/mirror/origin.h"

namespace predastore::kms {
class KeyManager;
}

// Copies everything but objects: buckets, their settings, and identities. Every function can be
// repeated. A BucketRecord must have the current epoch. See docs/internals/standby_mirror.md.
namespace predastore::standby {

class ReadGate;

// References and pointers outlive the tasks.
struct MirrorContext {
  Environment env;
  meta::MetaService& meta;
  access::AccessStore& identities;
  kms::KeyService* keys = nullptr;
  kms::KeyManager* master_keys = nullptr;  // null: missing master keys are not created
  std::function<RsConfig()> bucket_rs{};
  JobId job{};  // with `claim`, it fences a former leader
  std::uint64_t claim = 0;
  std::string region{};      // of this cluster; empty: that of the source bucket
  ReadGate* gate = nullptr;  // of the follower; null: no reads are withheld
  // For a promotion. InvalidArgument if the rules cannot be used here.
  Task<Result<void>> (*install_replication)(meta::Client& meta, std::string bucket,
                                            std::string account_id, std::string document,
                                            meta::WriteDeadline deadline) = nullptr;
  // Returns the same error, but changes nothing.
  Task<Result<void>> (*check_replication)(meta::Client& meta, std::string account_id,
                                          std::string document, Instant deadline) = nullptr;

  Instant deadline() const { return env.clock.now() + 30s; }
  std::int64_t now_ms() const { return env.clock.wall_now().time_since_epoch().count(); }
};

// A difference from the source. Only a bucket that is not copied holds the complete time.
struct MirrorNote {
  std::string bucket{};   // empty for an identity or a master key
  std::string subject{};  // empty for a bucket of the source that has no standby bucket here
  std::string detail{};

  bool is_uncopied_bucket() const { return !bucket.empty() && subject.empty(); }
};
BOOST_DESCRIBE_STRUCT(MirrorNote, (), (bucket, subject, detail))
using MirrorNotes = std::vector<MirrorNote>;
inline constexpr const char* kNotFollowedNote =
    "not followed: this cluster has its own. Remove that one to get the source's";

struct MirrorTimes {
  std::int64_t requested_ms = 0;  // of the round's overview
  std::int64_t horizon_ms = 0;    // no rewind needs an earlier time
  Instant requested_at{};         // the same moment as `requested_ms`
  std::int64_t unchanged_ms = 0;  // the installed state was the source's until then; 0: unknown

  // For a state that is newer than the overview.
  void advance_to_now(const MirrorContext& context) {
    requested_ms = context.now_ms();
    requested_at = context.env.clock.now();
  }
};

// Conflict for a cycle, or if the first accounts of the two clusters have different ids.
Task<Result<void>> check_origin(MirrorContext context, const Overview* overview);

// Follows the accounts, identities and master key names of a Predastore source, for one generation
// of the spec. Accounts are always followed, because they own buckets.
class IdentityMirror {
 public:
  IdentityMirror(MirrorContext context, bool follows_identities);

  // Includes check_origin(). Sends no request and writes nothing while neither side changes.
  Task<Result<void>> update(Origin* origin, const Overview* overview, MirrorTimes times);

 private:
  Task<Result<void>> update_cluster(const Overview& overview, MirrorTimes times);
  // Returns whether the records may revoke access.
  Task<Result<bool>> record_history(const NamedValues& records, const std::string& first_account,
                                    MirrorTimes times);

  MirrorContext context_;
  bool follows_identities_;
  OriginIdentities source_;
  std::uint64_t installed_generation_ = 0;  // the local one; 0 while an update is incomplete
  std::map<std::string, std::string> recorded_digests_;  // by history
  std::string cluster_;                                  // as last followed
  Instant retry_at_{};                                   // of master keys that are missing
};

// Names the rules of a local bucket that would expire the source's objects or send them elsewhere,
// and that no client could remove from a standby. In an empty bucket, rules of a kind that the
// source has too do not count, because the source's replace them.
Task<Result<std::string>> describe_blocking_rules(MirrorContext context, BucketRecord bucket,
                                                  Origin* origin, OriginBucket source);
// Returns the standby bucket of this name. Creates it, or takes over an empty one; Conflict if the
// local bucket has data or such rules. For a source without an overview, set only the name.
Task<Result<BucketRecord>> ensure_bucket(MirrorContext context, OriginBucket source,
                                         Origin* origin = nullptr);

// These give a bucket the source's present settings, except for those that wait for the promotion.
// Conflict if the owner changes while the bucket has versions: remove those first.
// The first returns the digest of what it has installed, which can be newer than `source`.
Task<Result<std::string>> mirror_settings(MirrorContext context, BucketRecord bucket,
                                          Origin* origin, OriginBucket source, MirrorTimes times);
Task<Result<copy::SourceBucket>> mirror_foreign_settings(MirrorContext context, BucketRecord bucket,
                                                         copy::Source* source, MirrorTimes times);

// The remaining functions need no source.

// Before a deleted bucket gets settings again. A rewind to the time between then grants nothing.
Task<Result<void>> record_deletion(MirrorContext context, BucketRecord bucket, MirrorTimes times);
// The time at which the bucket got its present owner, or 0 if it never had another one. Versions
// that were removed earlier belong to another account.
Task<Result<std::int64_t>> fetch_owned_since(MirrorContext context, BucketRecord bucket);
// Whether the bucket's owner or grants have changed after `time_ms`.
Task<Result<bool>> has_changed_grants(MirrorContext context, BucketRecord bucket,
                                      std::int64_t time_ms);
// The ids of the accounts whose identities may have gained permissions after `time_ms`.
Task<Result<std::set<std::string>>> fetch_granting_accounts(MirrorContext context,
                                                            std::int64_t time_ms);
// Whether one of these accounts owns the bucket, or may have access through its policy or ACLs.
Task<Result<bool>> may_admit_any(MirrorContext context, BucketRecord bucket,
                                 const std::set<std::string>* accounts);
// Before versions move between live and retained: if the bucket has had several owners, only the
// first account can read it until its settings are installed again.
Task<Result<void>> seal_bucket(MirrorContext context, BucketRecord bucket);
// A `to_ms` of 0 selects the latest state.
Task<Result<void>> rewind_settings(MirrorContext context, BucketRecord bucket, std::int64_t to_ms);
// `from_ms` selects the state that is installed now. Keys that the operator has disabled stay so,
// unless `to_ms` is 0.
Task<Result<void>> rewind_identities(MirrorContext context, std::int64_t from_ms,
                                     std::int64_t to_ms);

// Turns the mirrored identities into local ones, including changes that the operator has made.
Task<Result<void>> promote_identities(MirrorContext context, std::int64_t rewound_to_ms);
// After promote_identities(), and before the bucket opens: installs the deferred settings.
Task<Result<void>> promote_settings(MirrorContext context, BucketRecord bucket,
                                    std::int64_t rewound_to_ms, bool has_skipped = false,
                                    bool has_unknown_tags = false);
// The deferred settings that promote_settings() would not install now.
Task<Result<MirrorNotes>> preview_settings(MirrorContext context, BucketRecord bucket,
                                           std::int64_t rewound_to_ms, bool has_skipped,
                                           bool has_unknown_tags);
// The source's rules, if the promotion has dropped some of them. Otherwise empty.
Task<Result<std::string>> fetch_dropped_rules(MirrorContext context, MirrorNote note);
// The inverse of promote_identities(). Root keys stay local if they are `root_key`, or are newer
// than `started_ms`.
Task<Result<void>> demote_identities(MirrorContext context, std::string root_key,
                                     std::int64_t started_ms);
// For a stop: removes the mirrored identities. Revoked secrets, and accounts that own something,
// become local.
Task<Result<void>> drop_identities(MirrorContext context);

// The notes of the last change of each bucket and of the identities.
inline constexpr std::size_t kListedNotesMax = 1000;
Task<Result<MirrorNotes>> fetch_mirror_notes(meta::MetaService* meta, Instant deadline,
                                             const char* name_prefix = "");
// Of the history, which holds secrets. Erase it when the standby ends.
inline constexpr const char* kMirrorPrefix = "standby/mirror/";
inline constexpr const char* kMirrorNotesPrefix = "standby/notes/";

}  // namespace predastore::standby
