#include "s3/website/routing.h"

#include <fmt/format.h>

#include <utility>

#include "base/host_port.h"
#include "s3/router.h"
#include "s3wire/names.h"

namespace predastore::s3 {
namespace {

std::string redirect_origin(const RoutingRule& rule, const WebsiteUrl& url) {
  std::string_view protocol = rule.protocol;
  if (protocol.empty()) protocol = url.is_secure ? "https" : "http";
  return fmt::format("{}://{}", protocol, rule.host.empty() ? url.host : rule.host);
}

// The owner's replacement may contain '?' or '#'. The visitor's key is only ever data.
std::string redirect_path(const RoutingRule& rule, std::string_view key) {
  if (rule.new_key) return *rule.new_key;
  if (!rule.new_prefix) return encode_uri(key, true);
  return *rule.new_prefix + encode_uri(key.substr(rule.prefix.size()), true);
}

std::string html_item(std::string_view name, std::string_view text) {
  std::string item = fmt::format("<li>{}: ", name);
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || std::string_view{"<>&\"'"}.find(c) != std::string_view::npos)
      item += fmt::format("&#{};", unsigned{byte});
    else
      item += c;
  }
  return item + "</li>\n";
}

std::string html_items(const S3Error& error) {
  std::string items = html_item("Code", error.name()) + html_item("Message", error.text());
  for (const auto& [name, value] : error.details) items += html_item(name, value);
  return items;
}

}  // namespace

S3Result<WebsiteUrl> WebsiteUrl::parse(const http::RequestHead& head,
                                       const std::vector<std::string>& domains) {
  WebsiteUrl url{.host = std::string{head.headers.get("host")}, .target = head.target};
  Result<HostPort> address = parse_host_port(url.host, 80);
  if (!address || address->host.find(':') != std::string::npos)
    return S3Error{S3Code::InvalidRequest, "The Host header must name a bucket."};
  if (address->host.ends_with('.')) address->host.pop_back();
  url.bucket = bucket_of_host(address->host, domains).value_or(http::to_lower(address->host));
  if (!is_bucket_name(url.bucket))
    return S3Error{S3Code::NoSuchBucket}.with("BucketName", url.bucket);
  if (!head.path().starts_with('/')) return S3Code::InvalidURI;
  std::optional<std::string> decoded = decode_path(head.path().substr(1));
  if (!decoded) return S3Code::InvalidURI;
  url.key = *std::move(decoded);
  if (!url.key.empty()) {
    PREDA_CHECK(check_key(url.key));
  }
  return url;
}

// A browser would read "//name/" as another host.
std::string WebsiteUrl::directory_location() const {
  return "/" + encode_uri(key, !key.starts_with('/')) + "/";
}

std::optional<Redirect> find_redirect(const Website& site, const WebsiteUrl& url,
                                      unsigned error_status) {
  if (site.redirect_all)
    return Redirect{301, escape_location(redirect_origin(*site.redirect_all, url) + url.target)};
  for (const RoutingRule& rule : site.rules) {
    if (rule.error_status != error_status || !url.key.starts_with(rule.prefix)) continue;
    const std::string location = redirect_origin(rule, url) + "/" + redirect_path(rule, url.key);
    return Redirect{rule.redirect_status, escape_location(location)};
  }
  return std::nullopt;
}

std::string escape_location(std::string_view url) {
  std::string escaped;
  for (const char c : url) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte <= ' ' || byte >= 0x7f || std::string_view{"<>\"\\"}.find(c) != std::string_view::npos)
      escaped += fmt::format("%{:02X}", unsigned{byte});
    else
      escaped += c;
  }
  return escaped;
}

std::string error_html(const S3Error& error, const std::optional<S3Error>& document_error,
                       std::string_view request_id, std::string_view host_id) {
  std::string page = fmt::format(
      "<html>\n<head><title>{0} {1}</title></head>\n<body>\n<h1>{0} {1}</h1>\n"
      "<ul>\n{2}{3}{4}</ul>\n",
      error.status(), http::reason_of(error.status()), html_items(error),
      html_item("RequestId", request_id), html_item("HostId", host_id));
  if (document_error) {
    page += "<h3>An Error Occurred While Attempting to Retrieve a Custom Error Document</h3>\n";
    page += "<ul>\n" + html_items(*document_error) + "</ul>\n";
  }
  return page + "<hr/>\n</body>\n</html>\n";
}

}  // namespace predastore::s3
