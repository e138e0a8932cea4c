#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/identity/identity.h"
#include "env/clock.h"

// The access decision of S3, IAM, STS and the console. Each API adds only its own condition keys
// and resource policies, so that a restriction holds on all of them.
namespace predastore::access {

// The global condition keys that describe how a request arrived.
struct RequestContext final : policy::Context {
  std::string source_ip{};  // empty: unknown
  bool is_secure = false;
  std::optional<std::string> user_agent{};
  std::optional<std::string> referer{};
  WallTime received{};
  std::string region{};

  Values find(std::string_view key) const override;
};

struct Resource {
  std::string_view arn;      // or "*"
  std::string_view account;  // aws:ResourceAccount; empty if the resource is the whole cluster
  std::string_view owner{};  // the account whose identity policies apply, if that is another one
  const policy::Policy* policy = nullptr;  // a bucket policy or trust policy
  const policy::Policy* acl = nullptr;
  bool policy_only_denies = false;
};

// `request` has the keys of a RequestContext and those of the API. The keys of the identity and of
// the resource are added. Pure. The result refers to the policies of `identity` and `resource`.
policy::Decision decide(const Identity& identity, std::string_view action, const Resource& resource,
                        const policy::Context& request);

}  // namespace predastore::access
