#include "s3/copy_source.h"

#include <algorithm>
#include <optional>

#include "s3/conditions.h"
#include "s3/error_translation.h"
#include "s3wire/checksums.h"
#include "s3wire/names.h"
#include "s3wire/query.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

S3Error no_source(std::string_view header) {
  return invalid_argument(
      "Copy Source must mention the source bucket and key: sourcebucket/sourcekey",
      "x-amz-copy-source", header);
}

Task<S3Result<bool>> source_exists(object::ObjectStore& objects, object::ObjectName name) {
  const auto found = as_s3(co_await objects.find(std::move(name), object::PartList::omitted));
  if (!found && found.error().status() >= 500) co_return found.error();
  co_return found.has_value();
}

}  // namespace

S3Result<CopySource> parse_copy_source(std::string_view header) {
  std::string_view path = header;
  std::string version_id;
  constexpr std::string_view kVersion = "?versionId=";
  if (const std::size_t version = path.find(kVersion); version != std::string_view::npos) {
    std::optional<std::string> id = decode_path(path.substr(version + kVersion.size()));
    if (!id) return no_source(header);
    PREDA_CHECK(check_version_id(*id));
    version_id = *std::move(id);
    path = path.substr(0, version);
  }
  const std::optional<std::string> decoded = decode_query(path);
  if (!decoded) return no_source(header);
  std::string_view rest = *decoded;
  if (rest.starts_with("arn:"))
    return S3Error{S3Code::NotImplemented}.with("Header", "x-amz-copy-source");
  if (rest.starts_with('/')) rest.remove_prefix(1);
  const std::size_t slash = rest.find('/');
  if (slash == std::string_view::npos || slash == 0 || slash + 1 == rest.size())
    return no_source(header);
  CopySource source{std::string(rest.substr(0, slash)), std::string(rest.substr(slash + 1))};
  source.version_id = std::move(version_id);
  if (path.find('+') != std::string_view::npos)
    source.literal_key =
        decode_path(path).value_or(*decoded).substr(decoded->size() - source.key.size());
  PREDA_CHECK(check_bucket_name(source.bucket));
  PREDA_CHECK(check_key(source.key));
  return source;
}

Task<S3Result<void>> resolve_copy_source(object::ObjectStore& objects, CopySource& source) {
  object::ObjectName name{source.bucket, source.key, source.version_id};
  PREDA_CO_TRY(const bool has_key, co_await source_exists(objects, name));
  if (has_key) co_return S3Result<void>{};
  name.key = source.literal_key;
  PREDA_CO_TRY(const bool has_literal_key, co_await source_exists(objects, name));
  if (has_literal_key) source.key = source.literal_key;
  co_return S3Result<void>{};
}

S3Error about_source(S3Error error, const CopySource& source) {
  if (error.delete_marker && !source.version_id.empty()) {
    return S3Error{S3Code::InvalidRequest,
                   "The source of a copy request may not specifically refer to a delete marker by "
                   "version id."};
  }
  error.delete_marker.reset();  // its headers would describe the target
  // The message would reveal which of the two keys exists.
  if (error.code == S3Code::AccessDenied && !source.literal_key.empty()) error.message.clear();
  if (error.code == S3Code::NoSuchVersion)
    error.with("Key", source.key).with("VersionId", source.version_id);
  if (error.code == S3Code::NoSuchBucket) error.with("BucketName", source.bucket);
  if (error.code == S3Code::NoSuchKey) error.with("Key", source.key);
  return error;
}

S3Result<bool> replaces(const http::Headers& headers, std::string_view directive) {
  const std::string* value = headers.find(directive);
  if (value == nullptr || *value == "COPY") return false;
  if (*value == "REPLACE") return true;
  return invalid_argument("Unknown directive.", directive, *value);
}

S3Result<void> check_copy_conditions(const http::Headers& headers, const ObjectRecord& source) {
  S3Result<void> held =
      ReadConditions::of_copy_source(headers).check(source.etag, source.last_modified_ms);
  if (!held && held.error().code == S3Code::NotModified) return S3Code::PreconditionFailed;
  return held;
}

S3Result<ChecksumAlgorithm> copy_algorithm(const http::Headers& headers) {
  PREDA_TRY(const UploadChecksum asked, upload_checksum(headers));
  return asked.algorithm;
}

}  // namespace predastore::s3
