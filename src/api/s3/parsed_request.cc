#include "s3/parsed_request.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "s3/operation.h"
#include "s3/router.h"
#include "s3wire/header_syntax.h"

namespace predastore::s3 {
namespace {

using HeaderMap = std::map<std::string, std::string>;  // by lower-case name

// Version 4 signs its entire query. The parameters of the signature itself are not headers, and
// neither is a checksum: the JavaScript SDK puts the checksum of an empty body there.
bool is_v4_query_header(std::string_view name) {
  static constexpr auto kExcluded = std::to_array<std::string_view>(
      {"x-amz-algorithm", "x-amz-credential", "x-amz-date", "x-amz-expires", "x-amz-signedheaders",
       "x-amz-signature", "x-amz-content-sha256", "x-amz-sdk-checksum-algorithm"});
  if (name.starts_with("x-amz-checksum-"))
    return name == "x-amz-checksum-algorithm" || name == "x-amz-checksum-type" ||
           name == "x-amz-checksum-mode";
  return name.starts_with("x-amz-") && std::ranges::find(kExcluded, name) == kExcluded.end();
}

bool claims_version_2(const Query& query, const std::string* authorization) {
  if (query.has("X-Amz-Algorithm") || query.has("X-Amz-Credential") || query.has("X-Amz-Signature"))
    return false;
  const bool is_in_query = query.has("AWSAccessKeyId") || query.has("Signature");
  if (authorization == nullptr) return is_in_query;
  return !is_in_query && authorization->starts_with("AWS ");
}

// Version 2 signs lines of "name:value". With a colon in a name or a line break in a value,
// different headers would have the same signature.
S3Result<HeaderMap> headers_in_query(const Query& query, bool is_version_2) {
  HeaderMap found;
  for (const Query::Parameter& parameter : query.parameters()) {
    const std::string name = http::to_lower(parameter.name);
    if (!(is_version_2 ? is_v2_signed_header(name) : is_v4_query_header(name))) continue;
    if (!is_header_name(name) || !is_header_value(parameter.value)) {
      return invalid_argument("The query parameter is not valid as an HTTP header.",
                              encode_uri(name, false), "");
    }
    if (!found.emplace(name, trim_header_value(parameter.value)).second)
      return invalid_argument("A query parameter occurs more than once.", name, "");
  }
  return found;
}

bool has_repeated_header(const http::Headers& headers) {
  const auto& entries = headers.entries();
  for (std::size_t i = 0; i < entries.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      if (http::equal_ignoring_case(entries[i].name, entries[j].name)) return true;
    }
  }
  return false;
}

http::Headers merge_headers(const http::Headers& sent, HeaderMap from_query) {
  HeaderMap merged;
  for (const http::Header& header : sent.entries()) {
    const auto [at, is_new] = merged.emplace(http::to_lower(header.name), header.value);
    if (!is_new) at->second.append(",").append(header.value);
  }
  merged.merge(from_query);
  http::Headers headers;
  for (auto& [name, value] : merged) headers.add(name, std::move(value));
  return headers;
}

}  // namespace

S3Result<ParsedRequest> ParsedRequest::parse(const http::RequestHead& sent,
                                             std::string_view repeatable) {
  if (sent.headers.count("authorization") > 1)
    return invalid_argument("The Authorization header occurs more than once.", "Authorization", "");
  ParsedRequest request{sent};
  const bool is_control = parse_control_address(sent).has_value();
  PREDA_TRY(request.query_,
            Query::parse(sent.query(), is_control ? kTagKeysParameter : repeatable));
  const std::string* authorization = sent.headers.find("authorization");
  request.is_version_2_ = claims_version_2(request.query_, authorization);
  HeaderMap from_query;
  if (authorization == nullptr) {
    PREDA_TRY(from_query, headers_in_query(request.query_, request.is_version_2_));
  }
  if (!from_query.empty() || has_repeated_header(sent.headers)) {
    request.rewritten_ = http::RequestHead{sent.method, sent.target, sent.version_minor,
                                           merge_headers(sent.headers, std::move(from_query))};
  }
  return request;
}

void ParsedRequest::remove_empty_version_ids() {
  query_.remove_if_empty("versionId");
  query_.remove_if_empty("version-id-marker");
  const std::string_view source = headers().get("x-amz-copy-source");
  if (!source.ends_with("?versionId=")) return;
  if (!rewritten_) rewritten_ = *sent_;
  rewritten_->headers.set("x-amz-copy-source", std::string{source.substr(0, source.rfind('?'))});
}

bool is_v2_signed_header(std::string_view name) {
  return name.starts_with("x-amz-") || name == "content-type" || name == "content-md5";
}

}  // namespace predastore::s3
