#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "http/message.h"
#include "s3wire/error_table.h"
#include "s3wire/level.h"

namespace predastore::s3 {

// Which pages of other origins may use a bucket from a browser.
struct CorsRule {
  std::vector<std::string> origins;  // with at most one '*' each
  std::vector<std::string> methods;
  std::vector<std::string> headers;  // lower case, with at most one '*' each
  std::vector<std::string> exposed_headers;
  std::string max_age_seconds;  // empty: not said
};
using CorsRules = std::vector<CorsRule>;

// The document of PutBucketCors as it is stored.
S3Result<std::string> check_cors(std::string_view document);
// Of a stored one; none for a document that is damaged.
CorsRules read_cors(std::string_view stored);

// What the answer to a preflight has. `rules` is null for a bucket that has none or is not there.
S3Result<http::Headers> preflight_headers(const CorsRules* rules, const http::Headers& request,
                                          Level level);
// What every other answer has, errors included; nothing when no rule matches.
http::Headers cors_headers(const CorsRules& rules, std::string_view origin,
                           std::string_view method);
// Allows the origin, method and headers that the request names, as MinIO does.
http::Headers echoed_cors_headers(const http::Headers& request);

}  // namespace predastore::s3
