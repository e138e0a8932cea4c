#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "copy/source/source.h"
#include "s3client/client.h"

namespace predastore::copy::s3source {

using s3client::Response;

// The failures of a HEAD for which a GET fetches the error document. That also reveals the region.
enum class Explain : std::uint8_t { never, unless_absent, always };
inline constexpr std::uint64_t kAnySize = ~std::uint64_t{0};

struct Request : s3client::Request {
  std::string_view permission{};  // a literal, for the error if access is denied
  // The listed size of the requested object. It reveals a response that was decompressed.
  std::optional<std::uint64_t> stored_bytes{};  // or kAnySize
  Explain explain = Explain::never;
};

Request bucket_request(const std::string& bucket, std::string_view permission);
Request object_request(const SourceBucket& bucket, const std::string& key,
                       const std::string& version_id);
// Reads at most one byte of the object. Unlike HEAD, it gets an error document.
Request first_byte_request(Request request);

Result<s3client::ClientOptions> client_options(const SourceSpec& spec);
// Client::send(), with the further requests that `stored_bytes` and `explain` need.
Task<Result<Response>> send_request(s3client::Client& client, const Request& request,
                                    s3client::RetryBudget& budget);

}  // namespace predastore::copy::s3source
