#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "copy/source/source.h"
#include "s3client/message.h"

namespace predastore::importer::s3source {

using s3client::Response;

struct Request : s3client::Request {
  std::string_view permission{};  // a literal, for the error if access is denied
  // The listed size of the requested object. It reveals a response that was decompressed.
  std::optional<std::uint64_t> stored_bytes{};
};

Request bucket_request(const std::string& bucket, std::string_view permission);
Request object_request(const SourceBucket& bucket, const std::string& key,
                       const std::string& version_id);
// Reads at most one byte of the object. Unlike HEAD, it gets an error document.
Request first_byte_request(Request request);

}  // namespace predastore::importer::s3source
