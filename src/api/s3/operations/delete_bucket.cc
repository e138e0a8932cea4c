#include "s3/operations/operations.h"

namespace predastore::s3 {

Task<S3Result<Reply>> delete_bucket(Call& call) {
  S3Result<void> deleted =
      as_s3(co_await call.buckets().delete_bucket(call.bucket(), call.write_deadline()),
            ErrorContext::delete_bucket);
  if (!deleted && deleted.error().code == S3Code::BucketNotEmpty &&
      call.permit.bucket().was_versioned()) {
    deleted.error().message =
        "The bucket you tried to delete is not empty. You must delete all versions in the bucket.";
  }
  if (!deleted) co_return std::move(deleted).error();
  Reply reply;
  reply.status = 204;
  co_return reply;
}

}  // namespace predastore::s3
