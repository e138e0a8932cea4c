#pragma once

#include "s3/call.h"

namespace predastore::s3 {

// The condition of PutObject, CopyObject or CompleteMultipartUpload.
//
// Apply knows If-Match and "If-None-Match: *". If-None-Match with entity tags is checked against
// the current object, and the commit then requires that this object is still current or still
// absent.
class WriteCondition {
 public:
  static Task<S3Result<WriteCondition>> resolve(Call& call);

  const meta::Precondition& precondition() const { return precondition_; }
  // The error for the client, after the write failed with `error`.
  S3Error explain(S3Error error) const;

 private:
  meta::Precondition precondition_;
  bool is_derived_ = false;
};

}  // namespace predastore::s3
