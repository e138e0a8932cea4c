#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "console/options.h"
#include "http/message.h"

// Origins and cookies. Pure.
namespace predastore::console {

inline constexpr std::string_view kCsrfHeader = "x-predastore-csrf";

struct Origin {
  bool is_https = false;
  std::string authority{};  // in lower case, without a default port
  bool is_loopback = false;

  std::string to_string() const { return (is_https ? "https://" : "http://") + authority; }
  bool operator==(const Origin&) const = default;
};
// The origin of an HTTP or HTTPS URL.
std::optional<Origin> origin_of(std::string_view url);

bool is_safe_method(std::string_view method);
// False if another page sent the request, or if it changes something and does not name its origin.
// SameSite is not enough: a page stored in a bucket on the same host is the same site.
bool is_same_origin(const http::RequestHead& head, const Options& options);
// The origin of the page, which differs from the listener's behind a proxy.
Origin page_origin(const http::RequestHead& head, const Options& options);

// One of the console's two cookies. On HTTPS its name has the prefix __Host-.
class Cookie {
 public:
  Cookie(std::string_view purpose, const Options& options);

  std::string_view find(const http::Headers& headers) const;  // empty if absent
  // The value of Set-Cookie. A lifetime of 0 deletes the cookie.
  std::string header(const Origin& page, std::string_view value,
                     std::chrono::seconds lifetime) const;

 private:
  std::string name_;
  bool requires_https_;
};

// Forces a download. The file name is the last segment of `key`.
std::string attachment_header(std::string_view key);

}  // namespace predastore::console
