#include "s3/operations/operations.h"

namespace predastore::s3 {

Task<S3Result<Reply>> abort_multipart_upload(Call& call) {
  constexpr const char* kCondition = "x-amz-if-match-initiated-time";  // of directory buckets
  if (call.headers().find(kCondition) != nullptr)
    co_return S3Error{S3Code::NotImplemented}.with("Header", kCondition);
  const auto aborted = as_s3(co_await call.objects().abort_upload(
      call.bucket(), call.key(), call.query.get("uploadId"), call.write_deadline()));
  if (!aborted &&
      !(aborted.error().code == S3Code::NoSuchUpload && call.permit.has_minio_profile()))
    co_return aborted.error();
  Reply reply;
  reply.status = 204;
  co_return reply;
}

}  // namespace predastore::s3
