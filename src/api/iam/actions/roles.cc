#include "access/rules/policies.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"

namespace predastore::iam {

Result<void> create_role(Call& call) {
  PREDA_TRY(const std::string document, call.parameters.require("AssumeRolePolicyDocument"));
  PREDA_CHECK(access::set_trust_policy(call.state, call.entity, document));
  PREDA_CHECK(update_role(call));
  return create_entity(call);
}

Result<void> update_role(Call& call) {
  Entity& role = call.entity;
  PREDA_TRY(const std::uint32_t seconds,
            call.parameters.number("MaxSessionDuration", role.session_max_s(), {3600, 43200}));
  role.set_session_max_s(seconds);
  role.set_description(call.parameters.get("Description", role.description()));
  return {};
}

Result<void> update_role_description(Call& call) {
  PREDA_CHECK(update_role(call));
  return get_target(call);
}

Result<void> update_trust_policy(Call& call) {
  PREDA_TRY(const std::string document, call.parameters.require("PolicyDocument"));
  return access::set_trust_policy(call.state, call.entity, document);
}

// No role has an instance profile. Terraform checks this before it deletes a role.
Result<void> list_instance_profiles(Call& call) {
  return write_entities(call, "InstanceProfiles", {});
}

}  // namespace predastore::iam
