#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/message.h"
#include "s3wire/settings/website.h"

// The addresses, redirects and error pages of websites, without I/O.
namespace predastore::s3 {

struct WebsiteUrl {
  bool is_secure = false;
  std::string host{};    // with its port
  std::string target{};  // path and query, as sent
  std::string bucket{};
  std::string key{};  // the decoded path without its first slash; may be empty

  // The host is BUCKET.DOMAIN for one of `domains`, or else the bucket's name.
  static S3Result<WebsiteUrl> parse(const http::RequestHead& head,
                                    const std::vector<std::string>& domains);

  bool is_directory() const { return key.empty() || key.ends_with('/'); }
  std::string directory_location() const;  // "/KEY/"
};

struct Redirect {
  unsigned status = 301;
  std::string location{};
};

// `error_status` is 0 before the object is read. Rules match the requested key, without the index
// suffix.
std::optional<Redirect> find_redirect(const Website& site, const WebsiteUrl& url,
                                      unsigned error_status);

// Percent-encodes the bytes that no URL may contain. Delimiters and escapes stay.
std::string escape_location(std::string_view url);

// `document_error` is the reason why the site's error document was not served.
std::string error_html(const S3Error& error, const std::optional<S3Error>& document_error,
                       std::string_view request_id, std::string_view host_id);

}  // namespace predastore::s3
