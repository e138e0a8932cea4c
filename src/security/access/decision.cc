#include "access/decision.h"

#include "access/identity/session_token.h"

namespace predastore::access {
namespace {

class DecisionContext final : public policy::Context {
 public:
  DecisionContext(const Identity& identity, const Resource& resource, const Context& request)
      : identity_(identity), resource_(resource), request_(request) {}

  Values find(std::string_view key) const override {
    if (key == "aws:resourceaccount" || key == "s3:resourceaccount")
      return resource_.account.empty() ? Values{} : Values{std::string{resource_.account}};
    if (identity_.type == Identity::Type::anonymous) {
      if (key == "aws:principaltype") return {"Anonymous"};
      if (key == "aws:userid" || key == "aws:principalaccount") return {"anonymous"};
    }
    Values values = identity_.context.find(key);
    if (values.empty()) values = request_.find(key);
    return values;
  }

 private:
  const Identity& identity_;
  const Resource& resource_;
  const Context& request_;
};

}  // namespace

policy::Context::Values RequestContext::find(std::string_view key) const {
  const std::int64_t time_ms = received.time_since_epoch().count();
  if (key == "aws:sourceip" && !source_ip.empty()) return {source_ip};
  if (key == "aws:securetransport") return {is_secure ? "true" : "false"};
  if (key == "aws:useragent" && user_agent) return {*user_agent};
  if (key == "aws:referer" && referer) return {*referer};
  if (key == "aws:currenttime") return {policy_date(time_ms)};
  if (key == "aws:epochtime") return {std::to_string(time_ms / 1000)};
  if (key == "aws:requestedregion") return {region};
  if (key == "aws:viaawsservice") return {"false"};
  return {};
}

policy::Decision decide(const Identity& identity, std::string_view action, const Resource& resource,
                        const policy::Context& request) {
  policy::Policies policies = identity.policies();
  policies.resource = resource.policy;
  policies.acl = resource.acl;
  policies.resource_only_denies = resource.policy_only_denies;
  const DecisionContext keys{identity, resource, request};
  const std::string_view owner = resource.owner.empty() ? resource.account : resource.owner;
  return policy::evaluate({identity.caller(), action, resource.arn, owner, keys}, policies);
}

}  // namespace predastore::access
