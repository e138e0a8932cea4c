#include "copy/policy/minio_conditions.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "access/policy/condition.h"
#include "copy/policy/minio_patterns.h"

namespace predastore::copy {
namespace {

using ConditionOperator = access::policy::Operator;
using ConditionType = ConditionOperator::Type;

enum class KeyPresence : std::uint8_t {
  if_sent,
  always,  // in MinIO, with an empty value if the request has none
  user_name,
};

struct ConditionKeyRule {
  std::string_view key;  // ends with "/" if the name of a tag follows
  ConditionType type = ConditionType::string;
  KeyPresence presence = KeyPresence::if_sent;
};

constexpr std::string_view kExistingTagKey = "s3:ExistingObjectTag/";
constexpr std::string_view kMasterKeyConditionKey =
    "s3:x-amz-server-side-encryption-aws-kms-key-id";

// The keys that have the same values in both systems.
constexpr auto kConditionKeyRules = std::to_array<ConditionKeyRule>({
    {"aws:username", ConditionType::string, KeyPresence::user_name},
    {"aws:userid", ConditionType::string, KeyPresence::user_name},
    {"ldap:username", ConditionType::string, KeyPresence::user_name},
    {"aws:Referer", ConditionType::string, KeyPresence::always},
    {"aws:UserAgent", ConditionType::string, KeyPresence::always},
    {"s3:versionid", ConditionType::string, KeyPresence::always},
    {"s3:signatureversion", ConditionType::string, KeyPresence::always},
    {"s3:authType", ConditionType::string, KeyPresence::always},
    {"aws:SourceIp", ConditionType::ip},
    {"aws:SecureTransport", ConditionType::boolean},
    {"aws:CurrentTime", ConditionType::date},
    {"aws:EpochTime", ConditionType::number},
    {"s3:signatureAge", ConditionType::number},
    {"s3:prefix"},
    {"s3:delimiter"},
    {"s3:max-keys"},
    {"s3:max-keys", ConditionType::number},
    {"s3:x-amz-server-side-encryption"},
    {"s3:x-amz-server-side-encryption-customer-algorithm"},
    {kMasterKeyConditionKey},
    {"s3:x-amz-metadata-directive"},
    {"s3:x-amz-storage-class"},
    {"s3:object-lock-mode"},
    {"s3:object-lock-retain-until-date", ConditionType::date},
    {kExistingTagKey},
    {"s3:RequestObjectTag/"},
    {"s3:RequestObjectTagKeys"},
});

bool compares_strings(ConditionType type) {
  return type == ConditionType::string || type == ConditionType::string_ignoring_case ||
         type == ConditionType::glob;
}

const ConditionKeyRule* find_condition_rule(std::string_view key, ConditionType type) {
  for (const ConditionKeyRule& rule : kConditionKeyRules) {
    if (rule.key.ends_with('/') ? !key.starts_with(rule.key) : key != rule.key) continue;
    if (type == ConditionType::null && rule.presence == KeyPresence::if_sent) return &rule;
    if (rule.type == (compares_strings(type) ? ConditionType::string : type)) return &rule;
  }
  return nullptr;
}

// MinIO negates the result for the whole set of values, and AWS the result for each value. It
// ignores the qualifier of an operator that does not compare strings.
std::string local_operator_name(const MinioCondition& source, const ConditionOperator& op,
                                const ConditionKeyRule& rule) {
  std::string name = source.op.substr(source.op.find(':') + 1);
  if (!compares_strings(op.type) || rule.presence != KeyPresence::if_sent) return name;
  if (!op.is_negated) return source.op;
  return op.set == ConditionOperator::Set::all_values ? "ForAnyValue:" + name : name;
}

// Whether the condition holds for a request with this value, or without the key. Nullopt if the
// condition is not valid.
std::optional<bool> condition_holds(const MinioCondition& local, std::optional<std::string> value) {
  const auto op = ConditionOperator::parse(local.op);
  if (!op || local.values.empty()) return std::nullopt;
  access::policy::Condition condition{*op, "test:key"};
  for (const std::string& each : local.values) {
    if (!condition.add_value(each, true)) return std::nullopt;
  }
  access::policy::MapContext context;
  if (value) context.add(condition.key, *std::move(value));
  access::policy::MatchState state{context};
  return condition.holds(state);
}

}  // namespace

std::optional<ConditionTranslation> translate_condition(const MinioCondition& source,
                                                        std::string_view user_name_key) {
  const auto op = ConditionOperator::parse(source.op);
  const ConditionKeyRule* rule = op ? find_condition_rule(source.key, op->type) : nullptr;
  if (rule == nullptr) return std::nullopt;
  ConditionTranslation result{.uses_user_name = rule->presence == KeyPresence::user_name};
  if (result.uses_user_name && user_name_key.empty()) return std::nullopt;
  MinioCondition local{local_operator_name(source, *op, *rule), source.key};
  if (result.uses_user_name) local.key = user_name_key;
  for (const std::string& value : source.values) {
    const MinioPattern pattern = resolve_variables(value, user_name_key.empty());
    // Here the value of the key is the name of a master key, also if the request has its ARN.
    const bool is_arn = rule->key == kMasterKeyConditionKey && value.find(':') != std::string::npos;
    if (!pattern.is_exact || is_arn) return std::nullopt;
    result.uses_user_name = result.uses_user_name || pattern.uses_user_name;
    local.values.push_back(render_pattern(pattern.text, user_name_key));
  }

  // The two systems can disagree about a request without the key.
  const std::optional<bool> holds_here = condition_holds(local, std::nullopt);
  if (!holds_here) return std::nullopt;
  bool holds_in_minio = *holds_here;
  if (rule->presence == KeyPresence::always)
    holds_in_minio = condition_holds(local, "").value_or(false);
  else if (op->type == ConditionType::number || op->type == ConditionType::date)
    holds_in_minio = op->if_exists;
  result.holds_without_key = holds_in_minio;
  if (holds_in_minio && !*holds_here) local.op += "IfExists";
  result.conditions.push_back(std::move(local));
  if (!holds_in_minio && *holds_here) result.conditions.push_back({"Null", source.key, {"false"}});
  return result;
}

bool is_tag_condition_key(std::string_view key) {
  return key.starts_with(kExistingTagKey) || key.starts_with("s3:RequestObjectTag");
}

// MinIO has one set of tags for both keys: the stored tags for some actions, else the request's.
bool is_condition_valid_for(const MinioCondition& source, const ActionMapping& action) {
  if (action.target == ActionTarget::bucket || action.target == ActionTarget::service) return true;
  const std::string_view name = action.source();
  const bool has_stored_tags =
      name == "s3:GetObject" || name == "s3:GetObjectTagging" || name == "s3:DeleteObjectTagging";
  if (source.key.starts_with(kExistingTagKey)) return has_stored_tags || name == "s3:DeleteObject";
  return !is_tag_condition_key(source.key) || !has_stored_tags;
}

}  // namespace predastore::copy
