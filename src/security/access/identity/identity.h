#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "access/identity/access_state.h"
#include "access/policy/context.h"
#include "access/policy/evaluate.h"
#include "crypto/secret.h"

namespace predastore::meta::pb {
class SessionToken;
}

namespace predastore::access {

// Per node. 0: unlimited.
struct RateLimit {
  std::uint64_t requests_per_second = 0;
  std::uint64_t bytes_per_second = 0;
};

// The holder of a credential, with all policies that apply to it. Immutable; any thread.
struct Identity {
  using Type = policy::Caller::Type;

  Type type = Type::anonymous;
  std::string access_key_id{};
  crypto::Secret secret{};
  std::int64_t expires_ms = 0;  // 0: never

  Account account{};
  std::string name{};       // of the user or role; empty for root
  std::string unique_id{};  // of the user or role; the account id for root
  std::string arn{};        // of the root user, user or role session
  std::string role_arn{};
  RateLimit rate_limit{};  // shared by all identities with this unique_id
  // aws:username, aws:userid, aws:Principal*, aws:TokenIssueTime and a web identity's claims.
  policy::MapContext context = policy::MapContext{};

  std::vector<policy::PolicyPtr> identity_policies{};
  policy::PolicyPtr boundary{};
  policy::PolicyPtr key_policy{};
  std::vector<policy::SessionPolicies> session_policies{};  // of each limited session in the chain
  std::shared_ptr<const meta::pb::SessionToken> session{};  // null for a long-term key
  // Of a session: the user, or the provider and subject, at the start of its chain.
  std::string source_principal{};
  std::string source_key_id{};
  std::vector<std::uint32_t> omitted_claims{};
  bool is_standby_key = false;  // a root key of the first account whose policy names kStandbyAction
  bool is_signed_in = false;    // a person's own session, not that of a key or role
  bool is_mirrored = false;     // derives from a record that the standby's source controls

  // The results refer to this object.
  policy::Caller caller() const {
    return {type, account.id, account.canonical_id, arn, role_arn, unique_id, omitted_claims};
  }
  policy::Policies policies() const {
    return {identity_policies, boundary.get(), key_policy.get(), session_policies};
  }
};

using IdentityPtr = std::shared_ptr<const Identity>;

struct Credential {
  enum class Status : std::uint8_t {
    valid,
    unknown_key,    // also disabled or expired
    invalid_token,  // altered, issued for another key, or revoked
    expired_token,
    sign_in_required,  // of a person who has not signed in recently
  };

  Status status = Status::unknown_key;
  IdentityPtr identity{};  // null unless valid
  AccessStatePtr state{};  // from which the identity was derived
};

}  // namespace predastore::access
