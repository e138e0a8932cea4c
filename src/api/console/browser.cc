#include "console/browser.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/parse.h"
#include "base/text.h"
#include "outbound/url.h"
#include "s3wire/query.h"

namespace predastore::console {
namespace {

constexpr std::string_view kHostPrefix = "__Host-";

std::optional<Origin> origin_of_host(const http::RequestHead& head, bool is_https) {
  return origin_of(fmt::format("{}://{}", is_https ? "https" : "http", head.headers.get("host")));
}

std::string_view cookie_value(const http::Headers& headers, std::string_view name) {
  for (std::string_view list : headers.all("cookie")) {
    while (!list.empty()) {
      const std::string_view pair = trim_blanks(take_until(list, ';'));
      if (pair.starts_with(name) && pair.substr(name.size()).starts_with('='))
        return pair.substr(name.size() + 1);
    }
  }
  return {};
}

}  // namespace

std::optional<Origin> origin_of(std::string_view url) {
  const auto parsed = outbound::parse_url(http::to_lower(url));
  if (!parsed) return std::nullopt;
  return Origin{parsed->is_https, parsed->authority, parsed->is_loopback};
}

bool is_safe_method(std::string_view method) { return method == "GET" || method == "HEAD"; }

bool is_same_origin(const http::RequestHead& head, const Options& options) {
  // Scripts cannot set this header. Browsers send it over HTTPS and to loopback hosts.
  const std::string_view site = head.headers.get("sec-fetch-site");
  if (!site.empty() && site != "same-origin" && site != "none") return false;
  const std::string* header = head.headers.find("origin");
  if (header == nullptr) return is_safe_method(head.method);
  const auto origin = origin_of(*header);
  if (!origin || (options.has_tls && !origin->is_https)) return false;
  return site == "same-origin" || origin == origin_of_host(head, origin->is_https) ||
         origin == origin_of(options.url);
}

Origin page_origin(const http::RequestHead& head, const Options& options) {
  for (const char* name : {"origin", "referer"}) {
    if (auto origin = origin_of(head.headers.get(name))) return *std::move(origin);
  }
  if (auto origin = origin_of(options.url)) return *std::move(origin);
  return origin_of_host(head, options.has_tls).value_or(Origin{});
}

Cookie::Cookie(std::string_view purpose, const Options& options)
    : name_(fmt::format("predastore-{}-{}", purpose, options.cluster_tag)),
      requires_https_(options.has_tls) {}

std::string_view Cookie::find(const http::Headers& headers) const {
  const std::string_view secure = cookie_value(headers, std::string{kHostPrefix} + name_);
  return !secure.empty() || requires_https_ ? secure : cookie_value(headers, name_);
}

std::string Cookie::header(const Origin& page, std::string_view value,
                           std::chrono::seconds lifetime) const {
  return fmt::format("{}{}={}; Path=/; Max-Age={}; HttpOnly; SameSite=Strict{}",
                     page.is_https ? kHostPrefix : std::string_view{}, name_, value,
                     lifetime.count(), page.is_https ? "; Secure" : "");
}

std::string attachment_header(std::string_view key) {
  key = key.substr(0, key.find_last_not_of('/') + 1);
  const std::string_view name = key.substr(key.rfind('/') + 1);
  if (name.empty()) return "attachment";
  return "attachment; filename*=UTF-8''" + s3::encode_uri(name, false);
}

}  // namespace predastore::console
