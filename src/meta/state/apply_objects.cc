#include <algorithm>

#include "digest/hash.h"
#include "meta/precondition.h"
#include "meta/state/transaction.h"
#include "model/limits.h"

namespace predastore::meta {
namespace {

// What a client's token stands for.
std::string hash_of(const pb::RenameObject& command) {
  pb::RenameObject named;
  named.set_source(command.source());
  named.set_key(command.key());
  return digest::sha256(named.SerializeAsString());
}

bool matches_any(const std::string& etag,
                 const google::protobuf::RepeatedPtrField<std::string>& tags) {
  return std::ranges::any_of(tags,
                             [&](const std::string& tag) { return tag == "*" || tag == etag; });
}

// With the precedence of reads (docs/reference/s3.md): entity tags before dates. What is not there
// matches no tag, and has no date that a condition could be about.
Result<void> check_rename_condition(const std::optional<ObjectRecord>& current,
                                    const pb::RenameCondition& condition) {
  if (!current) {
    if (condition.if_match_size() > 0) return make_error(ErrorCode::NotFound, kNoKey);
    return {};
  }
  const std::int64_t modified_s = current->last_modified_ms / 1000;
  if (condition.if_match_size() > 0) {
    if (!matches_any(current->etag, condition.if_match()))
      return make_error(ErrorCode::Conflict, "If-Match");
  } else if (condition.has_unmodified_since() && modified_s > condition.unmodified_since_s()) {
    return make_error(ErrorCode::Conflict, "If-Unmodified-Since");
  }
  if (condition.if_none_match_size() > 0) {
    if (matches_any(current->etag, condition.if_none_match()))
      return make_error(ErrorCode::Conflict, "If-None-Match");
  } else if (condition.has_modified_since() && modified_s <= condition.modified_since_s()) {
    return make_error(ErrorCode::Conflict, "If-Modified-Since");
  }
  return {};
}

// Feature levels 3 to 5: an overwrite gets the next second, up to 5 s ahead of the clock and then
// in steps of a millisecond. Log entries of these levels must replay with exactly this result.
std::int64_t time_after(std::int64_t before_ms, std::int64_t now_ms) {
  constexpr std::int64_t kAheadMax = 5'000;
  constexpr std::int64_t kWrongClock = 60'000;
  const std::int64_t next_second = (before_ms / 1000 + 1) * 1000;
  const std::int64_t ahead = next_second - now_ms;
  if (ahead <= 0) return now_ms;
  return ahead > kAheadMax && ahead < kWrongClock ? before_ms + 1 : next_second;
}

// Whether the bytes may lie inline was decided by the writer, at the limit it was told; here is
// only what can never be.
Result<void> check_inline(Transaction& txn, const ObjectRecord& record, const std::string& bytes) {
  if (record.parts.size() != 1 || !record.parts.front().is_inline() ||
      bytes.size() != record.size_bytes || bytes.size() > kInlineMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "the inline bytes are not those of the object");
  if (txn.state.find_inline(record.parts.front().object_id))
    return make_error(ErrorCode::InvalidArgument, "an ObjectID that was used before");
  return {};
}

// An empty value removes the header.
void set_header(Transaction& txn, const std::string& key, const ObjectRecord& current,
                const char* name, const std::string& value) {
  ObjectRecord record = current;
  record.headers.erase(name);
  if (!value.empty()) record.headers[name] = value;
  txn.state.erase_object(key, current);
  txn.state.put_object(key, record);
}

}  // namespace

// A failover between leaders whose clocks differ slightly must not turn the time of a key back. A
// time further ahead came from a wrong clock, and the new object does not inherit it.
std::int64_t overwrite_time_ms(const Transaction& txn, std::int64_t replaced_ms) {
  constexpr std::int64_t kClockSkewMaxMs = 2'000;
  if (txn.has_reached(feature::kExactOverwriteTime)) {
    if (replaced_ms - txn.time_ms > kClockSkewMaxMs) return txn.time_ms;
  } else if (txn.has_reached(feature::kLaterOverwriteTime)) {
    return time_after(replaced_ms, txn.time_ms);
  }
  return std::max(txn.time_ms, replaced_ms);
}

Result<pb::Object> apply_put_object(Transaction& txn, pb::PutObject& command) {
  PREDA_TRY(ObjectRecord record, from_message(command.object()));
  PREDA_TRY(const BucketRecord bucket,
            find_bucket(txn.state, command.bucket(), record.incarnation));
  PREDA_CHECK(check_write_epoch(txn, command.write_epoch()));
  std::uint64_t size_bytes = 0;
  for (const ObjectPart& part : record.parts) size_bytes += part.size_bytes;
  if (size_bytes != record.size_bytes)
    return make_error(ErrorCode::InvalidArgument, "the parts do not add up to the object");
  if (bucket.quota_bytes > 0) {
    const auto replaced = txn.state.find_object(record.incarnation, command.key());
    PREDA_CHECK(check_quota(txn, bucket, size_bytes, replaced ? replaced->size_bytes : 0));
  }
  const bool is_inline = record.parts.size() == 1 && record.parts.front().is_inline();
  if (is_inline || !command.inline_bytes().empty()) {
    PREDA_CHECK(check_inline(txn, record, command.inline_bytes()));
    if (command.layouts_size() > 0)
      return make_error(ErrorCode::InvalidArgument, "layouts of no part");
    const ObjectId object_id = record.parts.front().object_id;
    PREDA_TRY(pb::Object stored, store_object(txn, command.key(), std::move(record),
                                              from_message(command.precondition())));
    txn.state.put_inline(object_id, std::move(*command.mutable_inline_bytes()));
    return stored;
  }
  PREDA_TRY(const auto layouts,
            new_layouts(txn, record.parts, command.layouts(), command.write_epoch()));
  PREDA_TRY(pb::Object stored, store_object(txn, command.key(), std::move(record),
                                            from_message(command.precondition())));
  put_new_layouts(txn, layouts);
  return stored;
}

Result<pb::Object> store_object(Transaction& txn, const std::string& key, ObjectRecord record,
                                const Precondition& precondition) {
  if (key.empty()) return make_error(ErrorCode::InvalidArgument, "an empty key");
  const auto current = txn.state.find_object(record.incarnation, key);
  PREDA_CHECK(check_precondition(current, precondition));
  record.last_modified_ms = txn.time_ms;
  if (current) {
    record.last_modified_ms = overwrite_time_ms(txn, current->last_modified_ms);
    txn.state.erase_object(key, *current);
    release(txn, current->parts);
  } else {
    txn.system.set_object_count(txn.system.object_count() + 1);
  }
  txn.state.put_object(key, record);
  count_object(txn, key, current ? &*current : nullptr, &record);
  return to_message(record);
}

Result<void> apply_delete_objects(Transaction& txn, pb::DeleteObjects& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(txn.state, command.bucket(), txn.incarnation));
  const Precondition precondition = from_message(command.precondition());
  for (const std::string& key : command.keys()) {
    const auto current = txn.state.find_object(bucket.incarnation, key);
    PREDA_CHECK(check_precondition(current, precondition));
    if (!current) continue;
    txn.state.erase_object(key, *current);
    release(txn, current->parts);
    count_object(txn, key, &*current, nullptr);
    txn.system.set_object_count(txn.system.object_count() - 1);
  }
  return {};
}

// The record moves with all that it owns: nothing is released but what had the name before. The
// layouts stay as they are, for chunks are placed by a hash that is stored with them.
Result<void> apply_rename_object(Transaction& txn, pb::RenameObject& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(txn.state, command.bucket(), txn.incarnation));
  if (command.key().empty() || command.source().empty())
    return make_error(ErrorCode::InvalidArgument, "an empty key");
  const std::string token_key =
      keys::completed(bucket.incarnation, "rename " + command.client_token());
  const std::string hash = hash_of(command);
  if (!command.client_token().empty()) {
    const auto done = txn.state.view().get_record<pb::CompletedUpload>(kCompleted, token_key);
    if (done && done->request_hash() == hash) return {};
    if (done) return make_error(ErrorCode::InvalidArgument, kClientToken);
  }
  const auto source = txn.state.find_object(bucket.incarnation, command.source());
  if (!source) return make_error(ErrorCode::NotFound, kNoKey);
  PREDA_CHECK(check_rename_condition(source, command.source_condition()));
  const auto target = txn.state.find_object(bucket.incarnation, command.key());
  PREDA_CHECK(check_rename_condition(target, command.condition()));
  if (command.key() != command.source()) {
    txn.state.erase_object(command.source(), *source);
    ObjectRecord moved = *source;
    if (target) {
      if (txn.has_reached(feature::kLaterOverwriteTime) &&
          moved.last_modified_ms / 1000 <= target->last_modified_ms / 1000)
        moved.last_modified_ms = overwrite_time_ms(txn, target->last_modified_ms);
      txn.state.erase_object(command.key(), *target);
      release(txn, target->parts);
      txn.system.set_object_count(txn.system.object_count() - 1);
    }
    txn.state.put_object(command.key(), moved);
    count_object(txn, command.source(), &*source, nullptr);
    count_object(txn, command.key(), target ? &*target : nullptr, &moved);
  }
  if (!command.client_token().empty()) {
    pb::CompletedUpload done;
    done.set_request_hash(hash);
    keep_completed(txn, token_key, std::move(done));
  }
  return {};
}

// In which epoch they were still read is kept with the ids.
Result<void> apply_hold_garbage(Transaction& txn, pb::HoldGarbage& command) {
  for (const std::string& bytes : command.object_ids()) {
    PREDA_TRY(const ObjectId object_id, object_id_from(bytes));
    if (txn.state.is_released(object_id))
      txn.state.view().put(kGarbage, keys::released(object_id),
                           keys::be64(txn.system.write_epoch()));
  }
  return {};
}

// The record changes and nothing else of the object: its ids stay owned, its time and tag are those
// of its bytes.
Result<void> apply_set_tagging(Transaction& txn, pb::SetTagging& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(txn.state, command.bucket(), txn.incarnation));
  const auto current = txn.state.find_object(bucket.incarnation, command.key());
  if (!current) return make_error(ErrorCode::NotFound, kNoKey);
  set_header(txn, command.key(), *current, kTaggingHeader, command.tagging());
  return {};
}

Result<void> apply_set_object_acl(Transaction& txn, pb::SetObjectAcl& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(txn.state, command.bucket(), txn.incarnation));
  const auto current = txn.state.find_object(bucket.incarnation, command.key());
  if (!current) return make_error(ErrorCode::NotFound, kNoKey);
  if (current->etag != command.expected_etag() ||
      current->last_modified_ms != command.expected_modified_ms())
    return make_error(ErrorCode::Conflict, "the object was replaced");
  set_header(txn, command.key(), *current, kAclHeader, command.acl());
  return {};
}

}  // namespace predastore::meta
