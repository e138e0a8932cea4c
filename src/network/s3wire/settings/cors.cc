#include "s3wire/settings/cors.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/parse.h"
#include "s3wire/header_syntax.h"
#include "s3wire/range.h"
#include "s3wire/settings/schema.h"

namespace predastore::s3 {
namespace {

constexpr auto kRuleElements = std::to_array<ElementRule>({
    {"ID"},
    {"AllowedOrigin", 1, ElementRule::kAny},
    {"AllowedMethod", 1, ElementRule::kAny},
    {"AllowedHeader", 0, ElementRule::kAny},
    {"ExposeHeader", 0, ElementRule::kAny},
    {"MaxAgeSeconds"},
});
constexpr auto kRules = std::to_array<ElementRule>({{"CORSRule", 1, 100, kRuleElements}});
constexpr ElementRule kDocument{"CORSConfiguration", 1, 1, kRules};

constexpr std::size_t kIdMaxBytes = 255;
constexpr auto kMethods = std::to_array<std::string_view>({"GET", "PUT", "POST", "DELETE", "HEAD"});

S3Error invalid(std::string message) { return S3Error{S3Code::InvalidRequest, std::move(message)}; }

S3Result<void> check_element(const Element& element) {
  const auto stars = std::ranges::count(element.text, '*');
  if (element.name == "AllowedMethod" &&
      std::ranges::find(kMethods, element.text) == kMethods.end()) {
    return invalid("Found unsupported HTTP method in CORS config. Unsupported method is " +
                   element.text);
  }
  const bool may_have_star = element.name == "AllowedOrigin" || element.name == "AllowedHeader";
  if (may_have_star && stars > 1)
    return invalid(element.name + " \"" + element.text + "\" can not have more than one wildcard.");
  if (element.name == "ExposeHeader" && stars > 0) {
    return invalid("ExposeHeader \"" + element.text +
                   "\" contains wildcard. We currently do not support wildcard for ExposeHeader.");
  }
  const bool is_header = element.name == "AllowedHeader" || element.name == "ExposeHeader";
  if (is_header && !is_header_name(element.text))
    return invalid(element.name + " \"" + element.text + "\" is not a valid header name.");
  // It is sent back as it is.
  const bool is_number = element.name != "MaxAgeSeconds" || parse_decimal(element.text).has_value();
  if (!is_number) return malformed_xml("MaxAgeSeconds must be a whole number");
  if (element.name == "ID" && element.text.size() > kIdMaxBytes)
    return malformed_xml("ID must not exceed " + std::to_string(kIdMaxBytes) + " bytes");
  return {};
}

bool matches(std::string_view pattern, std::string_view text) {
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == text;
  const std::string_view tail = pattern.substr(star + 1);
  return text.size() >= star + tail.size() && text.starts_with(pattern.substr(0, star)) &&
         text.ends_with(tail);
}

bool matches_any(const std::vector<std::string>& patterns, std::string_view text) {
  return std::ranges::any_of(patterns, [&](const auto& pattern) { return matches(pattern, text); });
}

std::string joined(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) {
    if (!text.empty()) text += ", ";
    text += item;
  }
  return text;
}

// Of Access-Control-Request-Headers: names in lower case.
std::vector<std::string> requested_headers(const http::Headers& request) {
  std::vector<std::string> names;
  for (std::string_view list : request.all("access-control-request-headers")) {
    while (!list.empty()) {
      std::string name = http::to_lower(take_until(list, ','));
      std::erase_if(name, [](char c) { return c == ' ' || c == '\t'; });
      if (!name.empty()) names.push_back(std::move(name));
    }
  }
  return names;
}

// The first rule that allows all of it decides.
http::Headers headers_for(const CorsRules& rules, std::string_view origin, std::string_view method,
                          const std::vector<std::string>& wanted) {
  http::Headers answer;
  const auto allows = [&](const CorsRule& rule) {
    return matches_any(rule.origins, origin) &&
           std::ranges::find(rule.methods, method) != rule.methods.end() &&
           std::ranges::all_of(
               wanted, [&](const std::string& name) { return matches_any(rule.headers, name); });
  };
  const auto rule = std::ranges::find_if(rules, allows);
  if (rule == rules.end()) return answer;
  const auto allowed = std::ranges::find_if(
      rule->origins, [&](const std::string& pattern) { return matches(pattern, origin); });
  const bool is_everybody = *allowed == "*";
  answer.add("Access-Control-Allow-Origin", is_everybody ? "*" : std::string(origin));
  if (!is_everybody) answer.add("Access-Control-Allow-Credentials", "true");
  answer.add("Access-Control-Allow-Methods", joined(rule->methods));
  if (!wanted.empty()) answer.add("Access-Control-Allow-Headers", joined(wanted));
  if (!rule->exposed_headers.empty())
    answer.add("Access-Control-Expose-Headers", joined(rule->exposed_headers));
  if (!rule->max_age_seconds.empty()) answer.add("Access-Control-Max-Age", rule->max_age_seconds);
  answer.add("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
  return answer;
}

S3Error forbidden(std::string message, std::string_view method, Level level) {
  return S3Error{S3Code::AccessForbidden, std::move(message)}
      .with("Method", std::string(method))
      .with("ResourceType", level == Level::object ? "OBJECT" : "BUCKET");
}

}  // namespace

S3Result<std::string> check_cors(std::string_view document) {
  PREDA_TRY(const Element root, parse_by(kDocument, document));
  for (const Element& rule : root.children) {
    for (const Element& element : rule.children) {
      PREDA_CHECK(check_element(element));
    }
  }
  return to_xml(root);
}

CorsRules read_cors(std::string_view stored) {
  CorsRules rules;
  const S3Result<Element> root = parse_by(kDocument, stored);
  if (!root) return rules;
  for (const Element& element : root->children) {
    CorsRule& rule = rules.emplace_back();
    for (const Element& child : element.children) {
      if (child.name == "AllowedOrigin") rule.origins.push_back(child.text);
      if (child.name == "AllowedMethod") rule.methods.push_back(child.text);
      if (child.name == "AllowedHeader") rule.headers.push_back(http::to_lower(child.text));
      if (child.name == "ExposeHeader") rule.exposed_headers.push_back(child.text);
      if (child.name == "MaxAgeSeconds") rule.max_age_seconds = child.text;
    }
  }
  return rules;
}

S3Result<http::Headers> preflight_headers(const CorsRules* rules, const http::Headers& request,
                                          Level level) {
  const std::string* origin = request.find("origin");
  if (origin == nullptr) {
    return S3Error{S3Code::BadRequest, "Insufficient information. Origin request header needed."};
  }
  const std::string_view method = request.get("access-control-request-method");
  if (method.empty()) {
    return forbidden("Invalid Access-Control-Request-Method: null", "OPTIONS", level);
  }
  if (rules == nullptr || rules->empty())
    return forbidden("CORSResponse: CORS is not enabled for this bucket.", method, level);
  http::Headers answer = headers_for(*rules, *origin, method, requested_headers(request));
  if (answer.size() > 0) return answer;
  return forbidden(
      "CORSResponse: This CORS request is not allowed. This is usually because the evalution of "
      "Origin, request method / Access-Control-Request-Method or Access-Control-Request-Headers "
      "are not whitelisted by the resource's CORS spec.",
      method, level);
}

http::Headers cors_headers(const CorsRules& rules, std::string_view origin,
                           std::string_view method) {
  return headers_for(rules, origin, method, {});
}

http::Headers echoed_cors_headers(const http::Headers& request) {
  http::Headers answer;
  answer.add("Access-Control-Allow-Origin", std::string(request.get("origin")));
  answer.add("Access-Control-Allow-Credentials", "true");
  if (const std::string* method = request.find("access-control-request-method"))
    answer.add("Access-Control-Allow-Methods", *method);
  if (const auto wanted = requested_headers(request); !wanted.empty())
    answer.add("Access-Control-Allow-Headers", joined(wanted));
  // Browsers ignore the wildcard in a request with credentials.
  answer.add("Access-Control-Expose-Headers",
             "Accept-Ranges, Content-Disposition, Content-Encoding, Content-Range, Date, ETag, "
             "Retry-After, x-amz-bucket-region, x-amz-request-id, x-amz-version-id, *");
  answer.add("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
  return answer;
}

}  // namespace predastore::s3
