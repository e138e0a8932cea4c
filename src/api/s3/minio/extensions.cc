#include "s3/minio/extensions.h"

#include <algorithm>
#include <array>
#include <string>

namespace predastore::s3 {
namespace {

constexpr auto kMinioParameters =
    std::to_array<std::string_view>({"events", "replication-check", "replication-metrics",
                                     "replication-reset", "replication-reset-status"});

S3Error unsupported_extension(std::string_view name, std::string_view advice = {}) {
  std::string message = "The MinIO extension " + std::string{name} + " is not supported.";
  if (!advice.empty()) message.append(" ").append(advice);
  return S3Error{S3Code::NotImplemented, std::move(message)}.with("Header", std::string{name});
}

S3Result<void> check_minio_header(const OperationInfo& operation, const http::Header& header) {
  const std::string name = http::to_lower(header.name);
  if (http::equal_ignoring_case(header.value, "false")) return {};
  if (name == "x-minio-extract") return unsupported_extension(name, "Download the whole archive.");
  // DeleteBucket needs no check: it fails unless the bucket is empty.
  if (name == "x-minio-force-delete" && operation.name != "DeleteBucket")
    return unsupported_extension(name, "List the objects, and delete each of them.");
  if (name == "x-minio-fanout-list")
    return unsupported_extension(name, "Upload the object once, and copy it.");
  if (name.starts_with("x-minio-source-") && !operation.is_read())
    return unsupported_extension(name, "To keep times and ETags, use `predastore import`.");
  return {};
}

}  // namespace

S3Result<void> reject_minio_extensions(const AccessRequest& request) {
  const OperationInfo& operation = request.operation;
  for (const http::Header& header : request.headers().entries()) {
    if (!http::starts_ignoring_case(header.name, "x-minio-")) continue;
    PREDA_CHECK(check_minio_header(operation, header));
  }
  for (const Query::Parameter& parameter : request.query.parameters()) {
    if (parameter.name == operation.selector) continue;
    if (parameter.name == "events" && operation.level == Level::service)
      return unsupported_extension(parameter.name, "Listen on one bucket instead of all.");
    const bool is_extension =
        operation.level == Level::object
            ? parameter.name == "lambdaArn"
            : std::ranges::find(kMinioParameters, parameter.name) != kMinioParameters.end();
    if (is_extension && parameter.name.starts_with("replication-"))
      return unsupported_extension(parameter.name,
                                   "Use `predastore replication` and `predastore target create`.");
    if (is_extension) return unsupported_extension(parameter.name);
  }
  if ((operation.name == "CreateMultipartUpload" || operation.name == "PostObject") &&
      is_snowball(request.headers()))
    return S3Error{S3Code::NotImplemented,
                   "Only PutObject extracts archives. Send the archive in one request (mc: "
                   "--disable-multipart)."}
        .with("Header", std::string{kSnowballHeader});
  return {};
}

}  // namespace predastore::s3
