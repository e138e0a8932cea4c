#pragma once

#include <optional>

#include "s3/copy_source.h"
#include "s3/router.h"

namespace predastore::s3 {

// What a request acts on. It is decoded once, so that the access decision and the operation cannot
// disagree about a name.
struct Targets {
  Address address;
  std::optional<CopySource> source{};  // of a copy or rename
  std::string version_id{};            // empty: the current version
  // Leading slashes were removed; see s3/minio/leading_slashes.h.
  bool is_key_stripped = false;
  bool is_source_stripped = false;

  bool has_leading_slash() const {
    return address.key.starts_with('/') || (source && source->key.starts_with('/'));
  }

  static S3Result<Targets> decode(const OperationInfo& operation, Address address,
                                  const Query& query, const http::Headers& headers);
};

}  // namespace predastore::s3
