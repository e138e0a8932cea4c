#include "s3/operations/operations.h"

#include "s3/authorization/authorizer.h"
#include "s3/read_plan.h"
#include "s3/website/page_read.h"

namespace predastore::s3 {

Task<S3Result<BucketRecord>> find_bucket(Call& call) {
  PREDA_CO_TRY(BucketRecord bucket,
               as_s3(co_await call.buckets().get_bucket(call.bucket(), call.deadline())));
  PREDA_CO_CHECK(call.permit.confirm(bucket.incarnation));
  co_return bucket;
}

Task<S3Result<ObjectRecord>> find_object(Call& call) {
  PREDA_CO_CHECK(check_version_id(call.query));
  PREDA_CO_TRY(ObjectRecord record,
               as_s3(co_await call.objects().head_without_parts(call.bucket(), call.key())));
  PREDA_CO_CHECK(call.permit.confirm(record));
  co_return record;
}

Task<S3Result<meta::UploadRecord>> find_upload(Call& call) {
  const std::string id = call.query.get("uploadId");
  PREDA_CO_TRY(meta::UploadRecord upload, as_s3(co_await call.objects().get_upload(
                                              call.bucket(), call.key(), id, call.deadline())));
  PREDA_CO_CHECK(call.permit.confirm(upload.incarnation));
  co_return upload;
}

Task<S3Result<std::unique_ptr<object::ObjectReader>>> open_source(Call& call) {
  const CopySource& source = *call.targets.source;
  auto opened = as_s3(co_await call.objects().get(source.bucket, source.key));
  if (!opened) co_return about_source(opened.error(), source);
  PREDA_CO_CHECK(call.permit.confirm_source((*opened)->record()));
  PREDA_CO_CHECK(check_copy_conditions(call.headers(), (*opened)->record()));
  co_return std::move(opened);
}

S3Result<ReadPlan> plan_permitted_read(Call& call, const ObjectRecord& record,
                                       std::uint64_t parts_begin) {
  PREDA_CHECK(call.permit.confirm(record));
  call.object_bytes = record.size_bytes;
  if (call.page != nullptr) return call.page->plan(record, call.headers());
  // Otherwise anyone could have a public object served as a web page.
  for (const Query::Parameter& parameter : call.query.parameters()) {
    if (parameter.name.starts_with("response-") && call.request.signer().is_anonymous()) {
      return S3Error{
          S3Code::InvalidRequest,
          "Request specific response headers cannot be used for anonymous GET requests."};
    }
  }
  S3Result<ReadPlan> plan = plan_read(record, call.query, call.headers(), parts_begin);
  if (plan && record.headers.contains(meta::kTaggingHeader) && !call.permit.may_read_tags())
    plan->headers.remove("x-amz-tagging-count");
  return plan;
}

object::PutRequest put_request(Call& call) {
  object::PutRequest put;
  put.bucket = call.bucket();
  put.key = call.key();
  put.is_wanted = call.still_wanted();
  put.approve = [&call](ObjectRecord& record) {
    return call.authorizer.approve_commit(call.permit, record, call.deadline());
  };
  return put;
}

}  // namespace predastore::s3
