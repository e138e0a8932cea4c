#include "s3/logging/redaction.h"

#include <algorithm>
#include <cstddef>

#include "s3wire/query.h"

namespace predastore::s3 {
namespace {

// Consumes one character, however often it was percent-encoded, and returns it in lower case.
char take_decoded(std::string_view url, std::size_t& at) {
  char c = url[at++];
  while (c == '%') {
    const auto decoded = decode_path(std::string("%").append(url.substr(at, 2)));
    if (!decoded) break;
    c = decoded->front();
    at += 2;
  }
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

bool ends_with_credential_name(std::string_view text) {
  return text.ends_with("signature") || text.ends_with("security-token") ||
         text.ends_with("session-token") || text.ends_with("customer-key") ||
         text.ends_with("customer-key-md5");
}

}  // namespace

std::string redact_credentials(std::string_view url) {
  std::string redacted;
  std::string decoded;
  std::size_t copied = 0;
  for (std::size_t at = 0; at < url.size();) {
    const char c = take_decoded(url, at);
    if (c == '=' && ends_with_credential_name(decoded)) {
      redacted.append(url.substr(copied, at - copied)).append("XXXX");
      at = std::min(url.find('&', at), url.size());
      copied = at;
    }
    decoded.push_back(c);
  }
  return redacted.append(url.substr(copied));
}

}  // namespace predastore::s3
