#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "access/policy/policy.h"

namespace predastore::access::policy {

// The names by which a policy's Principal can refer to the sender of a request.
struct Caller {
  enum class Type : std::uint8_t { anonymous, root, user, role_session, federated, service };

  Type type = Type::anonymous;
  std::string_view account{};
  std::string_view canonical_id{};  // of the account
  std::string_view arn{};           // of the user, session or OIDC provider; a service's name
  std::string_view role_arn{};
  std::string_view unique_id{};  // of the user or role
  // The key_digest() of each claim that did not fit into the session. A test of such a key matches
  // in a Deny, and never in an Allow.
  std::span<const std::uint32_t> omitted_keys{};
};

struct Request {
  Caller caller;
  std::string_view action;            // "s3:GetObject"
  std::string_view resource;          // an ARN, or "*"
  std::string_view resource_account;  // the owner of the resource
  const Context& context;
};

// The policies of one session. One of them must allow a request.
using SessionPolicies = std::vector<PolicyPtr>;

// Everything that applies to one request.
struct Policies {
  std::span<const PolicyPtr> identity{};  // of the user and its groups, or of the role
  const Policy* boundary = nullptr;
  const Policy* key = nullptr;  // limits an access key, whatever else allows the request
  std::span<const SessionPolicies> sessions{};  // of a chain; each session limits the request
  const Policy* resource = nullptr;             // a bucket policy or trust policy
  const Policy* acl = nullptr;
  // Only the Deny statements of `resource` count: the public access block overrides it, or the
  // object belongs to another account than the bucket.
  bool resource_only_denies = false;
};

struct Decision {
  enum class Reason : std::uint8_t {
    allowed,
    account_root,
    explicit_deny,
    no_identity_policy,
    no_resource_policy,
    outside_boundary,
    outside_key_policy,
    outside_session_policy,
    too_complex,
    account_disabled,
  };

  Reason reason = Reason::no_identity_policy;
  // The deciding statement for `allowed` and `explicit_deny`. Valid as long as the policies are.
  const Policy* policy = nullptr;
  const Statement* statement = nullptr;

  bool is_allowed() const { return reason == Reason::allowed || reason == Reason::account_root; }
  // For example: denied by statement 2 (Sid "NoDeletes", line 9) of policy "backup".
  std::string explain() const;
};

// AWS's policy evaluation logic. Pure, and safe on any thread. Requests use access::decide().
Decision evaluate(const Request& request, const Policies& policies);

}  // namespace predastore::access::policy
