#pragma once

#include <string>
#include <vector>

#include "object/data_key.h"
#include "s3/call.h"
#include "s3wire/encryption/headers.h"

// How a request obtains the data key of an object: from the key service, or with the customer's
// key. Call these only for records that the permit has confirmed.
namespace predastore::s3 {

// The encryption of the object or upload that the request starts. Its headers override the default
// of the bucket, which overrides that of the cluster.
Task<S3Result<object::NewEncryption>> new_encryption(Call& call);
// Fails unless new objects can use this master key. Empty: the default key.
Task<S3Result<void>> check_master_key(Call& call, std::string key_id);

// Checks the request's encryption headers against the object, and gives the reader its key.
Task<S3Result<void>> unlock_reader(Call& call, object::ObjectReader& reader,
                                   CustomerKeyHeaders names);
// The same for a response without object data, which needs a master key only for checksums.
Task<S3Result<void>> unlock_record(Call& call, ObjectRecord& record, bool needs_checksums);

// The data key for a new part of an upload in the request's bucket. Empty for a plaintext upload.
Task<S3Result<crypto::Secret>> upload_data_key(Call& call, const ObjectEncryption& encryption);
// The data key if checksums are sealed. Otherwise, or if a customer sent no key, it is empty.
Task<S3Result<crypto::Secret>> upload_checksum_key(Call& call, const ObjectEncryption& encryption);
S3Error missing_upload_key();

// Without a key, a sealed checksum is removed.
S3Result<void> open_or_omit_checksum(const crypto::Secret& key, ObjectChecksum& checksum);
S3Result<void> open_part_checksums(const crypto::Secret& key, std::vector<meta::PartRecord>& parts);

}  // namespace predastore::s3
