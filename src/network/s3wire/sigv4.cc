#include "s3wire/sigv4.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text.h"
#include "digest/hash.h"
#include "env/utc.h"
#include "s3wire/query.h"

namespace predastore::s3 {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";
constexpr std::string_view kEmptySha256 =
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

constexpr std::size_t kUsualBytes = 512;  // of what is signed, without the path and the query

struct RawParameter {
  std::string_view name;
  std::string_view value;
};

std::vector<RawParameter> split_query(std::string_view query) {
  std::vector<RawParameter> parameters;
  while (!query.empty()) {
    const auto end = std::min(query.find('&'), query.size());
    const std::string_view piece = query.substr(0, end);
    query.remove_prefix(std::min(end + 1, query.size()));
    if (piece.empty()) continue;
    const auto equal = std::min(piece.find('='), piece.size());
    parameters.push_back({piece.substr(0, equal), piece.substr(std::min(equal + 1, piece.size()))});
  }
  return parameters;
}

std::string join_query(std::vector<std::pair<std::string, std::string>> parameters,
                       bool sorts_values = true) {
  if (sorts_values)
    std::ranges::sort(parameters);
  else
    std::ranges::stable_sort(parameters, {}, &std::pair<std::string, std::string>::first);
  std::string joined;
  for (const auto& [name, value] : parameters) {
    if (!joined.empty()) joined += '&';
    joined.append(name).append("=").append(value);
  }
  return joined;
}

bool is_signature_parameter(const SigV4Claim& claim, std::string_view raw_name) {
  return claim.is_presigned && decode_path(raw_name) == "X-Amz-Signature";
}

std::string raw_query(const SigV4Claim& claim, std::string_view query) {
  std::vector<std::pair<std::string, std::string>> parameters;
  for (const RawParameter& parameter : split_query(query)) {
    if (is_signature_parameter(claim, parameter.name)) continue;
    parameters.emplace_back(parameter.name, parameter.value);
  }
  // `mc admin` and `mc watch` sign the values of a repeated parameter in the order of the request.
  const bool has_events =
      std::ranges::any_of(parameters, [](const auto& each) { return each.first == "events"; });
  return join_query(std::move(parameters), !claim.region.empty() && !has_events);
}

// None when an escape is invalid.
std::optional<std::string> encoded_query(const SigV4Claim& claim, std::string_view query) {
  std::vector<std::pair<std::string, std::string>> parameters;
  for (const RawParameter& parameter : split_query(query)) {
    if (is_signature_parameter(claim, parameter.name)) continue;
    const auto name = decode_query(parameter.name);
    const auto value = decode_query(parameter.value);
    if (!name || !value) return std::nullopt;
    parameters.emplace_back(encode_uri(*name, false), encode_uri(*value, false));
  }
  return join_query(std::move(parameters));
}

// Runs of white space become one space.
void append_canonical_value(std::string_view value, std::string& out) {
  const auto is_blank = [](char c) { return c == ' ' || c == '\t'; };
  bool is_first = true;
  while (!value.empty()) {
    std::size_t end = 0;
    while (end < value.size() && !is_blank(value[end])) ++end;
    if (end > 0) {
      if (!is_first) out += ' ';
      out.append(value.substr(0, end));
      is_first = false;
    }
    value.remove_prefix(std::min(end + 1, value.size()));
  }
}

// What follows the query: the signed headers, their names, and the hash of the payload.
void append_canonical_tail(const SigV4Claim& claim, const http::RequestHead& head,
                           std::string_view payload_hash, std::string& request) {
  for (const std::string& name : claim.signed_headers) {
    request.append(name).append(":");
    bool is_first = true;
    for (const http::Header& header : head.headers.entries()) {
      if (!http::equal_ignoring_case(header.name, name)) continue;
      if (!is_first) request += ',';
      append_canonical_value(header.value, request);
      is_first = false;
    }
    request += '\n';
  }
  request += '\n';
  for (const std::string& name : claim.signed_headers) request.append(name).append(";");
  if (!claim.signed_headers.empty()) request.pop_back();
  request.append("\n").append(payload_hash);
}

std::string assemble(const SigV4Claim& claim, const http::RequestHead& head, std::string_view path,
                     std::string_view query, std::string_view payload_hash) {
  std::string request;
  request.reserve(path.size() + query.size() + kUsualBytes);
  request.append(head.method).append("\n").append(path).append("\n").append(query).append("\n");
  append_canonical_tail(claim, head, payload_hash, request);
  return request;
}

}  // namespace

std::string SigV4Claim::scope() const {
  std::string text;
  text.reserve(date.size() + region.size() + service.size() + terminator.size() + 3);
  text.append(date).append("/").append(region).append("/").append(service).append("/");
  return text.append(terminator);
}

std::string canonical_request(const SigV4Claim& claim, const http::RequestHead& head,
                              std::string_view payload_hash) {
  return assemble(claim, head, head.path(), raw_query(claim, head.query()), payload_hash);
}

std::vector<std::string> canonical_requests(const SigV4Claim& claim, const http::RequestHead& head,
                                            std::string_view payload_hash) {
  std::vector<std::string> forms{canonical_request(claim, head, payload_hash)};
  const auto path = decode_path(head.path());
  const auto query = encoded_query(claim, head.query());
  if (path && query) {
    std::string encoded = assemble(claim, head, encode_uri(*path, true), *query, payload_hash);
    if (encoded != forms[0]) forms.push_back(std::move(encoded));
  }
  return forms;
}

std::string string_to_sign(const SigV4Claim& claim, std::string_view canonical_request) {
  std::string text;
  text.reserve(kUsualBytes);
  text.append(kAlgorithm)
      .append("\n")
      .append(claim.timestamp)
      .append("\n")
      .append(claim.scope())
      .append("\n");
  return text.append(to_hex(as_bytes(digest::sha256(canonical_request))));
}

std::string signing_key(std::string_view secret, const SigV4Claim& claim) {
  std::string seed = "AWS4";
  seed.append(secret);
  const std::string of_date = digest::hmac_sha256(seed, claim.date);
  const std::string of_region = digest::hmac_sha256(of_date, claim.region);
  const std::string of_service = digest::hmac_sha256(of_region, claim.service);
  std::ranges::fill(seed, '\0');
  return digest::hmac_sha256(of_service, claim.terminator);
}

std::string signature_of(std::string_view signing_key, std::string_view string_to_sign) {
  return to_hex(as_bytes(digest::hmac_sha256(signing_key, string_to_sign)));
}

SigV4Claim client_claim(std::string access_key_id, std::string_view region,
                        std::string_view service, WallTime now) {
  SigV4Claim claim;
  claim.access_key_id = std::move(access_key_id);
  claim.timestamp = amz_date(now);
  claim.date = claim.timestamp.substr(0, 8);
  claim.region = region;
  claim.service = service;
  claim.terminator = "aws4_request";
  return claim;
}

std::string sign_claim(const SigV4Claim& claim, const http::RequestHead& head,
                       std::string_view secret, std::string_view payload_hash) {
  std::string signature =
      signature_of(signing_key(secret, claim),
                   string_to_sign(claim, canonical_request(claim, head, payload_hash)));
  if (claim.is_presigned) return signature;
  return fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", kAlgorithm,
                     claim.access_key_id, claim.scope(), fmt::join(claim.signed_headers, ";"),
                     signature);
}

void sign_request(http::RequestHead& head, const SigningCredentials& credentials,
                  const std::string& region, WallTime now) {
  SigV4Claim claim = client_claim(credentials.access_key_id, region, "s3", now);
  head.headers.add("x-amz-date", claim.timestamp);
  if (!credentials.session_token.empty())
    head.headers.add("x-amz-security-token", credentials.session_token);
  for (const http::Header& header : head.headers.entries())
    claim.signed_headers.push_back(http::to_lower(header.name));
  std::ranges::sort(claim.signed_headers);
  head.headers.add("authorization", sign_claim(claim, head, credentials.secret_access_key,
                                               head.headers.get("x-amz-content-sha256")));
}

ChunkSigner::ChunkSigner(std::string signing_key, const SigV4Claim& claim)
    : key_(std::move(signing_key)),
      prefix_(claim.timestamp + "\n" + claim.scope() + "\n"),
      previous_(claim.signature) {}

std::string ChunkSigner::sign(std::string_view algorithm, std::string_view hashes) {
  std::string text(algorithm);
  text.append("\n").append(prefix_).append(previous_).append("\n").append(hashes);
  previous_ = signature_of(key_, text);
  return previous_;
}

std::string ChunkSigner::sign_chunk(std::string_view sha256) {
  std::string hashes(kEmptySha256);
  hashes.append("\n").append(to_hex(as_bytes(sha256)));
  return sign("AWS4-HMAC-SHA256-PAYLOAD", hashes);
}

std::string ChunkSigner::sign_trailer(std::string_view sha256) {
  return sign("AWS4-HMAC-SHA256-TRAILER", to_hex(as_bytes(sha256)));
}

}  // namespace predastore::s3
