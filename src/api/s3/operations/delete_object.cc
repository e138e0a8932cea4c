#include "s3/conditions.h"
#include "s3/operations/operations.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {

Task<S3Result<Reply>> delete_object(Call& call) {
  PREDA_CO_TRY(meta::Precondition precondition, write_precondition(call.headers()));
  // Conditions of directory buckets, and one that AWS has for no delete at all.
  for (const char* header :
       {"x-amz-if-match-last-modified-time", "x-amz-if-match-size", "if-none-match"}) {
    if (call.headers().find(header) != nullptr)
      co_return S3Error{S3Code::NotImplemented}.with("Header", header);
  }
  const std::string& version_id = call.targets.version_id;
  std::vector<meta::VersionToDelete> entries{
      {call.key(), version_id, std::move(precondition),
       !version_id.empty() && call.permit.bypasses_governance(call.key(), version_id)}};
  PREDA_CO_TRY(const auto results,
               as_s3(co_await call.objects().metadata().delete_versions(
                         call.bucket(), std::move(entries), call.event_deadline()),
                     ErrorContext::write));
  const meta::DeleteResult& result = results.front();
  if (result.error) co_return to_s3_error(*result.error, ErrorContext::write);
  Reply reply;
  reply.status = 204;
  if (result.is_delete_marker) reply.headers.add(kDeleteMarkerHeader, "true");
  if (!result.version_id.empty()) reply.headers.add(kVersionIdHeader, result.version_id);
  if (version_id.empty()) call.created_version_id = result.version_id;
  co_return reply;
}

}  // namespace predastore::s3
