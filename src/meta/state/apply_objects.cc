#include <algorithm>

#include "digest/hash.h"
#include "meta/precondition.h"
#include "meta/state/applier.h"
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

}  // namespace

// A failover between leaders whose clocks differ slightly must not turn the time of a key back. A
// time further ahead came from a wrong clock, and the new object does not inherit it.
std::int64_t Applier::overwrite_time_ms(std::int64_t replaced_ms) const {
  constexpr std::int64_t kClockSkewMaxMs = 2'000;
  if (has_reached(feature::kExactOverwriteTime)) {
    if (replaced_ms - time_ms_ > kClockSkewMaxMs) return time_ms_;
  } else if (has_reached(feature::kLaterOverwriteTime)) {
    return time_after(replaced_ms, time_ms_);
  }
  return std::max(time_ms_, replaced_ms);
}

Applier::Refusable Applier::put_object(pb::PutObject& command) {
  PREDA_TRY(ObjectRecord record, from_message(command.object()));
  PREDA_TRY(const BucketRecord bucket, find_bucket(command.bucket(), record.incarnation));
  PREDA_CHECK(check_write_epoch(command.write_epoch()));
  std::uint64_t size_bytes = 0;
  for (const ObjectPart& part : record.parts) size_bytes += part.size_bytes;
  if (size_bytes != record.size_bytes)
    return make_error(ErrorCode::InvalidArgument, "the parts do not add up to the object");
  if (bucket.quota_bytes > 0) {
    const auto replaced = state_.find_object(record.incarnation, command.key());
    PREDA_CHECK(check_quota(bucket, size_bytes, replaced ? replaced->size_bytes : 0));
  }
  const bool is_inline = record.parts.size() == 1 && record.parts.front().is_inline();
  if (is_inline || !command.inline_bytes().empty()) {
    PREDA_CHECK(check_inline(record, command.inline_bytes()));
    if (command.layouts_size() > 0)
      return make_error(ErrorCode::InvalidArgument, "layouts of no part");
    const ObjectId object_id = record.parts.front().object_id;
    PREDA_TRY(pb::Answer answer,
              store_object(command.key(), std::move(record), from_message(command.precondition())));
    state_.put_inline(object_id, std::move(*command.mutable_inline_bytes()));
    return answer;
  }
  PREDA_TRY(const auto layouts,
            new_layouts(record.parts, command.layouts(), command.write_epoch()));
  PREDA_TRY(pb::Answer answer,
            store_object(command.key(), std::move(record), from_message(command.precondition())));
  put_new_layouts(layouts);
  return answer;
}

// Whether the bytes may lie inline was decided by the writer, at the limit it was told; here is
// only what can never be.
Result<void> Applier::check_inline(const ObjectRecord& record, const std::string& bytes) {
  if (record.parts.size() != 1 || !record.parts.front().is_inline() ||
      bytes.size() != record.size_bytes || bytes.size() > kInlineMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "the inline bytes are not those of the object");
  if (state_.find_inline(record.parts.front().object_id))
    return make_error(ErrorCode::InvalidArgument, "an ObjectID that was used before");
  return {};
}

Applier::Refusable Applier::store_object(const std::string& key, ObjectRecord record,
                                         const Precondition& precondition) {
  if (key.empty()) return make_error(ErrorCode::InvalidArgument, "an empty key");
  const auto current = state_.find_object(record.incarnation, key);
  PREDA_CHECK(check_precondition(current, precondition));
  record.last_modified_ms = time_ms_;
  if (current) {
    record.last_modified_ms = overwrite_time_ms(current->last_modified_ms);
    state_.erase_object(key, *current);
    release(current->parts);
  } else {
    system_.set_object_count(system_.object_count() + 1);
  }
  state_.put_object(key, record);
  count_object(key, current ? &*current : nullptr, &record);
  pb::Answer answer;
  *answer.mutable_object() = to_message(record);
  return answer;
}

Applier::Refusable Applier::delete_objects(const pb::DeleteObjects& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(command.bucket()));
  const Precondition precondition = from_message(command.precondition());
  for (const std::string& key : command.keys()) {
    const auto current = state_.find_object(bucket.incarnation, key);
    PREDA_CHECK(check_precondition(current, precondition));
    if (!current) continue;
    state_.erase_object(key, *current);
    release(current->parts);
    count_object(key, &*current, nullptr);
    system_.set_object_count(system_.object_count() - 1);
  }
  return pb::Answer{};
}

// The record moves with all that it owns: nothing is released but what had the name before. The
// layouts stay as they are, for chunks are placed by a hash that is stored with them.
Applier::Refusable Applier::rename_object(const pb::RenameObject& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(command.bucket()));
  if (command.key().empty() || command.source().empty())
    return make_error(ErrorCode::InvalidArgument, "an empty key");
  const std::string token_key =
      keys::completed(bucket.incarnation, "rename " + command.client_token());
  const std::string hash = hash_of(command);
  if (!command.client_token().empty()) {
    const auto done = state_.view().get_record<pb::CompletedUpload>(kCompleted, token_key);
    if (done && done->request_hash() == hash) return pb::Answer{};
    if (done) return make_error(ErrorCode::InvalidArgument, kClientToken);
  }
  const auto source = state_.find_object(bucket.incarnation, command.source());
  if (!source) return make_error(ErrorCode::NotFound, kNoKey);
  PREDA_CHECK(check_rename_condition(source, command.source_condition()));
  const auto target = state_.find_object(bucket.incarnation, command.key());
  PREDA_CHECK(check_rename_condition(target, command.condition()));
  if (command.key() != command.source()) {
    state_.erase_object(command.source(), *source);
    ObjectRecord moved = *source;
    if (target) {
      if (has_reached(feature::kLaterOverwriteTime) &&
          moved.last_modified_ms / 1000 <= target->last_modified_ms / 1000)
        moved.last_modified_ms = overwrite_time_ms(target->last_modified_ms);
      state_.erase_object(command.key(), *target);
      release(target->parts);
      system_.set_object_count(system_.object_count() - 1);
    }
    state_.put_object(command.key(), moved);
    count_object(command.source(), &*source, nullptr);
    count_object(command.key(), target ? &*target : nullptr, &moved);
  }
  if (!command.client_token().empty()) {
    pb::CompletedUpload done;
    done.set_request_hash(hash);
    keep_completed(token_key, std::move(done));
  }
  return pb::Answer{};
}

// In which epoch they were still read is kept with the ids.
Applier::Refusable Applier::hold_garbage(const pb::HoldGarbage& command) {
  for (const std::string& bytes : command.object_ids()) {
    PREDA_TRY(const ObjectId object_id, object_id_from(bytes));
    if (state_.is_released(object_id))
      state_.view().put(kGarbage, keys::released(object_id), keys::be64(system_.write_epoch()));
  }
  return pb::Answer{};
}

// The record changes and nothing else of the object: its ids stay owned, its time and tag are those
// of its bytes.
Applier::Refusable Applier::set_tagging(const pb::SetTagging& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(command.bucket()));
  const auto current = state_.find_object(bucket.incarnation, command.key());
  if (!current) return make_error(ErrorCode::NotFound, kNoKey);
  ObjectRecord record = *current;
  record.headers.erase(kTaggingHeader);
  if (!command.tagging().empty()) record.headers[kTaggingHeader] = command.tagging();
  state_.erase_object(command.key(), *current);
  state_.put_object(command.key(), record);
  return pb::Answer{};
}

}  // namespace predastore::meta
