#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "copy/policy/minio_statement.h"

// MinIO's single admin: actions have no equivalents, so a translation has all of them or none.
namespace predastore::copy {

inline bool allows_all_administration(const MinioStatement& statement) {
  const auto is_all = [](const std::string& arn) { return arn == "*" || arn == "arn:aws:s3:::*"; };
  return !statement.is_deny && !statement.is_not_action && !statement.is_not_resource &&
         statement.conditions.empty() && std::ranges::count(statement.actions, "admin:*") > 0 &&
         std::ranges::all_of(statement.resources, is_all);
}

inline bool concerns_administration(const MinioStatement& statement) {
  return statement.is_not_action ||
         std::ranges::any_of(statement.actions, [](const std::string& action) {
           return action.starts_with('*') || action.starts_with("admin:");
         });
}

// `document` is that of a PolicyTranslation, and may be empty.
inline void add_administration(std::string& document, std::string_view effect) {
  if (document.empty()) {
    document = "{\"Version\":\"2012-10-17\",\"Statement\":[\n";
  } else {
    PREDA_ASSERT(document.ends_with("\n]}"));
    document.resize(document.rfind('\n'));
    document.append(",\n");
  }
  document.append(R"({"Effect":")").append(effect);
  document.append(R"(","Action":["iam:*","predastore:*"],"Resource":"*"})").append("\n]}");
}

}  // namespace predastore::copy
