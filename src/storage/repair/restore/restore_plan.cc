#include "repair/restore/restore_plan.h"

#include <utility>

#include "meta/records.pb.h"

namespace predastore::repair {
namespace {

// True after an earlier restore, so that repeating the command copies nothing.
bool has_same_content(const ObjectRecord& left, const ObjectRecord& right) {
  return !left.is_delete_marker && left.etag == right.etag && left.size_bytes == right.size_bytes &&
         left.checksum == right.checksum && left.headers == right.headers &&
         left.user_metadata == right.user_metadata &&
         left.encryption.mode == right.encryption.mode &&
         left.encryption.kms_key_id == right.encryption.kms_key_id;
}

void finish_key(const KeyPlanner& planner, RestorePage& page) {
  if (auto change = planner.plan()) page.changes.push_back(*std::move(change));
  ++page.key_count;
  page.last_key = planner.key();
}

}  // namespace

std::string RestoreSpec::encode() const {
  meta::pb::BucketRestore message;
  message.set_bucket(bucket);
  message.set_incarnation(incarnation.value());
  message.set_prefix(prefix);
  message.set_at_ms(at_ms);
  return message.SerializeAsString();
}

std::optional<RestoreSpec> RestoreSpec::decode(const std::string& argument) {
  meta::pb::BucketRestore message;
  if (!message.ParseFromString(argument) || message.bucket().empty()) return std::nullopt;
  return RestoreSpec{message.bucket(), Incarnation{message.incarnation()}, message.prefix(),
                     message.at_ms()};
}

void KeyPlanner::add(const ObjectRecord& version) {
  if (is_decided()) return;
  if (!current_) current_ = version;
  if (version.last_modified_ms <= at_ms_)
    wanted_ = version;
  else if (version.is_delete_marker && marker_ids_.size() < kRestoreMarkersMax)
    marker_ids_.push_back(version.version_id);
  else
    needs_copy_ = true;
}

std::optional<KeyRestore> KeyPlanner::plan() const {
  if (!current_) return std::nullopt;
  if (!wanted_ || wanted_->is_delete_marker) {
    if (current_->is_delete_marker) return std::nullopt;
    return KeyRestore{key_, RestoreAction::add_marker, *current_};
  }
  if (has_same_content(*current_, *wanted_)) return std::nullopt;
  if (needs_copy_) return KeyRestore{key_, RestoreAction::copy, *current_, *wanted_};
  return KeyRestore{key_, RestoreAction::remove_markers, *current_, *wanted_, marker_ids_};
}

Task<Result<RestorePage>> plan_restore(meta::ObjectService* meta, RestoreSpec spec,
                                       std::string after_key, std::uint32_t page_size,
                                       Instant deadline) {
  meta::VersionQuery query;
  query.bucket = spec.bucket;
  query.prefix = spec.prefix;
  query.key_marker = after_key;
  query.max_entries = page_size;
  RestorePage page;
  page.last_key = std::move(after_key);
  std::optional<KeyPlanner> planner;
  // A key that is undecided at the end of a listing is read again by the next page.
  do {
    PREDA_CO_TRY(const meta::VersionPage listed, co_await meta->list_versions(query, deadline));
    for (const meta::ListedVersion& version : listed.versions) {
      if (planner && planner->key() != version.key) finish_key(*planner, page);
      if (!planner || planner->key() != version.key) planner.emplace(version.key, spec.at_ms);
      planner->add(version.record);
    }
    page.is_truncated = listed.is_truncated;
    if (planner && (planner->is_decided() || !listed.is_truncated)) finish_key(*planner, page);
    query.key_marker = listed.next_key_marker;
    query.version_id_marker = listed.next_version_id_marker;
  } while (page.is_truncated && page.key_count == 0);
  co_return page;
}

}  // namespace predastore::repair
