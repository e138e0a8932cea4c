#include "copy/policy/policy_translation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "access/policy/parse.h"
#include "copy/policy/statement_translation.h"

namespace predastore::importer {
namespace {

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

}  // namespace predastore::importer
