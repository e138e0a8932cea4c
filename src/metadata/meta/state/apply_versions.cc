#include <utility>

#include "base/reason.h"
#include "meta/state/locks.h"
#include "meta/state/versions.h"

namespace predastore::meta {
namespace {

// Other writes wait for a command, so one command releases a bounded number of parts.
constexpr std::size_t kReleasedPartsMax = 20'000;

// Deleting a version that does not exist succeeds.
Result<void> delete_entry(Versions& versions, const pb::VersionToDelete& entry,
                          pb::DeleteResult& result) {
  const Precondition precondition = from_message(entry.precondition());
  if (entry.version_id().empty()) {
    PREDA_TRY(std::string marker_id, versions.delete_key(entry.key(), precondition));
    result.set_is_delete_marker(!marker_id.empty());
    result.set_version_id(std::move(marker_id));
    return {};
  }
  PREDA_TRY(auto version, versions.find(entry.key(), entry.version_id()));
  result.set_version_id(entry.version_id());
  if (!version) return {};
  if (precondition.if_match) {
    PREDA_CHECK(check_precondition(version->record, precondition));
  }
  result.set_is_delete_marker(version->record.is_delete_marker);
  version->record.removed_ms = entry.removed_ms();
  return versions.remove(entry.key(), *version, entry.bypasses_governance());
}

}  // namespace

Result<pb::Bucket> apply_set_versioning(Transaction& txn, pb::SetVersioning& command) {
  PREDA_TRY(BucketRecord bucket, find_writable_bucket(txn, command.bucket(), txn.incarnation));
  const auto wanted = static_cast<Versioning>(command.versioning());
  if (wanted != Versioning::enabled && wanted != Versioning::suspended)
    return make_error(ErrorCode::InvalidArgument, "versioning can only be enabled or suspended");
  if (wanted == Versioning::suspended && (bucket.has_object_lock || bucket.has_replication))
    return make_error(Reason::bucket_state);
  if (!bucket.was_versioned()) {
    bucket.history = Incarnation{command.history()};
    if (bucket.history.value() == 0 || bucket.history == bucket.incarnation)
      return make_error(ErrorCode::InvalidArgument, "invalid key range for the bucket's versions");
    begin_history_use(txn, bucket.incarnation);
  }
  bucket.versioning = wanted;
  txn.state.put_bucket(bucket);
  return to_message(bucket);
}

Result<pb::DeleteResults> apply_delete_versions(Transaction& txn, pb::DeleteVersions& command) {
  PREDA_TRY(const BucketRecord bucket,
            find_writable_bucket(txn, command.bucket(), txn.incarnation));
  PREDA_CHECK(check_not_rewound(txn, bucket));
  if (command.entries_size() > static_cast<int>(kDeleteEntriesMax))
    return make_error(ErrorCode::InvalidArgument, "too many versions in one delete request");
  Versions versions{txn, bucket};
  pb::DeleteResults results;
  for (const pb::VersionToDelete& entry : command.entries()) {
    if (versions.released_part_count() >= kReleasedPartsMax) break;
    pb::DeleteResult& result = *results.add_results();
    if (const auto deleted = delete_entry(versions, entry, result); !deleted)
      set_error(result, deleted.error());
  }
  return results;
}

Result<pb::Bucket> apply_set_bucket_lock(Transaction& txn, pb::SetBucketLock& command) {
  PREDA_TRY(BucketRecord bucket, find_writable_bucket(txn, command.bucket(), txn.incarnation));
  if (bucket.versioning != Versioning::enabled) return make_error(Reason::bucket_state);
  PREDA_TRY(bucket.default_retention, from_message(command.default_retention()));
  PREDA_CHECK(check_default_retention(bucket.default_retention));
  bucket.has_object_lock = true;
  txn.state.put_bucket(bucket);
  return to_message(bucket);
}

Result<void> apply_set_object_lock(Transaction& txn, pb::SetObjectLock& command) {
  PREDA_TRY(const BucketRecord bucket,
            find_writable_bucket(txn, command.bucket(), txn.incarnation));
  if (!bucket.has_object_lock) return make_error(Reason::no_object_lock);
  PREDA_TRY(const ObjectLock wanted, from_message(command.lock()));
  Versions versions{txn, bucket};
  PREDA_TRY(StoredVersion version, versions.find_object(command.key(), command.version_id()));
  ObjectLock& lock = version.record.lock;
  if (command.sets_retention()) {
    PREDA_TRY(lock.retention, change_retention(lock.retention, wanted.retention, txn.safe_time_ms(),
                                               command.bypasses_governance()));
  }
  if (command.sets_legal_hold()) lock.legal_hold = wanted.legal_hold;
  versions.update(command.key(), version,
                  command.sets_retention() ? ChangeKind::retention : ChangeKind::legal_hold);
  return {};
}

}  // namespace predastore::meta
