#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "base/reason.h"
#include "meta/standby.h"
#include "meta/state/retained_rows.h"
#include "meta/state/transaction.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kStandbyNameMaxBytes = 1024;
constexpr std::size_t kStandbyDocumentMaxBytes = std::size_t{64} << 10;

Result<std::string> standby_document_key(const std::string& name) {
  if (!name.starts_with(kStandbySettings) || name.size() > kStandbyNameMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "invalid name of a standby document");
  return keys::setting(name);
}

std::vector<std::string> topology_keys_under(
    StateView& view, const std::string& prefix,
    std::size_t count_max = std::numeric_limits<std::size_t>::max()) {
  std::vector<std::string> found;
  Cursor cursor{view, kTopology, keys::after_prefix(prefix)};
  for (cursor.seek(prefix); cursor.valid_within(prefix) && found.size() < count_max; cursor.next())
    found.emplace_back(cursor.key());
  return found;
}

Result<BucketRecord> find_standby_bucket(Transaction& txn, const std::string& name) {
  PREDA_TRY(BucketRecord bucket, find_writable_bucket(txn, name, txn.incarnation));
  if (!bucket.is_standby) return make_error(Reason::import_fenced);
  return bucket;
}

Result<void> check_standby_fences(Transaction& txn, const pb::PutStandbyDocuments& command) {
  if (command.job() != 0) {
    const auto job = txn.state.find_job(JobId{command.job()});
    if (!job || !is_active(job->state) || job->claim != command.claim())
      return make_error(Reason::import_fenced);
  }
  if (!command.bucket().empty()) {
    PREDA_CHECK(find_standby_bucket(txn, command.bucket()));
  }
  for (const pb::Pair& expected : command.expected()) {
    PREDA_TRY(const std::string key, standby_document_key(expected.key()));
    if (txn.state.view().get(kTopology, key).value_or("") != expected.value())
      return make_error(Reason::setting_changed);
  }
  return {};
}

}  // namespace

void make_standby(Transaction& txn, BucketRecord& bucket) {
  bucket.is_standby = true;
  advance_import_epoch(txn, bucket);
  pb::RetainedState retained;
  if (txn.has_reached(feature::kConsistentPromotion)) retained.set_attributes_from_ms(1);
  put_retained_state(txn.state, bucket, std::move(retained));
}

Result<void> check_not_rewound(Transaction& txn, const BucketRecord& bucket) {
  if (!bucket.is_standby || load_retained_state(txn.state, bucket).rewound_to_ms() == 0) return {};
  return make_error(Reason::import_fenced, ": the bucket is rewound");
}

Result<void> check_nothing_retained(Transaction& txn, const BucketRecord& bucket) {
  if (load_retained_state(txn.state, bucket).versions() == 0) return {};
  return make_error(Reason::versions_retained);
}

// The lost entries may have promoted the standby, or restored versions that are now retained again.
void pause_standby_after_recovery(Transaction& txn) {
  if (!txn.has_reached(feature::kStandby)) return;
  StateView& view = txn.state.view();
  if (!topology_keys_under(view, keys::setting(kStandbySettings), 1).empty())
    view.put(kTopology, keys::setting(kStandbyRestoredMs.name), std::to_string(txn.time_ms));
  for (std::string& key : topology_keys_under(view, keys::kRetainedStates)) {
    auto retained = view.get_record<pb::RetainedState>(kTopology, key);
    if (!retained || retained->ended_ms() == 0) continue;
    retained->set_ended_ms(std::max(retained->ended_ms(), txn.time_ms));
    view.put(kTopology, std::move(key), encode_record(*std::move(retained)));
  }
}

Result<void> apply_put_standby_documents(Transaction& txn, pb::PutStandbyDocuments& command) {
  PREDA_CHECK(check_standby_fences(txn, command));
  StateView& view = txn.state.view();
  for (const std::string& name : command.erased_prefixes()) {
    PREDA_TRY(const std::string prefix, standby_document_key(name));
    for (std::string& key : topology_keys_under(view, prefix))
      view.erase(kTopology, std::move(key));
  }
  for (pb::Pair& document : *command.mutable_values()) {
    PREDA_TRY(std::string key, standby_document_key(document.key()));
    if (document.value().size() > kStandbyDocumentMaxBytes)
      return make_error(ErrorCode::InvalidArgument, "a document of the standby exceeds 64 KiB");
    if (document.value().empty())
      view.erase(kTopology, std::move(key));
    else
      view.put(kTopology, std::move(key), std::move(*document.mutable_value()));
  }
  if (command.starts_job()) {
    PREDA_CHECK(ensure_job(txn, JobKind::standby));
  }
  return {};
}

Result<pb::Bucket> apply_begin_standby(Transaction& txn, pb::BeginStandby& command) {
  PREDA_TRY(BucketRecord bucket, find_writable_bucket(txn, command.bucket(), txn.incarnation));
  PREDA_CHECK(check_unused(txn, bucket));
  PREDA_CHECK(check_nothing_retained(txn, bucket));
  erase_import_results(txn, bucket.name);
  make_standby(txn, bucket);
  return to_message(bucket);
}

Result<void> apply_end_standby(Transaction& txn, pb::EndStandby& command) {
  PREDA_TRY(BucketRecord bucket, find_standby_bucket(txn, command.bucket()));
  if (command.keep_ms() < 0)
    return make_error(ErrorCode::InvalidArgument, "the time to keep deleted versions is negative");
  bucket.is_standby = false;
  bucket.import_epoch = {};
  txn.state.put_bucket(bucket);
  pb::RetainedState retained = load_retained_state(txn.state, bucket);
  retained.set_ended_ms(std::max<std::int64_t>(txn.time_ms, 1));
  retained.set_keep_ms(std::min(command.keep_ms(), kLatestMs / 2));
  retained.clear_rewound_to_ms();
  retained.clear_is_rewinding();
  retained.clear_indexed_after_ms();
  put_retained_state(txn.state, bucket, std::move(retained));
  return {};
}

Result<void> apply_set_rewind(Transaction& txn, pb::SetRewind& command) {
  PREDA_TRY(const BucketRecord bucket, find_standby_bucket(txn, command.bucket()));
  pb::RetainedState retained = load_retained_state(txn.state, bucket);
  if (command.to_ms() <= 0 || command.to_ms() < retained.horizon_ms())
    return make_error(ErrorCode::Conflict,
                      "versions of that time have expired; choose a later time");
  if (command.is_finished() && retained.rewound_to_ms() != command.to_ms())
    return make_error(Reason::import_fenced, ": another rewind has started");
  const bool is_latest = command.is_finished() && command.to_ms() == kLatestMs;
  retained.set_rewound_to_ms(is_latest ? 0 : command.to_ms());
  retained.set_is_rewinding(!command.is_finished());
  put_retained_state(txn.state, bucket, std::move(retained));
  return {};
}

}  // namespace predastore::meta
