#include "access/policy/possible_actions.h"

#include <algorithm>

namespace predastore::access::policy {
namespace {

class ActionScan {
 public:
  explicit ActionScan(std::string_view action) : action_(fold_case(action)) {}

  bool has_allow(const Policy& policy) {
    bool is_found = false;
    for (const Statement& statement : policy.statements) {
      if (!covers(statement.actions)) continue;
      if (!statement.is_deny) is_found = true;
      if (statement.is_deny && statement.conditions.empty() && !statement.resources.is_negated &&
          std::ranges::any_of(statement.resources.values, &Pattern::matches_everything))
        is_always_denied_ = true;
    }
    return is_found;
  }

  bool has_allow(std::span<const PolicyPtr> policies) {
    return std::ranges::count_if(policies,
                                 [this](const PolicyPtr& each) { return has_allow(*each); }) > 0;
  }

  bool is_always_denied() const { return is_always_denied_; }  // by the policies scanned so far

 private:
  bool covers(const Element<Pattern>& actions) {
    const auto matches = [this](const Pattern& each) { return each.matches(action_, state_); };
    return std::ranges::any_of(actions.values, matches) != actions.is_negated;
  }

  std::string action_;
  MapContext no_keys_;
  MatchState state_{no_keys_};
  bool is_always_denied_ = false;
};

}  // namespace

bool can_be_allowed(const Caller& caller, const Policies& policies, std::string_view action) {
  ActionScan scan{action};
  if (!scan.has_allow(policies.identity) && caller.type != Caller::Type::root) return false;
  for (const Policy* limit : {policies.boundary, policies.key}) {
    if (limit != nullptr && !scan.has_allow(*limit)) return false;
  }
  for (const SessionPolicies& session : policies.sessions) {
    if (!scan.has_allow(session)) return false;
  }
  return !scan.is_always_denied();
}

}  // namespace predastore::access::policy
