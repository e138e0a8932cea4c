#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"
#include "importer/source/connection_pool.h"
#include "importer/source/source.h"
#include "s3client/documents.h"
#include "s3client/signing.h"

namespace predastore::importer::s3source {

inline constexpr std::size_t kDocumentMaxBytes = std::size_t{2} << 20;

struct Request {
  std::string method = "GET";
  std::string bucket{};    // selects the region to sign for
  std::string path = "/";  // not encoded
  s3client::Query query{};
  s3client::Headers headers{};
  std::string_view permission{};  // a literal, for the error if access is denied
  std::size_t body_max_bytes = kDocumentMaxBytes;
  bool is_streamed = false;       // the body of a successful response is left on the connection
  bool holds_connection = false;  // the caller has one, and must not wait for another
  bool has_bucket_path = false;  // `path` starts with the bucket, which can move into the host name
  // The listed size of the requested object. It reveals a response that was decompressed.
  std::optional<std::uint64_t> stored_bytes{};
  bool accepts_encodings = false;
};

struct Response {
  unsigned status = 0;
  http::Headers headers{};
  Buffer body{};
  bool is_oversized = false;  // the body was discarded
  s3client::ServiceError error{};
  std::string signed_region{};
  std::unique_ptr<PooledConnection> connection{};  // only after a successful streamed request

  bool is_success() const { return status / 100 == 2; }
};

Request bucket_request(const std::string& bucket, std::string_view permission);
Request object_request(const SourceBucket& bucket, const std::string& key,
                       const std::string& version_id);
// Reads at most one byte of the object. Unlike HEAD, it gets an error document.
Request first_byte_request(Request request);
std::string encoded_target(const Request& request);

}  // namespace predastore::importer::s3source
