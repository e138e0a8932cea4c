#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "access/policy/condition.h"
#include "access/policy/pattern.h"

namespace predastore::access::policy {

enum class PolicyKind : std::uint8_t {
  identity,  // also boundaries, key policies and session policies: no Principal
  bucket,    // also ACLs: Principal and Resource
  trust,     // of a role: no Resource
};

struct Principal {
  enum class Type : std::uint8_t {
    everyone,
    authenticated,  // only in ACLs
    account,
    canonical_user,
    arn,        // of a user, role or session
    unique_id,  // of a user or role
    federated,
    service,
  };
  Type type = Type::everyone;
  std::string name{};
};

// The values of Action, Resource or Principal, or of its "Not" form.
template <class T>
struct Element {
  std::vector<T> values{};
  bool is_negated = false;
};

struct Statement {
  std::string sid{};
  std::uint32_t line = 0;  // in the document
  bool is_deny = false;
  Element<Principal> principals{};
  Element<Pattern> actions{};  // in lower case
  Element<Pattern> resources{};
  std::vector<Condition> conditions{};
};

// A compiled policy document. Immutable, and shared between event loops.
struct Policy {
  PolicyKind kind = PolicyKind::identity;
  std::string name{};  // for explanations and the audit log
  std::vector<Statement> statements{};

  // Whether a condition or variable has a key that starts with `prefix` (in lower case).
  bool uses_key(std::string_view prefix) const;
  // AWS's meaning of "public": a statement allows everyone, and no condition restricts it to fixed
  // principals or networks.
  bool is_public() const;
};

using PolicyPtr = std::shared_ptr<const Policy>;

}  // namespace predastore::access::policy
