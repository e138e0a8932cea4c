#pragma once

#include <string>
#include <string_view>

#include "kms/key_service.h"
#include "meta/object_service.h"
#include "object/data_key.h"
#include "s3wire/encryption/headers.h"

// Data keys of new SSE-S3 and SSE-KMS objects. `keys` may be null; references outlive the tasks.
namespace predastore::kms {

Error no_key_service();
KeyScope key_scope(std::string bucket, Incarnation incarnation, std::string_view key_id);

// The request overrides the default of the bucket, which overrides that of the cluster.
ObjectEncryption choose_encryption(const s3::RequestedEncryption& requested,
                                   const meta::WriteContext& context);
Task<Result<object::NewEncryption>> generate_data_key(KeyService* keys, const BucketRecord& bucket,
                                                      ObjectEncryption record, Instant deadline);
// Both steps, for an object that the node itself writes.
Task<Result<object::NewEncryption>> default_encryption(meta::ObjectService& metadata,
                                                       KeyService* keys, std::string bucket,
                                                       Instant deadline,
                                                       s3::RequestedEncryption requested);
// Before a commit: wraps the data key again if the bucket was deleted and created again, because a
// bucket key belongs to one incarnation.
Task<Result<void>> follow_bucket(KeyService* keys, const std::string& bucket,
                                 const object::NewEncryption& encryption, ObjectRecord& record,
                                 Instant deadline);

}  // namespace predastore::kms
