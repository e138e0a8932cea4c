#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore::minio_admin {

struct PolicyDocument {
  std::string original{};             // as MinIO's clients read and write it
  std::string translated{};           // as IAM evaluates it
  bool drops_administration = false;  // an Allow of single admin: actions has no effect
};

// As `import iam`, but a policy that would lose a Deny or access to S3 is InvalidArgument.
Result<PolicyDocument> translate_policy(std::string_view text);

// An account stores a built-in policy when it first attaches it.
struct BuiltInPolicy {
  std::string name;
  PolicyDocument document;

  // By this release or an earlier one.
  bool is_translated_as(std::string_view stored) const;
};
std::span<const BuiltInPolicy> built_in_policies();
const BuiltInPolicy* find_built_in_policy(std::string_view name);

}  // namespace predastore::minio_admin
