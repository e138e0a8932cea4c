#pragma once

#include <optional>
#include <span>
#include <string>

#include "access/policy/policy.h"
#include "admin/api/permissions.h"

namespace predastore::admin {

// Why the action can match no request. As at AWS, an identity policy with such an action is valid,
// unless a complete Deny can never match.
std::optional<std::string> action_warning(const access::policy::Statement& statement,
                                          const access::policy::Pattern& action);

// Reports what saving the draft would reject, and its likely mistakes. It does not check that
// principals exist. `admin_actions` are the valid predastore: actions.
Result<api::PolicyValidation> lint_policy(const api::PolicyDraft& draft,
                                          std::span<const std::string> admin_actions);

}  // namespace predastore::admin
