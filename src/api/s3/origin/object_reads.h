#pragma once

#include "s3/call.h"

// What GetObject and HeadObject add for a standby key.
namespace predastore::s3::origin {

// AccessDenied if the response would carry an encrypted version's data without TLS.
S3Result<void> add_version_state(const Call& call, const ObjectRecord& record,
                                 http::Headers& headers);

// The outcome of a read whose lookup has failed. If a standby key has selected a delete marker, it
// is the usual 405 with the marker's state.
Task<S3Result<Reply>> answer_failed_lookup(Call& call, Error error);

}  // namespace predastore::s3::origin
