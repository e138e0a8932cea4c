#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/identity/access_state.h"
#include "access/policy/parse.h"
#include "meta/access_records.h"

namespace predastore::access {

namespace pb = meta::pb;
namespace records = meta::access_records;
using Entity = pb::Entity;

// A stored record with its policies compiled. Immutable.
struct Record {
  std::string name{};
  pb::AccessRecord stored{};

  std::string arn{};                                 // of an entity
  Account account{};                                 // of an account record
  std::vector<policy::PolicyPtr> inline_policies{};  // of a user, group or role
  // A managed policy's default version, a role's trust policy, or a key's policy.
  policy::PolicyPtr document{};
  // Set if a policy does not compile. That policy then denies everything.
  std::optional<Error> policy_error{};
  // Names the first policy with a Deny that can never match, and the reason.
  std::optional<std::string> ineffective_denial{};

  const Entity& entity() const { return stored.entity(); }
  const pb::AccessKey& key() const { return stored.key(); }
  bool is_mirrored() const {
    return entity().is_mirrored() || key().is_mirrored() || stored.account().is_mirrored() ||
           stored.revoked().is_mirrored();
  }
};
using RecordPtr = std::shared_ptr<const Record>;

RecordPtr compile_record(pb::AccessRecord stored);
std::string arn_of(const Entity& entity);
std::string root_arn(std::string_view account);
// Empty unless `arn` is an IAM ARN.
std::string_view account_of_arn(std::string_view arn);

// As policy::parse_policy, but a syntax error has Reason::malformed_policy.
Result<policy::PolicyPtr> compile_policy(std::string_view text,
                                         const policy::ParseOptions& options = {});

// The managed policies arn:aws:iam::aws:policy/NAME, sorted by name. They are not stored.
inline constexpr std::string_view kAwsAccount = "aws";
const std::vector<RecordPtr>& aws_policies();

}  // namespace predastore::access
