#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "access/bucket/bucket_access.h"
#include "copy/settings/translation.h"
#include "events/rules.h"

namespace predastore::copy {
namespace {

// Empty if the bucket can use the target.
std::string rule_target_problem(const events::Rule& rule,
                                const std::optional<events::Target>& target,
                                const SettingsTranslation& translation) {
  using enum events::TargetType;
  const auto is_named = [&](events::TargetType type) { return name_of(type) == rule.target_type; };
  if (rule.has_minio_arn() &&
      std::ranges::none_of(std::array{webhook, kafka, nats, amqp, redis}, is_named))
    return fmt::format("{} targets are not supported. Use a webhook, Kafka, NATS, AMQP or Redis",
                       rule.target_type);
  const std::string& account = access::owning_account(*translation.identities, translation.owner);
  if (!target) {
    const bool is_first = account == translation.identities->first_account().id;
    return fmt::format("its target does not exist. Run `predastore target create {} URL{}{}`",
                       rule.target, rule.has_minio_arn() ? " --format minio" : "",
                       is_first ? "" : " --account " + account);
  }
  if (!events::matches_type(rule, *target))
    return fmt::format("target {} has the type {}. Replace it, or add a rule for another target",
                       rule.target, name_of(target->type));
  if (events::allows_account(*target, account)) return {};
  return fmt::format(
      "the bucket's account may not use its target. Run `predastore target set {} "
      "--account {}`, and repeat --account for the target's other accounts",
      rule.target, account);
}

// One invalid rule does not cost the others.
std::vector<events::Rule> parse_source_rules(SettingsTranslation& translation) {
  const std::string* response = translation.response(kNotificationSetting);
  if (response == nullptr) return {};
  const std::optional<s3::Element> root = parse_xml_tree(*response);
  if (!root || root->children.size() > meta::kFeedRulesMax) {
    translation.lose(kNotificationSetting,
                     fmt::format("not imported: expected an XML document with at most {} rules",
                                 meta::kFeedRulesMax));
    return {};
  }
  std::vector<events::Rule> rules;
  for (std::size_t i = 0; i < root->children.size(); ++i) {
    const s3::Element alone{root->name, {}, {root->children[i]}};
    auto parsed = events::parse_rules(s3::to_xml(alone), events::Overlaps::allowed);
    if (parsed)
      rules.push_back(std::move(parsed->front()));
    else
      translation.lose(kNotificationSetting,
                       fmt::format("rule {} is not imported: {}", i + 1, parsed.error().text()));
  }
  return rules;
}

void keep_source_rules(SettingsTranslation& translation, const std::vector<events::Rule>& rules) {
  if (rules.empty()) return;
  std::string document = events::rules_xml(rules);
  if (const auto together = events::parse_rules(document, events::Overlaps::allowed); !together) {
    translation.lose(kNotificationSetting,
                     fmt::format("not imported: {}", together.error().text()));
    return;
  }
  translation.result.documents[kNotificationSetting] = std::move(document);
  const auto is_read = [](std::string_view name) { return name.starts_with("s3:ObjectAccessed:"); };
  for (const events::Rule& rule : rules) {
    if (std::ranges::none_of(rule.events, is_read)) continue;
    translation.lose(kNotificationSetting,
                     fmt::format("the rule for {:?} is imported, but reads cause no "
                                 "s3:ObjectAccessed events",
                                 rule.arn));
  }
}

}  // namespace

void preview_notification_rules(SettingsTranslation& translation,
                                const std::set<std::string>& targets) {
  std::vector<events::Rule> kept;
  for (events::Rule& rule : parse_source_rules(translation)) {
    if (targets.contains(rule.target))
      kept.push_back(std::move(rule));
    else
      translation.lose(
          kNotificationSetting,
          fmt::format("the rule for {:?} has no target. Declare it with MINIO_NOTIFY_* variables",
                      rule.arn));
  }
  keep_source_rules(translation, kept);
}

Task<Result<void>> translate_notification_rules(meta::Client* metadata,
                                                SettingsTranslation* translation,
                                                Instant deadline) {
  std::vector<events::Rule> rules = parse_source_rules(*translation);
  if (rules.empty()) co_return Result<void>{};
  PREDA_CO_CHECK(co_await events::resolve_targets(*metadata, rules, deadline));
  std::vector<events::Rule> kept;
  for (events::Rule& rule : rules) {
    PREDA_CO_TRY(const auto target,
                 co_await events::fetch_rule_target(*metadata, rule.target, deadline));
    const std::string problem = rule_target_problem(rule, target, *translation);
    if (problem.empty())
      kept.push_back(std::move(rule));
    else
      translation->lose(kNotificationSetting,
                        fmt::format("the rule for {:?} is not imported: {}", rule.arn, problem));
  }
  keep_source_rules(*translation, kept);
  co_return Result<void>{};
}

}  // namespace predastore::copy
