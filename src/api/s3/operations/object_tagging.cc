#include <utility>

#include "base/reason.h"
#include "meta/client/requests.h"
#include "s3/operations/operations.h"
#include "s3/xml_requests.h"
#include "s3wire/tagging.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

constexpr int kTaggingAttemptsMax = 10;

// The response names the version, so the command selects it by id. Unless the client named it, the
// version must still be current: a copy onto itself may have added one with the previous tags.
Task<S3Result<Reply>> store_version_tags(Call& call, std::string tagging, Reply reply) {
  meta::ObjectService& metadata = call.objects().metadata();
  for (int attempt = 1;; ++attempt) {
    PREDA_CO_TRY(const ObjectRecord record, co_await find_object(call));
    meta::pb::SetTagging command;
    command.set_bucket(call.bucket());
    command.set_key(call.key());
    command.set_tagging(tagging);
    command.set_version_id(record.version_id);
    command.set_requires_current(call.targets.version_id.empty());
    const Result<void> stored = co_await metadata.submit(std::move(command), call.event_deadline());
    if (reason_of(stored) == Reason::version_changed && attempt < kTaggingAttemptsMax) continue;
    PREDA_CO_CHECK(as_s3(stored));
    add_version_header(reply.headers, record);
    co_return reply;
  }
}

Task<S3Result<Reply>> store_object_tags(Call& call, std::string tagging, unsigned status) {
  Reply reply;
  reply.status = status;
  if (call.permit.bucket().was_versioned())
    co_return co_await store_version_tags(call, std::move(tagging), std::move(reply));
  PREDA_CO_CHECK(as_s3(co_await call.objects().metadata().set_tagging(
      call.bucket(), call.key(), std::move(tagging), call.event_deadline(),
      call.targets.version_id)));
  co_return reply;
}

}  // namespace

Task<S3Result<Reply>> get_object_tagging(Call& call) {
  PREDA_CO_TRY(const ObjectRecord record, co_await find_object(call));
  Reply reply = xml_reply(tagging_xml(tags_of(record)));
  add_version_header(reply.headers, record);
  co_return reply;
}

Task<S3Result<Reply>> put_object_tagging(Call& call) {
  PREDA_CO_TRY(Buffer document, co_await read_document(call, kSmallBodyMaxBytes));
  PREDA_CO_TRY(Tags tags, parse_tagging_document(document.text()));
  co_return co_await store_object_tags(call, encode_tagging(tags), 200);
}

Task<S3Result<Reply>> delete_object_tagging(Call& call) { return store_object_tags(call, {}, 204); }

}  // namespace predastore::s3
