#include "access/bucket/acl.h"

#include <algorithm>
#include <array>

#include "base/parse.h"

namespace predastore::access {
namespace {

constexpr auto kPermissionNames =
    std::to_array<std::string_view>({"READ", "WRITE", "READ_ACP", "WRITE_ACP", "FULL_CONTROL"});

}  // namespace

std::string_view permission_name(Permission permission) {
  return kPermissionNames.at(static_cast<std::size_t>(permission));
}

std::optional<Permission> permission_named(std::string_view name) {
  const auto found = std::ranges::find(kPermissionNames, name);
  if (found == kPermissionNames.end()) return std::nullopt;
  return static_cast<Permission>(found - kPermissionNames.begin());
}

Acl Acl::private_to(const std::string& account) { return {{{account, Permission::full_control}}}; }

Acl Acl::decode(std::string_view stored) {
  Acl acl;
  while (!stored.empty()) {
    const std::string_view entry = take_until(stored, ',');
    const std::size_t equals = entry.find('=');
    const auto permission = permission_named(entry.substr(0, equals));
    if (permission && equals != std::string_view::npos)
      acl.grants.push_back({std::string{entry.substr(equals + 1)}, *permission});
  }
  return acl;
}

std::string Acl::encode() const {
  std::string stored;
  for (const Grant& grant : grants) {
    if (!stored.empty()) stored += ',';
    stored.append(permission_name(grant.permission)).append("=").append(grant.grantee);
  }
  return stored.empty() ? "none" : stored;
}

bool Acl::is_public() const { return std::ranges::any_of(grants, &Grant::is_public); }

bool Acl::grants_only_to(std::string_view account, std::string_view other_account) const {
  return std::ranges::all_of(grants, [&](const Grant& grant) {
    return grant.grantee == account || grant.grantee == other_account;
  });
}

policy::Policy Acl::to_policy(Permission permission, bool ignores_public) const {
  using Type = policy::Principal::Type;
  policy::Policy compiled{policy::PolicyKind::bucket, "an ACL"};
  policy::Statement& statement = compiled.statements.emplace_back();
  // The negation of an empty list matches everything.
  statement.actions.is_negated = true;
  statement.resources.is_negated = true;
  for (const Grant& grant : grants) {
    if (grant.permission != permission && grant.permission != Permission::full_control) continue;
    if (ignores_public && grant.is_public()) continue;
    Type type = Type::account;
    if (grant.is_public()) type = grant.grantee == kAllUsers ? Type::everyone : Type::authenticated;
    statement.principals.values.push_back({type, grant.grantee});
  }
  return compiled;
}

}  // namespace predastore::access
