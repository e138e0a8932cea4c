#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "access/policy/policy.h"

namespace predastore::access::policy {

inline constexpr std::size_t kDocumentMaxBytes = 20 * 1024;

struct ParseOptions {
  PolicyKind kind = PolicyKind::identity;
  std::string name{};
  // Set when a bucket policy is submitted: its actions must be S3's, and its resources this
  // bucket's. Stored policies are compiled without it, so that they stay valid in every release.
  std::string bucket{};
  // Returns the unique id of the user or role that a Principal's ARN names, or nullopt to reject
  // the policy. Store the ids with the document, so that a new user with an old name inherits
  // nothing. Without this function, principals match by ARN.
  std::function<std::optional<std::string>(const std::string& arn)> bind_principal{};
};

// Compiles a policy document. Nothing unknown is ignored. Errors: NoSpace above kDocumentMaxBytes,
// otherwise InvalidArgument with "line L, column C: ...".
Result<PolicyPtr> parse_policy(std::string_view text, const ParseOptions& options);

}  // namespace predastore::access::policy
