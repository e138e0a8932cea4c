#include "admin/buckets/rule_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "base/parse.h"
#include "lifecycle/lifecycle_xml.h"
#include "lifecycle/validation.h"
#include "s3wire/dates.h"
#include "s3wire/object_lock.h"
#include "s3wire/settings/cors.h"
#include "s3wire/settings/settings.h"
#include "s3wire/xml_writer.h"

namespace predastore::admin {
namespace {

using RuleTexts = std::vector<std::string>;

constexpr std::int32_t kRulePriorityMax = std::numeric_limits<std::int32_t>::max();
constexpr std::string_view kInvalidRuleCharacter = "a rule contains an invalid character";

Error invalid_rule(std::string_view reason) {
  return make_error(ErrorCode::InvalidArgument, std::string{reason});
}

// The user has not written XML, so AWS's sentence about it is omitted.
template <class T>
Result<T> from_s3_parser(s3::S3Result<T> parsed) {
  if (parsed) return *std::move(parsed);
  std::string_view text = parsed.error().text();
  const std::string preamble = s3::malformed_xml("").message;
  if (text.starts_with(preamble)) text.remove_prefix(preamble.size());
  return invalid_rule(text);
}

// XML cannot carry every text, and the stored rules must select the same objects.
template <class Rule>
Result<void> check_round_trip(const std::vector<Rule>& rules, const std::vector<Rule>& parsed) {
  if (std::ranges::count(rules, "", &Rule::id) > 0) return invalid_rule("a rule needs an id");
  if (std::ranges::is_permutation(rules, parsed)) return {};
  return invalid_rule(kInvalidRuleCharacter);
}

Result<s3::Tags> parse_rule_tags(const RuleTexts& texts) {
  s3::Tags tags;
  for (const std::string& text : texts) {
    const std::size_t at = text.find('=');
    if (at == std::string::npos || !tags.emplace(text.substr(0, at), text.substr(at + 1)).second)
      return invalid_rule("write each tag as KEY=VALUE, and use each key once");
  }
  for (const auto& tag : tags) {
    PREDA_CHECK(from_s3_parser(s3::parse_tagging_header(s3::encode_tagging({tag}))));
  }
  return tags;
}

void append_tag_texts(std::optional<RuleTexts>& texts, const s3::Tags& tags) {
  for (const auto& [key, value] : tags)
    (texts ? *texts : texts.emplace()).push_back(fmt::format("{}={}", key, value));
}

std::string rule_date_text(std::int64_t date_ms) { return s3::iso8601(date_ms).substr(0, 10); }

std::optional<std::int64_t> parse_rule_date_ms(std::string_view text) {
  const auto seconds = s3::parse_http_date(fmt::format("{}T00:00:00Z", text));
  if (!seconds || rule_date_text(*seconds * 1000) != text) return std::nullopt;
  return *seconds * 1000;
}

Result<std::vector<lifecycle::Step>> parse_transitions(const RuleTexts& texts, bool is_current) {
  std::vector<lifecycle::Step> steps;
  for (std::string_view rest : texts) {
    lifecycle::Step& step = steps.emplace_back();
    step.storage_class = take_until(rest, ':');
    const std::string_view time = take_until(rest, ':');
    step.days = parse_integer<std::uint32_t>(time);
    if (is_current)
      step.date_ms = parse_rule_date_ms(time);
    else
      step.newer_versions = parse_integer<std::uint32_t>(rest);
    if ((!step.days && !step.date_ms) || (!rest.empty() && !step.newer_versions))
      return invalid_rule("write each transition as CLASS:DAYS, such as STANDARD_IA:30");
    if (lifecycle::transition_rank(step.storage_class) == 0)
      return invalid_rule(
          "a transition needs a storage class, such as STANDARD_IA or GLACIER_IR. To move objects "
          "to a pool, run `predastore class set CLASS --pool POOL` first");
  }
  return steps;
}

std::optional<RuleTexts> transition_texts(const std::vector<lifecycle::Step>& steps) {
  if (steps.empty()) return std::nullopt;
  RuleTexts texts;
  for (const lifecycle::Step& step : steps) {
    std::string& text = texts.emplace_back(step.storage_class + ':');
    text += step.date_ms ? rule_date_text(*step.date_ms) : std::to_string(step.days.value_or(0));
    if (step.newer_versions) text += fmt::format(":{}", *step.newer_versions);
  }
  return texts;
}

Result<void> edit_filter(lifecycle::Filter& filter, const api::LifecycleRule& settings) {
  if (settings.prefix) filter.prefix = settings.prefix;
  if (settings.larger_than) filter.size_greater_than = settings.larger_than;
  if (settings.smaller_than) filter.size_less_than = settings.smaller_than;
  if (settings.tags) {
    PREDA_TRY(const s3::Tags tags, parse_rule_tags(*settings.tags));
    filter.tags.clear();
    for (const auto& tag : tags) filter.tags.push_back(s3::encode_tagging({tag}));
  }
  const std::array conditions{filter.prefix.has_value(), filter.size_greater_than.has_value(),
                              filter.size_less_than.has_value()};
  filter.is_conjunction = std::ssize(filter.tags) + std::ranges::count(conditions, true) > 1;
  return {};
}

std::optional<std::string> text_if_set(std::string_view text) {
  return text.empty() ? std::nullopt : std::optional<std::string>{text};
}

// One control character would keep most S3 clients from reading any rule of the bucket.
bool has_only_xml_text(std::string_view id, const api::LifecycleRule& settings) {
  for (const auto& texts : {settings.tags, settings.transitions, settings.noncurrent_transitions}) {
    if (texts && !std::ranges::all_of(*texts, s3::xml_can_carry)) return false;
  }
  return s3::xml_can_carry(id) && s3::xml_can_carry(settings.prefix.value_or(""));
}

// A browser sends SCHEME://HOST[:PORT] in lower case, so any other form would never match.
bool is_web_origin(std::string_view text) {
  const std::size_t at = text.find("://");
  if (at == 0 || at == std::string_view::npos) return false;
  return std::ranges::count(text, '/') == 2 && !text.ends_with('/') &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_+:/*[]") ==
             std::string_view::npos;
}

}  // namespace

Result<void> edit_rule(lifecycle::Rule& rule, const api::LifecycleRule& settings) {
  if (!has_only_xml_text(rule.id, settings)) return invalid_rule(kInvalidRuleCharacter);
  rule.is_enabled = settings.enabled.value_or(rule.is_enabled);
  if (settings.expire_days || settings.expire_date) {
    const auto date_ms = parse_rule_date_ms(settings.expire_date.value_or(""));
    if (settings.expire_date && !date_ms) return invalid_rule("write the date as YYYY-MM-DD");
    rule.expiration = lifecycle::Step{settings.expire_days, date_ms};
  }
  if (settings.expire_delete_markers == true) rule.expires_delete_markers = true;
  if (settings.expire_delete_markers == false) rule.expires_delete_markers.reset();
  if (settings.noncurrent_expire_days || settings.keep_noncurrent) {
    lifecycle::Step step = rule.noncurrent_expiration.value_or(lifecycle::Step{});
    if (settings.noncurrent_expire_days) step.days = settings.noncurrent_expire_days;
    if (settings.keep_noncurrent) step.newer_versions = settings.keep_noncurrent;
    if (!step.days) return invalid_rule("specify after how many days noncurrent versions expire");
    rule.noncurrent_expiration = step;
  }
  if (settings.transitions) {
    PREDA_TRY(rule.transitions, parse_transitions(*settings.transitions, true));
  }
  if (const auto& texts = settings.noncurrent_transitions) {
    PREDA_TRY(rule.noncurrent_transitions, parse_transitions(*texts, false));
  }
  if (settings.abort_upload_days) rule.abort_upload_days = settings.abort_upload_days;
  return edit_filter(rule.filter, settings);
}

Result<void> edit_rule(replication::Rule& rule, const api::ReplicationRule& settings) {
  rule.is_enabled = settings.enabled.value_or(rule.is_enabled);
  rule.target = settings.target.value_or(rule.target);
  if (rule.target.empty()) return invalid_rule("specify the name of an s3 target");
  rule.bucket = settings.destination.value_or(rule.bucket);
  rule.prefix = settings.prefix.value_or(rule.prefix);
  if (settings.tags) {
    PREDA_TRY(rule.tags, parse_rule_tags(*settings.tags));
  }
  rule.sends_existing = settings.existing.value_or(rule.sends_existing);
  rule.sends_deletes = settings.deletes.value_or(rule.sends_deletes);
  rule.omits_kms_objects = !settings.kms_objects.value_or(!rule.omits_kms_objects);
  rule.storage_class = settings.storage_class.value_or(rule.storage_class);
  rule.kms_key_id = settings.kms_key.value_or(rule.kms_key_id);
  // A number that does not fit becomes negative, which the parser rejects.
  if (settings.priority) rule.priority = static_cast<std::int32_t>(*settings.priority);
  return {};
}

lifecycle::Rule& add_rule(lifecycle::Configuration& configuration, const std::string& id) {
  return configuration.rules.emplace_back(lifecycle::Rule{id});
}

replication::Rule& add_rule(replication::Configuration& configuration, const std::string& id) {
  replication::Rule rule{.id = id, .priority = 1, .sends_existing = true};
  for (const replication::Rule& other : configuration.rules)
    rule.priority = std::max(rule.priority, std::min(other.priority, kRulePriorityMax - 1) + 1);
  return configuration.rules.emplace_back(std::move(rule));
}

Result<void> validate_rules(lifecycle::Configuration& configuration) {
  if (configuration.rules.empty()) return {};
  if (configuration.minimum_size_mode.empty())
    configuration.minimum_size_mode = s3::kDefaultMinimumSize;
  if (const auto violation = lifecycle::find_violation(configuration))
    return invalid_rule(violation->message);
  const std::string document = s3::lifecycle_xml(configuration);
  if (document.size() > s3::kLifecycleXmlMaxBytes) return invalid_rule("the rules exceed 2 MiB");
  PREDA_TRY(const auto parsed, from_s3_parser(s3::parse_lifecycle(document)));
  return check_round_trip(configuration.rules, parsed.rules);
}

Result<void> validate_rules(replication::Configuration& configuration) {
  configuration.xml.clear();
  if (configuration.rules.empty()) return {};
  const std::string document = replication::configuration_xml(configuration);
  PREDA_TRY(auto parsed, from_s3_parser(replication::parse_configuration(document)));
  PREDA_CHECK(check_round_trip(configuration.rules, parsed.rules));
  configuration = std::move(parsed);
  return {};
}

api::LifecycleRule rule_settings(const lifecycle::Rule& rule) {
  const auto current = rule.expiration.value_or(lifecycle::Step{});
  const auto noncurrent = rule.noncurrent_expiration.value_or(lifecycle::Step{});
  api::LifecycleRule settings{
      .enabled = rule.is_enabled,
      .prefix = text_if_set(rule.filter.key_prefix()),
      .larger_than = rule.filter.size_greater_than,
      .smaller_than = rule.filter.size_less_than,
      .transitions = transition_texts(rule.transitions),
      .expire_days = current.days,
      .expire_delete_markers = rule.expires_delete_markers,
      .noncurrent_transitions = transition_texts(rule.noncurrent_transitions),
      .noncurrent_expire_days = noncurrent.days,
      .keep_noncurrent = noncurrent.newer_versions,
      .abort_upload_days = rule.abort_upload_days};
  if (current.date_ms) settings.expire_date = rule_date_text(*current.date_ms);
  for (const std::string& encoded : rule.filter.tags) {
    if (const auto tag = s3::parse_tagging_header(encoded)) append_tag_texts(settings.tags, *tag);
  }
  return settings;
}

api::ReplicationRule rule_settings(const replication::Rule& rule) {
  api::ReplicationRule settings{.enabled = rule.is_enabled,
                                .target = rule.target,
                                .destination = text_if_set(rule.bucket),
                                .prefix = text_if_set(rule.prefix),
                                .existing = rule.sends_existing,
                                .deletes = rule.sends_deletes,
                                .storage_class = text_if_set(rule.storage_class),
                                .kms_key = text_if_set(rule.kms_key_id),
                                .priority = static_cast<std::uint32_t>(rule.priority)};
  if (rule.omits_kms_objects) settings.kms_objects = false;
  append_tag_texts(settings.tags, rule.tags);
  return settings;
}

api::CorsRule cors_rule_for(std::vector<std::string> origins) {
  // A multipart upload needs the ETag of each part.
  return {std::move(origins), {"GET", "HEAD", "PUT", "POST", "DELETE"}, {"*"}, {"ETag"}};
}

Result<std::string> encode_cors_rules(const std::vector<api::CorsRule>& rules) {
  if (rules.empty()) return std::string{};
  s3::XmlWriter xml;
  xml.open_root("CORSConfiguration");
  for (const api::CorsRule& rule : rules) {
    if (rule.origins.empty() || rule.methods.empty())
      return invalid_rule("a CORS rule needs origins and methods");
    xml.open("CORSRule");
    for (const std::string& origin : rule.origins) {
      if (origin != "*" && !is_web_origin(origin))
        return invalid_rule(fmt::format(
            "invalid origin \"{}\". Use * or a form such as https://app.example.com:8443, in lower "
            "case and without a path or final slash",
            origin));
      if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80"))
        return invalid_rule(
            fmt::format("invalid origin \"{}\". Omit the default port, as browsers do", origin));
      xml.element("AllowedOrigin", origin);
    }
    for (const std::string& method : rule.methods) xml.element("AllowedMethod", method);
    for (const std::string& header : rule.headers) xml.element("AllowedHeader", header);
    for (const std::string& header : rule.expose_headers) xml.element("ExposeHeader", header);
    if (rule.max_age_seconds) xml.element("MaxAgeSeconds", std::uint64_t{*rule.max_age_seconds});
    xml.close();
  }
  if (xml.close().size() > s3::setting_named(kCorsDocument).size_max_bytes)
    return invalid_rule("the CORS rules are too large. Use a wildcard for similar origins");
  return from_s3_parser(s3::check_cors(std::move(xml).take()));
}

std::vector<api::CorsRule> decode_cors_rules(std::string_view document) {
  std::vector<api::CorsRule> rules;
  if (document.empty()) return rules;
  for (const s3::CorsRule& rule : s3::read_cors(document))
    rules.push_back({rule.origins, rule.methods, rule.headers, rule.exposed_headers,
                     parse_integer<std::uint32_t>(rule.max_age_seconds)});
  return rules;
}

Result<DefaultRetention> parse_default_retention(std::string_view text) {
  DefaultRetention retention;
  if (text == "none") return retention;
  const std::string_view mode = take_until(text, ':');
  const auto count = parse_integer<std::uint32_t>(text.substr(0, text.size() - 1)).value_or(0);
  if (mode == "governance") retention.mode = RetentionMode::governance;
  if (mode == "compliance") retention.mode = RetentionMode::compliance;
  if (text.ends_with('d')) retention.days = count;
  if (text.ends_with('y')) retention.years = count;
  if (retention.mode == RetentionMode::none || retention.days + retention.years == 0)
    return invalid_rule("write the default retention as governance:30d, compliance:7y, or none");
  return from_s3_parser(s3::parse_lock_configuration(s3::lock_configuration_xml(retention)));
}

std::string default_retention_text(const DefaultRetention& retention) {
  if (retention.mode == RetentionMode::none) return "none";
  return fmt::format("{}:{}{}",
                     retention.mode == RetentionMode::compliance ? "compliance" : "governance",
                     retention.days + retention.years, retention.years > 0 ? 'y' : 'd');
}

}  // namespace predastore::admin
