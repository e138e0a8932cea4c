#include "s3wire/settings/website.h"

#include <array>
#include <optional>
#include <utility>

#include "s3wire/range.h"
#include "s3wire/settings/schema.h"

namespace predastore::s3 {
namespace {

constexpr auto kKey = std::to_array<ElementRule>({{"Key", 1, 1}});
constexpr auto kSuffix = std::to_array<ElementRule>({{"Suffix"}});
constexpr auto kRedirectAll = std::to_array<ElementRule>({{"HostName", 1, 1}, {"Protocol"}});
constexpr auto kCondition =
    std::to_array<ElementRule>({{"HttpErrorCodeReturnedEquals"}, {"KeyPrefixEquals"}});
constexpr auto kRedirect = std::to_array<ElementRule>({{"HostName"},
                                                       {"HttpRedirectCode"},
                                                       {"Protocol"},
                                                       {"ReplaceKeyPrefixWith"},
                                                       {"ReplaceKeyWith"}});
constexpr auto kRoutingRule =
    std::to_array<ElementRule>({{"Condition", 0, 1, kCondition}, {"Redirect", 1, 1, kRedirect}});
constexpr auto kRoutingRules =
    std::to_array<ElementRule>({{"RoutingRule", 1, ElementRule::kAny, kRoutingRule}});
constexpr auto kWebsite = std::to_array<ElementRule>({{"ErrorDocument", 0, 1, kKey},
                                                      {"IndexDocument", 0, 1, kSuffix},
                                                      {"RedirectAllRequestsTo", 0, 1, kRedirectAll},
                                                      {"RoutingRules", 0, 1, kRoutingRules}});
constexpr ElementRule kDocument{"WebsiteConfiguration", 1, 1, kWebsite};

constexpr std::size_t kRoutingRulesMax = 50;

S3Error invalid(std::string message) { return S3Error{S3Code::InvalidRequest, std::move(message)}; }

S3Result<void> check_protocol(const Element& redirect) {
  const Element* protocol = redirect.find("Protocol");
  if (protocol == nullptr || protocol->text == "http" || protocol->text == "https") return {};
  return invalid(
      "Invalid protocol, protocol can be http or https. If not defined the protocol "
      "will be selected automatically.");
}

bool is_redirect_code(std::uint64_t code) {
  return (code >= 301 && code <= 305) || code == 307 || code == 308;
}
bool is_error_code(std::uint64_t code) {
  return (code >= 400 && code <= 417) || (code >= 500 && code <= 505);
}

S3Result<void> check_code(const Element& parent, std::string_view name,
                          bool (*is_good)(std::uint64_t), std::string_view allowed) {
  const Element* element = parent.find(name);
  if (element == nullptr) return {};
  const std::optional<std::uint64_t> code = parse_decimal(element->text);
  if (code && is_good(*code)) return {};
  return invalid("The provided " + std::string(name) + " (" + element->text +
                 ") is not valid. Valid codes are " + std::string(allowed) + ".");
}

S3Result<void> check_routing_rule(const Element& rule) {
  if (const Element* condition = rule.find("Condition")) {
    if (condition->children.empty()) {
      return invalid(
          "Condition cannot be empty. To redirect all requests without a condition, the condition "
          "element shouldn't be present.");
    }
    PREDA_CHECK(check_code(*condition, "HttpErrorCodeReturnedEquals", is_error_code,
                           "400 to 417 and 500 to 505"));
  }
  const Element& redirect = *rule.find("Redirect");
  if (redirect.children.empty()) return malformed_xml("Redirect must not be empty");
  if (redirect.find("ReplaceKeyWith") != nullptr &&
      redirect.find("ReplaceKeyPrefixWith") != nullptr)
    return invalid("You can only define ReplaceKeyPrefix or ReplaceKey but not both.");
  PREDA_CHECK(check_protocol(redirect));
  return check_code(redirect, "HttpRedirectCode", is_redirect_code, "301 to 305, 307 and 308");
}

S3Result<void> check_index(const Element& root) {
  const Element* index = root.find("IndexDocument");
  if (index == nullptr) {
    return invalid_argument(
        "A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty",
        "IndexDocument", "null");
  }
  const std::string_view suffix = index->text_of("Suffix");
  if (!suffix.empty() && suffix.find('/') == std::string_view::npos) return {};
  return invalid_argument("The IndexDocument Suffix is not well formed", "IndexDocument", suffix);
}

RoutingRule read_routing_rule(const Element& redirect, const Element* condition) {
  const auto status = [](std::string_view text, unsigned fallback) {
    return static_cast<unsigned>(parse_decimal(text).value_or(fallback));
  };
  RoutingRule rule;
  if (condition != nullptr) {
    rule.prefix = condition->text_of("KeyPrefixEquals");
    rule.error_status = status(condition->text_of("HttpErrorCodeReturnedEquals"), 0);
  }
  rule.redirect_status = status(redirect.text_of("HttpRedirectCode"), 301);
  rule.protocol = redirect.text_of("Protocol");
  rule.host = redirect.text_of("HostName");
  if (const Element* key = redirect.find("ReplaceKeyWith")) rule.new_key = key->text;
  if (const Element* prefix = redirect.find("ReplaceKeyPrefixWith")) rule.new_prefix = prefix->text;
  return rule;
}

}  // namespace

S3Result<Website> read_website(std::string_view stored) {
  PREDA_TRY(const Element root, parse_by(kDocument, stored));
  Website site;
  if (const Element* redirect = root.find("RedirectAllRequestsTo"))
    site.redirect_all = read_routing_rule(*redirect, nullptr);
  if (const Element* index = root.find("IndexDocument"))
    site.index_suffix = index->text_of("Suffix");
  if (const Element* error = root.find("ErrorDocument")) site.error_key = error->text_of("Key");
  if (const Element* rules = root.find("RoutingRules")) {
    for (const Element& rule : rules->children)
      site.rules.push_back(read_routing_rule(*rule.find("Redirect"), rule.find("Condition")));
  }
  return site;
}

S3Result<std::string> check_website(std::string_view document, std::string_view /*bucket*/) {
  PREDA_TRY(const Element root, parse_by(kDocument, document));
  if (const Element* redirect = root.find("RedirectAllRequestsTo")) {
    if (root.children.size() > 1) {
      return invalid_argument(
          "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.",
          "RedirectAllRequestsTo", "not null");
    }
    PREDA_CHECK(check_protocol(*redirect));
    return to_xml(root);
  }
  PREDA_CHECK(check_index(root));
  if (const Element* rules = root.find("RoutingRules")) {
    if (rules->children.size() > kRoutingRulesMax) {
      return invalid(std::to_string(rules->children.size()) +
                     " routing rules provided, the number of routing rules in a website "
                     "configuration is limited to 50.");
    }
    for (const Element& rule : rules->children) {
      PREDA_CHECK(check_routing_rule(rule));
    }
  }
  return to_xml(root);
}

}  // namespace predastore::s3
