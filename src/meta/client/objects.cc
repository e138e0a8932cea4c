#include <utility>

#include "base/codec.h"
#include "base/text.h"
#include "meta/service/answers.h"
#include "meta/service/replicated_objects.h"
#include "model/checksum.h"

namespace predastore::meta {
namespace {

pb::Command put_object_command(PutObject put) {
  pb::Command command;
  pb::PutObject* message = command.mutable_put_object();
  message->set_bucket(std::move(put.bucket));
  message->set_key(std::move(put.key));
  *message->mutable_object() = to_message(put.record);
  for (const ChunkLayout& layout : put.layouts) *message->add_layouts() = to_message(layout);
  message->set_write_epoch(put.write_epoch.value());
  *message->mutable_precondition() = to_message(put.precondition);
  message->set_inline_bytes(std::move(put.inline_bytes));
  return command;
}

pb::Command put_part_command(const PutPart& put) {
  pb::Command command;
  pb::PutPart* message = command.mutable_put_part();
  message->set_bucket(put.bucket);
  message->set_key(put.key);
  message->set_upload_id(put.upload_id);
  message->set_incarnation(put.incarnation.value());
  *message->mutable_part() = to_message(put.part);
  for (const ChunkLayout& layout : put.layouts) *message->add_layouts() = to_message(layout);
  message->set_write_epoch(put.write_epoch.value());
  return command;
}

pb::Command complete_upload_command(const CompleteUpload& complete) {
  pb::Command command;
  pb::CompleteUpload* message = command.mutable_complete_upload();
  message->set_bucket(complete.bucket);
  message->set_key(complete.key);
  message->set_upload_id(complete.upload_id);
  message->set_incarnation(complete.incarnation.value());
  for (const CompletePart& part : complete.parts) {
    pb::NamedPart* named = message->add_parts();
    named->set_part_number(part.part_number.value());
    named->set_etag(part.etag);
  }
  *message->mutable_checksum() = to_message(complete.checksum);
  *message->mutable_precondition() = to_message(complete.precondition);
  return command;
}

}  // namespace

Task<Result<WriteContext>> ReplicatedObjects::write_context(std::string bucket, Instant deadline) {
  if (const WriteContext* kept = contexts_.find(bucket)) co_return *kept;
  co_return co_await fetch_write_context(std::move(bucket), deadline);
}

Task<Result<WriteContext>> ReplicatedObjects::fetch_write_context(std::string bucket,
                                                                  Instant deadline) {
  const Instant begin = env_.clock.now();
  pb::Query query;
  query.mutable_write_context()->set_bucket(bucket);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  WriteContext context;
  PREDA_CO_TRY(context.bucket, from_message(answer.write_context().bucket()));
  PREDA_CO_TRY(context.ring, from_message(answer.write_context().ring()));
  context.write_epoch = WriteEpoch{answer.write_context().write_epoch()};
  PREDA_CO_TRY(context.compression, compression_from(answer.write_context().compression()));
  context.inline_max_bytes = answer.write_context().inline_max_bytes();
  context.feature_level = feature_level_from(answer.write_context().feature_level());
  contexts_.put(bucket, context, begin);
  co_return context;
}

Task<Result<ObjectRecord>> ReplicatedObjects::put_object(PutObject put, WriteDeadline deadline) {
  const std::string bucket = put.bucket;
  auto answer = co_await proposer_.propose(put_object_command(std::move(put)), deadline);
  if (!answer) co_return contexts_.after_refusal(bucket, std::move(answer).error());
  co_return from_message(answer->object());
}

Task<Result<void>> ReplicatedObjects::delete_objects(std::string bucket,
                                                     std::vector<std::string> keys,
                                                     Precondition precondition,
                                                     WriteDeadline deadline) {
  pb::Command command;
  pb::DeleteObjects* message = command.mutable_delete_objects();
  message->set_bucket(bucket);
  for (std::string& key : keys) message->add_keys(std::move(key));
  *message->mutable_precondition() = to_message(precondition);
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<void>> ReplicatedObjects::set_tagging(std::string bucket, std::string key,
                                                  std::string tagging, WriteDeadline deadline) {
  pb::Command command;
  command.mutable_set_tagging()->set_bucket(std::move(bucket));
  command.mutable_set_tagging()->set_key(std::move(key));
  command.mutable_set_tagging()->set_tagging(std::move(tagging));
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<void>> ReplicatedObjects::rename_object(RenameObject rename, WriteDeadline deadline) {
  pb::Command command;
  *command.mutable_rename_object() = to_message(rename);
  co_return co_await proposer_.execute(std::move(command), deadline);
}

// Ids order uploads of one key by the time they began, and cannot be guessed.
Task<Result<UploadRecord>> ReplicatedObjects::create_upload(UploadRecord upload,
                                                            WriteDeadline deadline) {
  if (upload.checksum_algorithm != ChecksumAlgorithm::none) {
    const FeatureLevel needed = info_of(upload.checksum_algorithm).feature_level;
    if (needed > FeatureLevel::first) {
      PREDA_CO_TRY(const WriteContext context, co_await write_context(upload.bucket, deadline.at));
      if (context.feature_level < needed)
        co_return make_error(ErrorCode::Unsupported, "a checksum that older nodes do not know");
    }
  }
  const auto now_ms = static_cast<std::uint64_t>(env_.clock.wall_now().time_since_epoch().count());
  Encoder id;
  id.be(now_ms << 16 | (env_.random.next_u64() & 0xFFFF));
  id.be(env_.random.next_u64()).be(env_.random.next_u64());
  upload.upload_id = to_hex(as_bytes(id.str()));
  pb::Command command;
  *command.mutable_create_upload()->mutable_upload() = to_message(upload);
  PREDA_CO_TRY(const pb::Answer answer, co_await proposer_.propose(std::move(command), deadline));
  co_return from_message(answer.upload());
}

Task<Result<PartRecord>> ReplicatedObjects::put_part(PutPart put, WriteDeadline deadline) {
  auto answer = co_await proposer_.propose(put_part_command(put), deadline);
  if (!answer) co_return contexts_.after_refusal(put.bucket, std::move(answer).error());
  co_return from_message(answer->part());
}

Task<Result<ObjectRecord>> ReplicatedObjects::complete_upload(CompleteUpload complete,
                                                              WriteDeadline deadline) {
  PREDA_CO_TRY(const pb::Answer answer,
               co_await proposer_.propose(complete_upload_command(complete), deadline));
  co_return from_message(answer.object());
}

Task<Result<void>> ReplicatedObjects::abort_upload(std::string bucket, std::string key,
                                                   std::string upload_id, WriteDeadline deadline) {
  pb::Command command;
  pb::AbortUpload* message = command.mutable_abort_upload();
  message->set_bucket(bucket);
  message->set_key(key);
  message->set_upload_id(upload_id);
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<OpenUploads>> ReplicatedObjects::open_uploads(std::int64_t old_before_ms,
                                                          Instant deadline) {
  pb::Query query;
  query.mutable_open_uploads()->set_old_before_ms(old_before_ms);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  const pb::OpenUploads& found = answer.open_uploads();
  co_return OpenUploads{found.count(), found.old_count(), found.bytes(), found.oldest_ms()};
}

Task<Result<void>> ReplicatedObjects::hold_garbage(std::vector<ObjectId> last_ids,
                                                   Instant deadline) {
  pb::Query query;
  query.mutable_cluster_state();
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  const FeatureLevel level = feature_level_from(answer.cluster_state().feature_level());
  if (level < feature::kStrictRepair) co_return Result<void>{};
  pb::Command command;
  for (const ObjectId& id : last_ids)
    command.mutable_hold_garbage()->add_object_ids(std::string{as_text(id.span())});
  co_return co_await proposer_.execute(std::move(command), deadline);
}

}  // namespace predastore::meta
