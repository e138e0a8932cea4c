#pragma once

#include "env/task.h"
#include "s3/call.h"
#include "s3/read_plan.h"
#include "s3wire/object_headers.h"

// Steps that several operations share. The handlers are declared in s3/operation_table.cc.
namespace predastore::s3 {

// These read what the request names, and confirm it with the permit.
Task<S3Result<BucketRecord>> find_bucket(Call& call);
Task<S3Result<ObjectRecord>> find_object(Call& call);  // without parts
Task<S3Result<meta::UploadRecord>> find_upload(Call& call);
// The source of a copy, ready to be read.
Task<S3Result<std::unique_ptr<object::ObjectReader>>> open_source(Call& call);
// plan_read() for a record that the permit has confirmed, limited to what the caller may see.
S3Result<ReadPlan> plan_permitted_read(Call& call, const ObjectRecord& record,
                                       std::uint64_t parts_begin);
// object_headers() of the request. Under the MinIO profile, metadata is stored as sent.
S3Result<ObjectHeaders> new_object_headers(const Call& call);
// The label of a replica exempts it from the bucket's replication rules. If there are any, this
// removes the label from a client's upload, and authorizes a replicating cluster.
Task<S3Result<void>> check_replica_label(Call& call, ObjectHeaders& headers);
// A write of the request's object, whose access is decided again before it commits.
object::PutRequest put_request(Call& call, object::NewEncryption encryption);
// The same for the key of another permit, which outlives the write.
object::PutRequest put_request(Call& call, Permit& permit, object::NewEncryption encryption);
// The validated lock headers of a request that starts an object.
Task<S3Result<ObjectLock>> lock_of_new_object(Call& call);
// InvalidArgument for a retention that has already ended.
S3Result<void> check_retention_date(const Call& call, const Retention& retention);
// As at AWS, data that will be retained must arrive with a checksum. Not under the MinIO profile.
S3Result<void> check_retained_body(const Call& call, const ObjectLock& lock);
// Reports the version that a write created, in the response and the logs.
void report_new_version(Call& call, const ObjectRecord& record, Reply& reply);
// The response headers that describe the source of a copy.
http::Headers copy_source_headers(const ObjectRecord& source);

// Stores or deletes the bucket document that the sub-resource names.
Task<S3Result<Reply>> store_setting(Call& call, std::optional<std::string> value, unsigned status);
// The response for a setting that an existing bucket does not have.
S3Result<Reply> unset_setting(const Call& call);
// Stores the body of PutObject or PostObject.
Task<S3Result<ObjectRecord>> store_body(Call& call);

}  // namespace predastore::s3
