#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "copy/policy/minio_statement.h"
#include "copy/policy/policy_translation.h"

namespace predastore::importer {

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

// Returns the statements that replace `source`, and records the changes in `translation`. `number`
// counts from 1.
std::vector<LocalStatement> translate_statement(const MinioStatement& source, std::size_t number,
                                                const TranslationScope& scope,
                                                PolicyTranslation& translation);

}  // namespace predastore::importer
