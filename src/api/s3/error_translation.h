#pragma once

#include <cstdint>
#include <type_traits>
#include <utility>

#include "s3/operation.h"
#include "s3wire/error_table.h"

namespace predastore::s3 {

// What was being done, for errors whose meaning depends on it.
enum class ErrorContext : std::uint8_t { other, create_bucket, delete_bucket, write, complete };

// An error of the metadata or the object store as S3 has it. NotFound says in its detail what was
// missing ("bucket", "key", "upload", "part").
S3Error to_s3_error(const Error& error, ErrorContext context = ErrorContext::other);

// Applies to_s3_error() to the result of a call.
template <class T>
S3Result<T> as_s3(Result<T> result, ErrorContext context = ErrorContext::other) {
  if (!result) return to_s3_error(result.error(), context);
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return *std::move(result);
  }
}

// Completes the error of an operation with the version that the request named, if any.
S3Error about_version(S3Error error, const OperationInfo& operation, std::string_view version_id);

}  // namespace predastore::s3
