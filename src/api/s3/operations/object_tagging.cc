#include <utility>

#include "s3/operations/operations.h"
#include "s3/xml_requests.h"
#include "s3wire/tagging.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

// In a versioned bucket the response names the version, so the command must select it by id.
Task<S3Result<Reply>> store_object_tags(Call& call, std::string tagging, unsigned status) {
  Reply reply;
  reply.status = status;
  std::string version_id = call.targets.version_id;
  if (call.permit.bucket().was_versioned()) {
    PREDA_CO_TRY(const ObjectRecord record, co_await find_object(call));
    add_version_header(reply.headers, record);
    version_id = record.version_id;
  }
  PREDA_CO_CHECK(as_s3(co_await call.objects().metadata().set_tagging(
      call.bucket(), call.key(), std::move(tagging), call.event_deadline(),
      std::move(version_id))));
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
