#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "http/message.h"
#include "model/checksum.h"
#include "s3wire/auth_error.h"

namespace predastore::s3 {

// "x-amz-checksum-crc32" in lower case gives crc32; none for everything else.
ChecksumAlgorithm algorithm_of_header(std::string_view header_name);

// What the client promised about the bytes of the body, besides its signature.
struct BodyPromise {
  std::optional<std::string> content_md5;  // 16 raw bytes
  ChecksumAlgorithm algorithm = ChecksumAlgorithm::none;
  std::optional<std::string> checksum;  // raw; none: it comes in the trailer
  std::vector<std::string> trailer_names;
};

// From Content-MD5, x-amz-checksum-* and x-amz-trailer. Unknown algorithms are ignored.
// `may_trail`: the payload mode has a trailer. `is_completion`: CompleteMultipartUpload, whose
// x-amz-checksum-* speaks of the object and not of the body.
std::variant<BodyPromise, AuthError> read_body_promise(const http::Headers& headers, bool may_trail,
                                                       bool is_completion);

// The raw bytes of a checksum's base64 text, or none when it is not one of that algorithm.
std::optional<std::string> parse_checksum(ChecksumAlgorithm algorithm, std::string_view base64);

}  // namespace predastore::s3
