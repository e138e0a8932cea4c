#include "s3/targets.h"

#include <utility>

#include "s3wire/names.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

// x-amz-rename-source: the key, percent-encoded, with or without a slash before it.
S3Result<std::string> parse_rename_source(std::string_view header) {
  if (header.starts_with('/')) header.remove_prefix(1);
  std::optional<std::string> key = decode_path(header);
  if (!key || key->empty())
    return invalid_argument("x-amz-rename-source must name the object to rename.",
                            "x-amz-rename-source", header);
  PREDA_CHECK(check_key(*key));
  return *std::move(key);
}

}  // namespace

S3Result<Targets> Targets::decode(const OperationInfo& operation, Address address,
                                  const Query& query, const http::Headers& headers) {
  Targets targets{std::move(address)};
  if (const std::string* id = query.find("versionId"); id != nullptr && operation.takes_version()) {
    PREDA_CHECK(check_version_id(*id));
    targets.version_id = *id;
  }
  if (operation.selecting_header == "x-amz-copy-source") {
    PREDA_TRY(targets.source, parse_copy_source(headers.get(operation.selecting_header)));
  } else if (operation.name == "RenameObject") {
    PREDA_TRY(std::string key, parse_rename_source(headers.get("x-amz-rename-source")));
    targets.source = CopySource{targets.address.bucket, std::move(key)};
  }
  return targets;
}

}  // namespace predastore::s3
