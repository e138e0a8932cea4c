#include "s3client/signing.h"

#include <fmt/format.h>

#include "base/text.h"
#include "digest/hash.h"

namespace predastore::s3client {
namespace {

std::string percent_encode(std::string_view text, std::string_view unreserved) {
  std::string encoded;
  for (const char c : text) {
    const bool is_alphanumeric =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (is_alphanumeric || unreserved.find(c) != std::string_view::npos) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

}  // namespace

// Not CURLOPT_AWS_SIGV4: the load generator needs the same signature without libcurl.
std::string sign_v4(const SigningInput& input, const Credentials& credentials) {
  std::string names;
  std::string lines;
  for (const auto& [name, value] : input.headers) {
    names.append(names.empty() ? "" : ";").append(name);
    lines.append(name).append(":").append(value).append("\n");
  }
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", input.method, input.path, input.query, lines, names,
                  input.headers.at("x-amz-content-sha256"));
  const std::string& timestamp = input.headers.at("x-amz-date");
  const std::string day = timestamp.substr(0, 8);
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, input.region);
  const std::string to_sign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", timestamp, scope,
                                          to_hex(as_bytes(digest::sha256(canonical))));
  std::string mac = "AWS4" + credentials.secret_access_key;
  const std::string_view steps[] = {day, input.region, "s3", "aws4_request", to_sign};
  for (const std::string_view step : steps) mac = digest::hmac_sha256(mac, step);
  return fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                     credentials.access_key_id, scope, names, to_hex(as_bytes(mac)));
}

std::string encode_path(std::string_view path) { return percent_encode(path, "-._~/"); }

std::string encode_query(const Query& query) {
  std::string encoded;
  for (const auto& [name, value] : query) {
    encoded.append(encoded.empty() ? "" : "&").append(percent_encode(name, "-._~"));
    encoded.append("=").append(percent_encode(value, "-._~"));
  }
  return encoded;
}

}  // namespace predastore::s3client
