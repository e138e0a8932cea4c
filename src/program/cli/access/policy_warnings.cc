#include "cli/access/policy_warnings.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>

#include "access/policy/parse.h"
#include "admin/access/policy_lint.h"

namespace predastore::cli {

std::vector<std::string> policy_warnings(const access::policy::Policy& policy) {
  std::vector<std::string> warnings;
  for (const auto& statement : policy.statements) {
    for (const access::policy::Pattern& action : statement.actions.values) {
      if (const auto warning = admin::action_warning(statement, action))
        warnings.push_back(fmt::format("line {}: {}", statement.line, *warning));
    }
  }
  return warnings;
}

std::vector<std::string> manifest_warnings(const admin::api::Manifest& manifest) {
  std::vector<std::string> warnings;
  const auto check = [&](std::string_view section, const auto& entries) {
    for (const auto& [name, settings] : entries) {
      const std::optional<std::string>& document = settings.policy;
      const auto policy = access::policy::parse_policy(document.value_or(""), {});
      if (!policy) continue;  // the entry has no policy
      for (const std::string& warning : policy_warnings(**policy))
        warnings.push_back(fmt::format("policy of [{}.{}]: {}", section, name, warning));
    }
  };
  check("policies", manifest.policies);
  check("groups", manifest.groups);
  check("users", manifest.users);
  check("keys", manifest.keys);
  return warnings;
}

}  // namespace predastore::cli
