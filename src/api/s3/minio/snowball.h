#pragma once

#include "s3/call.h"

namespace predastore::s3 {

// Serves a PutObject whose body is a tar file: stores its members instead of the file.
//
// Each member is authorized as a PutObject and staged while the body arrives. The commits start
// only after the archive and the body's signature are verified, so bad input changes nothing. They
// are not one transaction: an error among them reports how many objects were stored.
Task<S3Result<Reply>> extract_snowball(Call& call);

}  // namespace predastore::s3
