#include "copy/policy/policy_translation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "access/policy/context.h"
#include "access/policy/parse.h"
#include "copy/policy/minio_actions.h"
#include "copy/policy/minio_conditions.h"
#include "copy/policy/minio_patterns.h"
#include "copy/policy/minio_statement.h"

namespace predastore::copy {
namespace {

// Values by operator and key.
using LocalConditions = std::map<std::string, std::map<std::string, std::vector<std::string>>>;

struct LocalStatement {
  std::string sid{};
  bool is_deny = false;
  std::set<std::string> actions{};
  std::set<std::string> resources{};  // ARNs
  bool is_not_resource = false;
  LocalConditions conditions{};
};

struct TranslationScope {
  IdentityPolicyOptions identity{};
  const BucketRename* bucket = nullptr;  // set for a bucket policy
};

constexpr std::string_view kS3ResourcePrefix = "arn:aws:s3:::";

class StatementTranslator {
 public:
  StatementTranslator(const MinioStatement& source, std::size_t number,
                      const TranslationScope& scope, PolicyTranslation& translation)
      : source_(source), number_(number), scope_(scope), translation_(translation) {}

  std::vector<LocalStatement> run() {
    if (is_bucket_policy() && !applies_to_anonymous()) return {};
    select_actions();
    report_actions();
    if (actions_.empty()) return {};
    for (const MinioCondition& condition : source_.conditions) add_condition(condition);
    if (actions_.empty()) return {};
    if (is_bucket_policy()) conditions_["StringEquals"]["aws:PrincipalType"] = {"Anonymous"};
    for (const std::string& resource : source_.resources) add_resource(resource);
    if (source_.resources.empty()) {
      untranslated("the statement has no resource", "it applies to all resources");
      if (!source_.is_deny) return {};
    }

    if (denies_all_of_s3()) {
      resources_.objects.merge(resources_.buckets);
      emit({"s3:*"}, resources_.objects, conditions_);
    } else {
      std::set<std::string> upload_actions = take_upload_actions();
      for (const ActionMapping* action : actions_) emit_action(*action);
      emit_upload_actions(std::move(upload_actions));
    }
    restrict_copies();
    if (statements_.empty()) note("dropped: its resources match none of its actions");
    return std::move(statements_);
  }

 private:
  bool is_bucket_policy() const { return scope_.bucket != nullptr; }
  bool is_negated() const { return source_.is_not_resource || source_.resources.empty(); }
  std::string_view user_name_key() const {
    return is_bucket_policy() ? "" : scope_.identity.user_name_key;
  }
  bool covers(std::string_view action) const { return covers_action(source_, action); }
  bool has_action(std::string_view name) const {
    return std::ranges::count(actions_, name, &ActionMapping::name) > 0;
  }
  bool has_target(ActionTarget target) const {
    return std::ranges::count(actions_, target, &ActionMapping::target) > 0;
  }

  void note(std::string_view detail, bool is_restriction = false) {
    translation_.changes.push_back(
        {fmt::format("statement {}: {}", number_, detail), is_restriction});
  }
  void untranslated(std::string_view problem, std::string_view deny_effect,
                    std::string_view allow_effect = "dropped the Allow") {
    (source_.is_deny ? translation_.has_untranslated_deny : translation_.has_untranslated_allow) =
        true;
    if (translation_.first_untranslated.empty())
      translation_.first_untranslated = fmt::format("statement {}: {}", number_, problem);
    note(source_.is_deny ? fmt::format("{}; widened the Deny: {}", problem, deny_effect)
                         : fmt::format("{}; {}", problem, allow_effect),
         true);
  }

  bool applies_to_anonymous() {
    // For a principal, MinIO lets "?" match the end of the name.
    const auto matches = [](const std::string& pattern) {
      const std::size_t at = pattern.find_first_not_of('*');
      return !pattern.empty() && (at == std::string::npos || pattern[at] == '?');
    };
    if (std::ranges::any_of(source_.principals, matches)) return true;
    note("dropped: MinIO ignores the named principals of a bucket policy");
    return false;
  }

  bool selects(const ActionMapping& action) const {
    if (action.target == ActionTarget::service && is_bucket_policy()) return false;
    if (action.name == "s3:ListBucketVersions") {
      if (!source_.is_deny && scope_.identity.needs_both_list_actions)
        return covers(action.name) && covers("s3:ListBucket");
      return covers(action.name) || covers("s3:ListBucket");
    }
    // MinIO looks for s3:DeleteObjectVersion only in the Deny statements of identities.
    if (action.name == "s3:DeleteObjectVersion" && source_.is_deny && !is_bucket_policy() &&
        covers(action.name))
      return true;
    return covers(action.source());
  }

  void select_actions() {
    for (const ActionMapping& action : action_mappings()) {
      if (selects(action)) actions_.push_back(&action);
    }
    const bool lists_objects = covers("s3:ListBucket");
    if (lists_objects != covers("s3:ListBucketVersions")) {
      if (source_.is_deny)
        note(
            "denies listing versions, which MinIO denies only together with both s3:ListBucket "
            "and s3:ListBucketVersions",
            true);
      else if (scope_.identity.needs_both_list_actions)
        note("listing versions needs both s3:ListBucket and s3:ListBucketVersions", true);
      else if (!lists_objects)
        translation_.allows_only_version_listing = true;
    }
    if (!source_.is_deny) return;
    if (covers("s3:PutObjectTagging") && !covers("s3:PutObject"))
      note("the Deny of s3:PutObjectTagging also applies to uploads with tags", true);
    if (covers("s3:GetObjectTagging") && !covers("s3:GetObject"))
      note("the Deny of s3:GetObjectTagging also applies to copies of objects with tags", true);
  }

  void report_actions() {
    std::vector<std::string_view> administrative, unused, added;
    std::set<std::string> listed;
    bool is_explicit = !source_.is_not_action;
    for (const std::string& pattern : source_.actions) {
      listed.insert(access::policy::fold_case(pattern));
      if (!pattern.starts_with("s3:")) administrative.push_back(pattern);
      if (has_wildcard(pattern))
        is_explicit = false;
      else if (pattern.starts_with("s3:") && !has_action(pattern) &&
               std::ranges::count(actions_, pattern, &ActionMapping::source) == 0)
        unused.push_back(pattern);
    }
    if (source_.is_not_action) administrative = {"NotAction"};
    const bool is_lost = !source_.is_deny && !is_bucket_policy();
    if (!administrative.empty())
      note(fmt::format("dropped the administrative permissions of {}",
                       fmt::join(administrative, ", ")),
           is_lost);
    if (!unused.empty() && !source_.is_not_action)
      note(fmt::format("dropped {}: no effect in MinIO, or no such operation here",
                       fmt::join(unused, ", ")));
    for (const ActionMapping* action : actions_) {
      if (!listed.contains(access::policy::fold_case(action->name))) added.push_back(action->name);
    }
    if (is_explicit && !added.empty())
      note(fmt::format("added {}, which MinIO implies", fmt::join(added, ", ")));
    else if (!source_.is_deny && !added.empty())
      note(
          "listed the actions that MinIO allows; changes of ACLs, object ownership and public "
          "access blocks are not among them");
  }

  bool merge_conditions(const std::vector<MinioCondition>& added) {
    LocalConditions merged = conditions_;
    for (const MinioCondition& each : added) {
      if (merged[each.op].try_emplace(each.key, each.values).first->second != each.values)
        return false;
    }
    conditions_ = std::move(merged);
    return true;
  }

  void add_condition(const MinioCondition& condition) {
    const std::string name = fmt::format("the condition {} on {}", condition.op, condition.key);
    const auto is_invalid = [&](const ActionMapping* action) {
      return !is_condition_valid_for(condition, *action);
    };
    std::vector<std::string_view> invalid;
    for (const ActionMapping* action : actions_) {
      if (is_invalid(action)) invalid.push_back(action->name);
    }
    const auto local = translate_condition(condition, user_name_key());
    if (local && !invalid.empty()) {
      untranslated(fmt::format("{} has no equivalent for {}", name, fmt::join(invalid, ", ")),
                   "removed the condition", "dropped these actions");
      if (source_.is_deny) return;
      std::erase_if(actions_, is_invalid);
    }
    if (!local || !merge_conditions(local->conditions)) {
      untranslated(name + " has no equivalent", "removed the condition");
      if (!source_.is_deny) actions_.clear();
      return;
    }
    translation_.uses_user_name = translation_.uses_user_name || local->uses_user_name;
    if (is_tag_condition_key(condition.key))
      holds_without_tags_ = holds_without_tags_.value_or(true) && local->holds_without_key;
    const MinioCondition& first = local->conditions.front();
    if (first.op != condition.op || first.key != condition.key || first.values != condition.values)
      note(fmt::format("rewrote {} as {} on {}", name, first.op, first.key));
    if (local->conditions.size() > 1) note(name + " requires the key to be present, as in MinIO");
    if (condition.key == "aws:SourceIp")
      note("aws:SourceIp uses X-Forwarded-For only from trusted proxies");
  }

  void add_resource(const std::string& arn) {
    const bool may_widen = source_.is_deny != source_.is_not_resource;
    const bool is_any = arn == "*" || arn == "**";  // some releases export the second form
    MinioPattern pattern{"*", is_any};
    if (arn.starts_with(kS3ResourcePrefix))
      pattern = resolve_variables(arn.substr(kS3ResourcePrefix.size()), is_bucket_policy());
    if (!pattern.is_exact) {
      untranslated("the resource " + arn + " has no equivalent",
                   may_widen ? "replaced the unknown part with *" : "removed the exception",
                   may_widen ? "widened the exception" : "dropped the resource");
      if (!may_widen) return;
    }
    translation_.uses_user_name = translation_.uses_user_name || pattern.uses_user_name;
    if (is_bucket_policy()) {
      resources_.add_bucket_resource(pattern.text, scope_.bucket->source, scope_.bucket->local);
      return;
    }
    if (pattern.is_exact && !is_any && arn != arn_of(pattern.text))
      note(fmt::format("rewrote {} as {}", arn, arn_of(pattern.text)));
    resources_.add_identity_resource(pattern.text, may_widen);
    // Without its wildcards, the pattern would have matched a bucket.
    if (!pattern.is_exact && pattern.text.find('/') == std::string::npos)
      resources_.add_identity_resource(pattern.text + '/', may_widen);
    if (!has_target(ActionTarget::bucket)) return;
    ResourcePatterns own;
    own.add_identity_resource(pattern.text, may_widen);
    for (const std::string& bucket : own.buckets) {
      if (bucket != pattern.text && std::ranges::count(source_.resources, arn_of(bucket)) == 0)
        note(fmt::format("added {}, which {} matches in MinIO", arn_of(bucket), arn));
    }
    ResourcePatterns opposite;
    opposite.add_identity_resource(pattern.text, !may_widen);
    if (has_target(ActionTarget::object_by_bucket) &&
        own.objects_by_bucket != opposite.objects_by_bucket)
      note("reading the ACLs of objects may be denied, because of the wildcards of " + arn, true);
    if (own.buckets.empty() && pattern.text.find('/') == std::string::npos)
      note(arn + " matches no bucket, as in MinIO");
  }

  std::string arn_of(std::string_view pattern) const {
    return std::string{kS3ResourcePrefix} + render_pattern(pattern, user_name_key());
  }

  // Such a Deny keeps its wildcard, so that it also covers the actions that MinIO does not have.
  bool denies_all_of_s3() const {
    if (!source_.is_deny || is_negated() || source_.is_not_action) return false;
    const auto is_for_objects_only = [&](const std::string& pattern) {
      return pattern.find('/') != std::string::npos || resources_.buckets.contains(pattern);
    };
    const auto is_for_buckets_only = [&](const std::string& pattern) {
      return !has_wildcard(pattern) || resources_.objects.contains(pattern);
    };
    const auto is_denied = [&](const std::string& pattern) {
      return resources_.objects.contains(pattern);
    };
    return actions_.size() + (is_bucket_policy() ? 1U : 0U) == action_mappings().size() &&
           resources_.matches_service == resources_.objects.contains("*") &&
           std::ranges::all_of(resources_.objects, is_for_objects_only) &&
           std::ranges::all_of(resources_.buckets, is_for_buckets_only) &&
           std::ranges::all_of(resources_.objects_by_bucket, is_denied);
  }

  // MinIO stores the tags of an upload, and copies those of its source, without a permission for
  // tags. It lets anonymous callers set a retention only in an upload.
  std::set<std::string> take_upload_actions() {
    if (source_.is_deny) return {};
    std::set<std::string> actions;
    if (has_action("s3:PutObject") && !has_action("s3:PutObjectTagging"))
      actions.insert("s3:PutObjectTagging");
    if (has_action("s3:GetObject") && !has_action("s3:GetObjectTagging"))
      actions.insert({"s3:GetObjectTagging", "s3:GetObjectVersionTagging"});
    const auto is_retention = [](const ActionMapping* action) {
      return action->name == "s3:PutObjectRetention";
    };
    if (is_bucket_policy() && std::erase_if(actions_, is_retention) > 0)
      actions.insert("s3:PutObjectRetention");
    return actions;
  }

  void emit_upload_actions(std::set<std::string> actions) {
    if (actions.empty() || (resources_.objects.empty() && !is_negated())) return;
    note(fmt::format("allowed {} within uploads and copies only, as MinIO does",
                     fmt::join(actions, ", ")));
    LocalConditions conditions = conditions_;
    conditions["Null"]["s3:ObjectCreationOperation"] = {"false"};
    emit(std::move(actions), resources_.objects, conditions);
  }

  // MinIO decides a copy as if the source had no tags. Here the conditions see them.
  void restrict_copies() {
    if (!holds_without_tags_ || (!has_action("s3:GetObject") && !has_action("s3:PutObject")))
      return;
    note("a copy is decided both with and without the tags of its source", true);
    if (*holds_without_tags_ != source_.is_deny) return;
    std::vector<LocalStatement> changed = statements_;
    for (LocalStatement& statement : changed) {
      statement.conditions["Null"]["s3:x-amz-copy-source"] = {source_.is_deny ? "false" : "true"};
      if (!source_.is_deny) continue;
      for (auto& [op, keys] : statement.conditions)
        std::erase_if(keys, [](const auto& key) { return is_tag_condition_key(key.first); });
      std::erase_if(statement.conditions, [](const auto& block) { return block.second.empty(); });
    }
    if (!source_.is_deny) statements_.clear();
    std::ranges::move(changed, std::back_inserter(statements_));
  }

  void emit_action(const ActionMapping& action) {
    std::set<std::string> name{std::string{action.name}};
    if (action.target == ActionTarget::service) {
      // For emit(), a NotResource without exceptions is everything.
      if (resources_.matches_service != is_negated())
        emit(std::move(name), is_negated() ? std::set<std::string>{} : everything(), conditions_);
    } else if (action.target == ActionTarget::bucket) {
      emit(std::move(name), resources_.buckets, conditions_);
    } else if (action.target == ActionTarget::object) {
      emit(std::move(name), resources_.objects, conditions_);
    } else {
      emit(std::move(name), resources_.objects_by_bucket, conditions_);
    }
  }

  std::set<std::string> everything() const {
    if (!is_bucket_policy()) return {"*"};
    return {scope_.bucket->local, scope_.bucket->local + "/*"};
  }

  // Adds to an earlier statement if only the actions differ.
  void emit(std::set<std::string> actions, const std::set<std::string>& patterns,
            const LocalConditions& conditions) {
    if (patterns.empty() && !is_negated()) return;
    LocalStatement next{.is_deny = source_.is_deny,
                        .actions = std::move(actions),
                        .is_not_resource = is_negated() && !patterns.empty(),
                        .conditions = conditions};
    for (const std::string& pattern : patterns.empty() ? everything() : patterns)
      next.resources.insert(arn_of(pattern));
    for (LocalStatement& earlier : statements_) {
      if (earlier.resources == next.resources && earlier.is_not_resource == next.is_not_resource &&
          earlier.conditions == next.conditions) {
        earlier.actions.merge(next.actions);
        return;
      }
    }
    statements_.push_back(std::move(next));
  }

  const MinioStatement& source_;
  std::size_t number_;
  const TranslationScope& scope_;
  PolicyTranslation& translation_;
  std::vector<const ActionMapping*> actions_;
  LocalConditions conditions_;
  std::optional<bool> holds_without_tags_;  // set if a condition tests tags
  ResourcePatterns resources_;
  std::vector<LocalStatement> statements_;
};

// Returns the statements that replace `source`, and records the changes in `translation`. `number`
// counts from 1.
std::vector<LocalStatement> translate_statement(const MinioStatement& source, std::size_t number,
                                                const TranslationScope& scope,
                                                PolicyTranslation& translation) {
  // Releases of MinIO differ here, and the export does not name the release.
  const std::vector<std::string> all_resources{std::string{kS3ResourcePrefix} + '*'};
  MinioStatement effective = source;
  if (scope.bucket == nullptr && !source.is_not_action &&
      std::ranges::count(source.actions, "*") > 0 &&
      (source.is_not_resource || source.resources != all_resources)) {
    translation.changes.push_back(
        {fmt::format("statement {}: some MinIO releases ignore the resources of the action *; {}",
                     number,
                     source.is_deny ? "the Deny applies to all resources" : "the Allow keeps them"),
         true});
    if (source.is_deny) {
      effective.resources = all_resources;
      effective.is_not_resource = false;
    }
  }
  return StatementTranslator{effective, number, scope, translation}.run();
}

template <class Strings>
boost::json::array policy_array(const Strings& values) {
  boost::json::array array;
  for (const std::string& value : values) array.emplace_back(value);
  return array;
}

std::string statement_text(const LocalStatement& statement, bool has_principal) {
  boost::json::object object;
  if (!statement.sid.empty()) object["Sid"] = statement.sid;
  object["Effect"] = statement.is_deny ? "Deny" : "Allow";
  if (has_principal) object["Principal"] = "*";
  object["Action"] = policy_array(statement.actions);
  object[statement.is_not_resource ? "NotResource" : "Resource"] =
      policy_array(statement.resources);
  boost::json::object conditions;
  for (const auto& [op, keys] : statement.conditions) {
    boost::json::object& block = conditions[op].emplace_object();
    for (const auto& [key, values] : keys) block[key] = policy_array(values);
  }
  if (!conditions.empty()) object["Condition"] = std::move(conditions);
  return boost::json::serialize(object);
}

// One statement per line, because a denial names the line.
std::string policy_text(const std::vector<LocalStatement>& statements, bool has_principal) {
  std::vector<std::string> lines;
  lines.reserve(statements.size());
  for (const LocalStatement& statement : statements)
    lines.push_back(statement_text(statement, has_principal));
  return fmt::format("{{\"Version\":\"2012-10-17\",\"Statement\":[\n{}\n]}}",
                     fmt::join(lines, ",\n"));
}

std::vector<LocalStatement> merge_statement_resources(std::vector<LocalStatement> statements) {
  std::vector<LocalStatement> merged;
  std::map<std::tuple<bool, std::set<std::string>, LocalConditions>, std::size_t> positions;
  for (LocalStatement& statement : statements) {
    statement.sid.clear();
    std::size_t position = merged.size();
    if (!statement.is_not_resource) {
      const auto key = std::tuple{statement.is_deny, statement.actions, statement.conditions};
      position = positions.try_emplace(key, position).first->second;
    }
    if (position < merged.size())
      merged[position].resources.merge(statement.resources);
    else
      merged.push_back(std::move(statement));
  }
  return merged;
}

Result<PolicyTranslation> translate_minio_policy(std::string_view text,
                                                 const TranslationScope& scope) {
  PREDA_TRY(const std::vector<MinioStatement> sources, parse_minio_policy(text));
  PolicyTranslation translation;
  std::vector<LocalStatement> statements;
  std::set<std::string_view> sids;
  std::size_t number = 0;
  for (const MinioStatement& source : sources) {
    std::vector<LocalStatement> parts = translate_statement(source, ++number, scope, translation);
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (!parts.empty() && std::ranges::none_of(source.sid, is_control) &&
        sids.insert(source.sid).second)
      parts.front().sid = source.sid;
    std::ranges::move(parts, std::back_inserter(statements));
  }
  if (statements.empty()) return translation;

  access::policy::ParseOptions options;
  const bool is_for_bucket = scope.bucket != nullptr;
  if (is_for_bucket) {
    options = {.kind = access::policy::PolicyKind::bucket, .bucket = scope.bucket->local};
    translation.changes.push_back({"limited all statements to anonymous requests, as in MinIO"});
  }
  translation.document = policy_text(statements, is_for_bucket);
  if (translation.document.size() > access::policy::kDocumentMaxBytes) {
    translation.document =
        policy_text(merge_statement_resources(std::move(statements)), is_for_bucket);
    translation.changes.push_back({"merged statements that differ only in their resources"});
  }
  if (const auto parsed = access::policy::parse_policy(translation.document, options); !parsed)
    return make_error(parsed.error().code, "after the translation, " + parsed.error().detail);
  return translation;
}

}  // namespace

Result<PolicyTranslation> translate_identity_policy(std::string_view text,
                                                    const IdentityPolicyOptions& options) {
  return translate_minio_policy(text, {.identity = options});
}

Result<PolicyTranslation> translate_bucket_policy(std::string_view text,
                                                  const BucketRename& bucket) {
  return translate_minio_policy(text, {.bucket = &bucket});
}

}  // namespace predastore::copy
