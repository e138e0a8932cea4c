#include "s3/error_translation.h"

#include "base/overload.h"
#include "meta/imports.h"
#include "meta/versions.h"

namespace predastore::s3 {
namespace {

using enum S3Code;

S3Error not_found(const Error& error, ErrorContext context) {
  if (error.detail == "bucket") return NoSuchBucket;
  if (error.detail == "upload") return NoSuchUpload;
  if (error.detail == "part") return InvalidPart;
  if (error.detail == "key") return NoSuchKey;
  if (error.detail == meta::kNoVersion) return NoSuchVersion;
  if (auto marker = meta::delete_marker_in(error)) {
    S3Error deleted{NoSuchKey};
    deleted.delete_marker = std::move(marker);
    return deleted;
  }
  return context == ErrorContext::create_bucket || context == ErrorContext::delete_bucket
             ? NoSuchBucket
             : NoSuchKey;
}

S3Error conflict(const Error& error, ErrorContext context) {
  if (error.detail == meta::kBucketImporting) {
    return S3Error{InvalidBucketState,
                   "The bucket is being imported, and is read-only until `predastore import "
                   "finish` has completed."};
  }
  if (context == ErrorContext::delete_bucket) return BucketNotEmpty;
  if (error.detail == meta::kBucketState) return InvalidBucketState;
  S3Error failed{PreconditionFailed};
  if (error.detail.starts_with("If-")) failed.with("Condition", error.detail);
  return failed;
}

// What the state machine found wrong with a request that had looked right here.
S3Error refused(const Error& error) {
  if (error.detail == "part order") return InvalidPartOrder;
  if (error.detail == "part too small") return EntityTooSmall;
  if (error.detail == "client token") return IdempotencyParameterMismatch;
  if (error.detail == meta::kNoObjectLock) return missing_object_lock();
  if (error.detail == meta::kMalformedVersionId)
    return S3Error{InvalidArgument, "Invalid version id specified"};
  return S3Error{InvalidArgument, error.detail};
}

S3Error unauthorized(const Error& error) {
  if (error.detail != meta::kProtectedByLock) return AccessDenied;
  return S3Error{AccessDenied, "Access Denied because object protected by object lock."};
}

// SlowDown only if a lower request rate helps. Nested errors, after a colon, stay in the log.
S3Error unavailable(const Error& error) {
  if (is_overload(error)) return SlowDown;
  std::string cause = error.detail.substr(0, error.detail.find(": "));
  if (error.code == ErrorCode::NotLeader) cause = "no metadata leader is reachable";
  if (cause.empty()) return ServiceUnavailable;
  return S3Error{ServiceUnavailable,
                 "The cluster cannot serve this request now (" + cause + "). Please retry."};
}

S3Error translated(const Error& error, ErrorContext context) {
  switch (error.code) {
    case ErrorCode::NotFound: return not_found(error, context);
    case ErrorCode::AlreadyExists:
      return context == ErrorContext::create_bucket ? BucketAlreadyOwnedByYou : OperationAborted;
    case ErrorCode::Conflict: return conflict(error, context);
    case ErrorCode::InvalidArgument: return refused(error);
    case ErrorCode::Unauthorized: return unauthorized(error);
    case ErrorCode::Unsupported: return NotImplemented;
    case ErrorCode::NoSpace: return error.detail == "quota" ? QuotaExceeded : InsufficientStorage;
    // Nothing has happened and a client may try again at once; the SDKs back off for a 503.
    case ErrorCode::Unavailable:
    case ErrorCode::NotLeader:
    case ErrorCode::StaleEpoch: return unavailable(error);
    // The client went away, or the node is stopping.
    case ErrorCode::Cancelled: return ServiceUnavailable;
    // The outcome is unknown or the data cannot be had. What the inside says stays in the log.
    case ErrorCode::TimedOut:
    case ErrorCode::Corruption:
    case ErrorCode::Io:
    case ErrorCode::Internal: return InternalError;
  }
  return InternalError;
}

}  // namespace

S3Error to_s3_error(const Error& error, ErrorContext context) {
  S3Error translation = translated(error, context);
  translation.log_detail = error.to_string();
  return translation;
}

S3Error about_version(S3Error error, const OperationInfo& operation, std::string_view version_id) {
  // For a plain read, a current delete marker means that the key does not exist.
  const bool selects_marker =
      !version_id.empty() || (operation.takes_version() && !operation.is_read());
  if (error.delete_marker && selects_marker) {
    error.code = S3Code::MethodNotAllowed;
    error.with("Method", std::string(operation.method)).with("ResourceType", "DeleteMarker");
  }
  if (error.code == S3Code::NoSuchVersion && !version_id.empty())
    error.with("VersionId", std::string(version_id));
  return error;
}

}  // namespace predastore::s3
