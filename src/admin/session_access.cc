#include "admin/session_access.h"

#include <fmt/format.h>

#include <utility>

namespace predastore::admin {
namespace {

Result<void> check_sessions(const Route& route, std::span<const std::string> parameters,
                            const access::Identity& identity, const access::AccessState& state) {
  const Sessions sessions = route.options.sessions;
  const auto denied = [&route](std::string_view requirement) {
    return make_error(ErrorCode::Unauthorized,
                      fmt::format("{} requires {}", route.action, requirement));
  };
  if (sessions == Sessions::never) return denied("a certificate. Use the command line");
  const access::Account& account = identity.account;
  if (sessions == Sessions::own_account &&
      (parameters.empty() || parameters[0] == account.id || parameters[0] == account.name))
    return {};
  if (account.id != state.first_account().id)
    return denied("an identity of the cluster's first account");
  const bool is_root = identity.type == access::Identity::Type::root &&
                       identity.key_policy == nullptr && identity.session_policies.empty();
  if (sessions == Sessions::root && !is_root)
    return denied("a root key without a key policy. Other users can call the IAM API");
  return {};
}

}  // namespace

access::policy::Decision evaluate_for(const Caller& caller, std::string_view action,
                                      std::string_view resource) {
  const access::Identity& identity = *caller.identity;
  return access::policy::evaluate(
      {identity.caller(), action, resource, identity.account.id, *caller.context},
      identity.policies());
}

Result<std::string> authorize_session(const Route& route, std::span<const std::string> parameters,
                                      const Caller& caller, const access::AccessState& state) {
  if (route.options.sessions == Sessions::handler) return std::string{"allowed for all sessions"};
  PREDA_CHECK(check_sessions(route, parameters, *caller.identity, state));
  std::string resource = "*";
  if (route.path.starts_with("/v1/buckets/{"))
    resource = "arn:aws:s3:::" + (parameters.empty() ? resource : parameters[0]);
  const access::policy::Decision decision = evaluate_for(caller, route.action, resource);
  if (decision.is_allowed()) return decision.explain();
  return make_error(ErrorCode::Unauthorized,
                    fmt::format("{} is not authorized to perform {} on {}: {}", caller.name(),
                                route.action, resource, decision.explain()));
}

}  // namespace predastore::admin
