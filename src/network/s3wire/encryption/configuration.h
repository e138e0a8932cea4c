#pragma once

#include <string>
#include <string_view>

#include "model/bucket_encryption.h"
#include "s3wire/error_table.h"

namespace predastore::s3 {

// The document of PutBucketEncryption and GetBucketEncryption.
S3Result<BucketEncryption> parse_encryption_configuration(std::string_view document);
// minio-java cannot parse BucketKeyEnabled, which `omits_defaults` leaves out unless it is true.
std::string encryption_configuration_xml(const BucketEncryption& encryption,
                                         bool omits_defaults = false);

}  // namespace predastore::s3
