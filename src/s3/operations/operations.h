#pragma once

#include "env/task.h"
#include "s3/call.h"

// Steps that several operations share. The handlers are declared in s3/operation_table.cc.
namespace predastore::s3 {

// The response for a setting that an existing bucket does not have.
S3Result<Reply> unset_setting(const Call& call);
// Stores the body of PutObject or PostObject.
Task<S3Result<ObjectRecord>> store_body(Call& call);

}  // namespace predastore::s3
