#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

#include "events/rules.h"
#include "s3/operations/operations.h"

namespace predastore::s3 {
namespace {

using RuleTargets = std::map<std::string, std::optional<events::Target>>;

// The same for a missing target and for the target of another account.
S3Error unusable_destination(const events::Rule& rule) {
  return S3Error{S3Code::InvalidArgument,
                 fmt::format("Unable to validate the following destination configurations: {}. "
                             "Check the ARN, or ask an operator to add this target for the "
                             "bucket's account with "
                             "`predastore target create`",
                             rule.arn)}
      .with("ArgumentName1", rule.arn)
      .with("ArgumentValue1", "The target does not exist, or the bucket's account may not use it");
}

// The permission is checked first, so a caller without it learns nothing about a target.
Task<S3Result<RuleTargets>> fetch_usable_targets(Call& call, std::vector<events::Rule>& rules) {
  const Instant deadline = call.deadline();
  std::set<std::string> permitted;
  const auto authorize = [&]() -> S3Result<void> {
    for (const events::Rule& rule : rules) {
      if (!permitted.insert(rule.target).second) continue;
      PREDA_CHECK(call.permit.require_target(rule.target));
    }
    return {};
  };
  PREDA_CO_CHECK(authorize());
  PREDA_CO_CHECK(as_s3(co_await events::resolve_targets(call.buckets(), rules, deadline)));
  PREDA_CO_CHECK(authorize());  // the qualified names
  RuleTargets targets;
  for (const events::Rule& rule : rules) {
    const bool is_new = !targets.contains(rule.target);
    std::optional<events::Target>& target = targets[rule.target];
    if (is_new) {
      PREDA_CO_TRY(
          target, as_s3(co_await events::fetch_rule_target(call.buckets(), rule.target, deadline)));
    }
    if (!target || !events::matches_type(rule, *target) ||
        !events::allows_account(*target, call.permit.bucket_account()))
      co_return unusable_destination(rule);
  }
  co_return targets;
}

S3Result<std::vector<events::Rule>> parse_notification_rules(const Permit& permit,
                                                             std::string_view document) {
  const auto overlaps =
      permit.has_minio_profile() ? events::Overlaps::allowed : events::Overlaps::rejected;
  PREDA_TRY(std::vector<events::Rule> rules, events::parse_rules(document, overlaps));
  for (const events::Rule& rule : rules) {
    if (permit.bucket().strips_leading_slashes && rule.decoded_filter.prefix.starts_with('/'))
      return invalid_argument("No key of this bucket starts with /. Remove it from the prefix",
                              "FilterRule.Value", rule.filter.prefix);
  }
  return rules;
}

}  // namespace

Task<S3Result<Reply>> get_bucket_notification(Call& call) {
  std::string name{meta::kNotificationDocument};
  PREDA_CO_TRY(meta::BucketDocument document,
               as_s3(co_await call.buckets().get_bucket_document(call.bucket(), std::move(name),
                                                                 call.deadline())));
  PREDA_CO_CHECK(call.permit.confirm(document.incarnation));
  if (!document.value) co_return xml_reply(events::rules_xml({}));
  co_return xml_reply(*std::move(document.value));
}

Task<S3Result<Reply>> put_bucket_notification(Call& call) {
  PREDA_CO_TRY(const Buffer document, co_await read_document(call, events::kRulesXmlMaxBytes));
  events::RulesChange change{call.bucket()};
  PREDA_CO_TRY(change.rules, parse_notification_rules(call.permit, document.text()));
  PREDA_CO_TRY(const RuleTargets targets, co_await fetch_usable_targets(call, change.rules));
  const bool skips_test =
      http::equal_ignoring_case(call.headers().get("x-amz-skip-destination-validation"), "true");
  for (const events::Rule& rule : change.rules) {
    // As at AWS, a function gets no test event, so its handler can expect records.
    if (!skips_test && rule.destination != events::Destination::function &&
        targets.at(rule.target)->format == events::MessageFormat::aws)
      change.tested_targets.push_back(rule.target);
  }
  PREDA_CO_CHECK(as_s3(
      co_await events::store_rules(call.buckets(), std::move(change), call.event_deadline())));
  co_return Reply{};
}

}  // namespace predastore::s3
