#include "lifecycle/lifecycle_xml.h"

#include <fmt/format.h>

#include <array>
#include <limits>
#include <utility>

#include "base/parse.h"
#include "base/text.h"
#include "digest/hash.h"
#include "lifecycle/validation.h"
#include "s3wire/dates.h"
#include "s3wire/settings/schema.h"
#include "s3wire/tagging.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

namespace lifecycle_schema {

constexpr auto kTag = std::to_array<ElementRule>({{"Key", 1}, {"Value", 1}});
constexpr auto kAnd = std::to_array<ElementRule>({{"Prefix"},
                                                  {"Tag", 0, kBucketTagsMax, kTag},
                                                  {"ObjectSizeGreaterThan"},
                                                  {"ObjectSizeLessThan"}});
constexpr auto kFilter = std::to_array<ElementRule>({{"Prefix"},
                                                     {"Tag", 0, 1, kTag},
                                                     {"ObjectSizeGreaterThan"},
                                                     {"ObjectSizeLessThan"},
                                                     {"And", 0, 1, kAnd}});
// ExpiredObjectAllVersions, DelMarkerExpiration and AllVersionsExpiration are extensions of MinIO.
// They are listed so that they get NotImplemented.
constexpr auto kExpiration = std::to_array<ElementRule>(
    {{"Days"}, {"Date"}, {"ExpiredObjectDeleteMarker"}, {"ExpiredObjectAllVersions"}});
constexpr auto kExtension = std::to_array<ElementRule>({{"Days"}, {"DeleteMarker"}});
constexpr auto kTransition = std::to_array<ElementRule>({{"Days"}, {"Date"}, {"StorageClass", 1}});
constexpr auto kNoncurrentExpiration =
    std::to_array<ElementRule>({{"NoncurrentDays", 1}, {"NewerNoncurrentVersions"}});
constexpr auto kNoncurrentTransition = std::to_array<ElementRule>(
    {{"NoncurrentDays", 1}, {"NewerNoncurrentVersions"}, {"StorageClass", 1}});
constexpr auto kAbort = std::to_array<ElementRule>({{"DaysAfterInitiation", 1}});
constexpr std::size_t kTransitionsMax = 16;
constexpr auto kRule = std::to_array<ElementRule>(
    {{"ID"},
     {"Status", 1},
     {"Prefix"},
     {"Filter", 0, 1, kFilter},
     {"Expiration", 0, 1, kExpiration},
     {"Transition", 0, kTransitionsMax, kTransition},
     {"NoncurrentVersionExpiration", 0, 1, kNoncurrentExpiration},
     {"NoncurrentVersionTransition", 0, kTransitionsMax, kNoncurrentTransition},
     {"AbortIncompleteMultipartUpload", 0, 1, kAbort},
     {"DelMarkerExpiration", 0, 1, kExtension},
     {"AllVersionsExpiration", 0, 1, kExtension}});
constexpr auto kRules = std::to_array<ElementRule>({{"Rule", 1, ElementRule::kAny, kRule}});
constexpr ElementRule kRoot{"LifecycleConfiguration", 1, 1, kRules};

}  // namespace lifecycle_schema

std::string_view trimmed_text(const Element& element) { return strip(element.text); }

// The schema's numbers are signed.
template <class Unsigned>
S3Result<std::optional<Unsigned>> number_in(const Element& parent, std::string_view name) {
  const Element* element = parent.find(name);
  if (element == nullptr) return std::optional<Unsigned>{};
  const std::string_view text = trimmed_text(*element);
  const auto parsed = parse_integer<std::make_signed_t<Unsigned>>(text);
  if (!parsed) return malformed_xml(fmt::format("{}/{} must be an integer", parent.name, name));
  const auto number = *parsed;
  if (number < 0)
    return invalid_argument(fmt::format("'{}' in {} must not be negative", name, parent.name), name,
                            text);
  return std::optional{static_cast<Unsigned>(number)};
}

S3Result<std::int64_t> read_rule_date(const Element& element) {
  std::string text{trimmed_text(element)};
  if (text.ends_with("+00:00")) text.replace(text.size() - 6, 6, "Z");
  const std::optional<std::int64_t> seconds =
      text.ends_with('Z') ? parse_http_date(text) : std::nullopt;
  if (!seconds) return malformed_xml("Date must be a time such as 2030-01-31T00:00:00Z");
  const std::size_t point = text.find('.');
  const bool has_fraction =
      point != std::string::npos && text.find_first_not_of('0', point + 1) != text.size() - 1;
  if (has_fraction || *seconds * 1000 % meta::kDayMs != 0)
    return invalid_argument("'Date' must be at midnight GMT", "Date", text);
  return *seconds * 1000;
}

S3Result<lifecycle::Step> read_step(const Element& element) {
  lifecycle::Step step;
  const std::string_view days = element.name.starts_with("Noncurrent") ? "NoncurrentDays" : "Days";
  PREDA_TRY(step.days, number_in<std::uint32_t>(element, days));
  PREDA_TRY(step.newer_versions, number_in<std::uint32_t>(element, "NewerNoncurrentVersions"));
  if (const Element* date = element.find("Date")) {
    PREDA_TRY(step.date_ms, read_rule_date(*date));
  }
  step.storage_class = element.text_of("StorageClass");
  return step;
}

S3Result<lifecycle::Filter> read_rule_filter(const Element& rule, MissingFilter missing) {
  lifecycle::Filter filter;
  const Element* conditions = rule.find("Filter");
  filter.is_legacy = rule.find("Prefix") != nullptr;
  if (missing == MissingFilter::matches_all && conditions == nullptr && !filter.is_legacy &&
      !rule.has_stray_text)
    return filter;
  if (filter.is_legacy == (conditions != nullptr))
    return S3Error{S3Code::MalformedXML, "A rule must have either a Filter or a Prefix"};
  if (conditions == nullptr) {
    filter.prefix = rule.text_of("Prefix");
    return filter;
  }
  const Element* conjunction = conditions->find("And");
  if (conditions->children.size() > 1)
    return S3Error{S3Code::MalformedXML, "A Filter must combine its conditions with And"};
  filter.is_conjunction = conjunction != nullptr;
  if (conjunction != nullptr) conditions = conjunction;
  // Ignoring the text of <Filter>logs/</Filter> would expire the whole bucket.
  if (conditions->has_stray_text || (filter.is_conjunction && conditions->children.empty()))
    return malformed_xml(conditions->name + " must contain elements, such as Prefix, and no text");
  PREDA_TRY(filter.size_greater_than,
            number_in<std::uint64_t>(*conditions, "ObjectSizeGreaterThan"));
  PREDA_TRY(filter.size_less_than, number_in<std::uint64_t>(*conditions, "ObjectSizeLessThan"));
  for (const Element& child : conditions->children) {
    if (child.name == "Prefix") filter.prefix = child.text;
    if (child.name != "Tag") continue;
    std::string tag =
        encode_tagging({{std::string{child.text_of("Key")}, std::string{child.text_of("Value")}}});
    PREDA_CHECK(parse_tagging_header(tag));
    filter.tags.push_back(std::move(tag));
  }
  return filter;
}

S3Error unsupported_element(std::string_view name) {
  return S3Error{S3Code::NotImplemented,
                 fmt::format("The lifecycle element {} is not implemented", name)};
}

S3Result<void> read_expiration(const Element& element, lifecycle::Rule& rule) {
  if (element.find("ExpiredObjectAllVersions") != nullptr)
    return unsupported_element("ExpiredObjectAllVersions");
  if (const Element* flag = element.find("ExpiredObjectDeleteMarker")) {
    const std::string_view text = trimmed_text(*flag);
    if (text != "true" && text != "false")
      return malformed_xml("ExpiredObjectDeleteMarker must be true or false");
    rule.expires_delete_markers = text == "true";
    if (element.children.size() == 1) return {};
  }
  PREDA_TRY(rule.expiration, read_step(element));
  return {};
}

S3Result<lifecycle::Rule> read_lifecycle_rule(const Element& element, MissingFilter missing) {
  lifecycle::Rule rule;
  rule.id = element.text_of("ID");
  const std::string_view status = element.text_of("Status");
  if (status != "Enabled" && status != "Disabled")
    return malformed_xml("Rule/Status must be Enabled or Disabled");
  rule.is_enabled = status == "Enabled";
  PREDA_TRY(rule.filter, read_rule_filter(element, missing));
  for (const Element& child : element.children) {
    if (child.name == "Expiration") {
      PREDA_CHECK(read_expiration(child, rule));
    } else if (child.name == "Transition") {
      PREDA_TRY(rule.transitions.emplace_back(), read_step(child));
    } else if (child.name == "NoncurrentVersionExpiration") {
      PREDA_TRY(rule.noncurrent_expiration, read_step(child));
    } else if (child.name == "NoncurrentVersionTransition") {
      PREDA_TRY(rule.noncurrent_transitions.emplace_back(), read_step(child));
    } else if (child.name == "AbortIncompleteMultipartUpload") {
      PREDA_TRY(rule.abort_upload_days, number_in<std::uint32_t>(child, "DaysAfterInitiation"));
    } else if (child.name == "DelMarkerExpiration" || child.name == "AllVersionsExpiration") {
      return unsupported_element(child.name);
    }
  }
  return rule;
}

S3Error violation_error(lifecycle::Violation violation) {
  switch (violation.kind) {
    case lifecycle::Violation::Kind::invalid_argument:
      return invalid_argument(std::move(violation.message), violation.argument_name,
                              violation.argument_value);
    case lifecycle::Violation::Kind::invalid_request:
      return {S3Code::InvalidRequest, std::move(violation.message)};
    case lifecycle::Violation::Kind::unsupported:
      return {S3Code::NotImplemented, std::move(violation.message)};
    case lifecycle::Violation::Kind::malformed: break;
  }
  return {S3Code::MalformedXML, std::move(violation.message)};
}

void write_rule_filter(XmlWriter& xml, const lifecycle::Filter& filter) {
  if (!filter.is_legacy) xml.open("Filter");
  if (filter.is_conjunction) xml.open("And");
  if (filter.prefix) xml.element("Prefix", ExactText{*filter.prefix});
  for (const std::string& tag : filter.tags) {
    const S3Result<Tags> decoded = parse_tagging_header(tag);
    if (!decoded) continue;  // it was validated before it was stored
    for (const auto& [key, value] : *decoded)
      xml.open("Tag").element("Key", ExactText{key}).element("Value", ExactText{value}).close();
  }
  if (filter.size_greater_than) xml.element("ObjectSizeGreaterThan", *filter.size_greater_than);
  if (filter.size_less_than) xml.element("ObjectSizeLessThan", *filter.size_less_than);
  if (filter.is_conjunction) xml.close();
  if (!filter.is_legacy) xml.close();
}

void write_step(XmlWriter& xml, std::string_view name, const lifecycle::Step& step) {
  xml.open(name);
  if (step.days)
    xml.element(name.starts_with("Noncurrent") ? "NoncurrentDays" : "Days",
                std::uint64_t{*step.days});
  if (step.date_ms) xml.element("Date", iso8601(*step.date_ms));
  if (step.newer_versions)
    xml.element("NewerNoncurrentVersions", std::uint64_t{*step.newer_versions});
  if (!step.storage_class.empty()) xml.element("StorageClass", ExactText{step.storage_class});
  xml.close();
}

}  // namespace

S3Result<lifecycle::Configuration> parse_lifecycle(std::string_view document,
                                                   MissingFilter missing) {
  PREDA_TRY(const Element root, parse_by(lifecycle_schema::kRoot, document));
  const std::string hash = to_hex(as_bytes(digest::sha256(document))).substr(0, 16);
  lifecycle::Configuration configuration;
  for (const Element& element : root.children) {
    PREDA_TRY(lifecycle::Rule rule, read_lifecycle_rule(element, missing));
    if (rule.id.empty()) rule.id = fmt::format("{}-{}", hash, configuration.rules.size() + 1);
    configuration.rules.push_back(std::move(rule));
  }
  if (auto violation = lifecycle::find_violation(configuration))
    return violation_error(*std::move(violation));
  return configuration;
}

std::string lifecycle_xml(const lifecycle::Configuration& configuration) {
  XmlWriter xml;
  xml.open_root("LifecycleConfiguration");
  for (const lifecycle::Rule& rule : configuration.rules) {
    xml.open("Rule").element("ID", ExactText{rule.id});
    write_rule_filter(xml, rule.filter);
    xml.element("Status", rule.is_enabled ? "Enabled" : "Disabled");
    for (const lifecycle::Step& step : rule.transitions) write_step(xml, "Transition", step);
    if (rule.expiration) write_step(xml, "Expiration", *rule.expiration);
    if (rule.expires_delete_markers.has_value())
      xml.open("Expiration")
          .element("ExpiredObjectDeleteMarker", *rule.expires_delete_markers)
          .close();
    for (const lifecycle::Step& step : rule.noncurrent_transitions)
      write_step(xml, "NoncurrentVersionTransition", step);
    if (rule.noncurrent_expiration)
      write_step(xml, "NoncurrentVersionExpiration", *rule.noncurrent_expiration);
    if (rule.abort_upload_days)
      xml.open("AbortIncompleteMultipartUpload")
          .element("DaysAfterInitiation", std::uint64_t{*rule.abort_upload_days})
          .close();
    xml.close();
  }
  xml.close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
