#pragma once

#include "iam/call.h"

// The handlers of the action table. IAM actions are authorized before their handler runs.
namespace predastore::iam {

// Applies the parameters that all Create actions share to call.entity, and saves it.
Result<const Record*> save_new_entity(Call& call);

// entities.cc
Result<void> create_entity(Call& call);
Result<void> get_target(Call& call);
Result<void> rename_entity(Call& call);
Result<void> delete_target(Call& call);
Result<void> list_by_path(Call& call);
Result<void> tag_entity(Call& call);
Result<void> untag_entity(Call& call);
Result<void> list_tags(Call& call);

// account.cc
Result<void> get_user(Call& call);
Result<void> get_account_summary(Call& call);
Result<void> list_account_aliases(Call& call);

// access_keys.cc
// Sets the policy and the expiry that a new key inherits from the caller.
Result<void> inherit_limits(const Call& call, pb::AccessKey& key);
Result<void> create_access_key(Call& call);
Result<void> update_access_key(Call& call);
Result<void> delete_access_key(Call& call);
Result<void> list_access_keys(Call& call);

// absent_credentials.cc
Result<void> find_login_profile(Call& call);
Result<void> list_absent_credentials(Call& call);

// groups.cc
Result<void> get_group(Call& call);
Result<void> add_user_to_group(Call& call);
Result<void> remove_user_from_group(Call& call);
Result<void> list_groups_for_user(Call& call);

// roles.cc
Result<void> create_role(Call& call);
Result<void> update_role(Call& call);
Result<void> update_role_description(Call& call);
Result<void> update_trust_policy(Call& call);
Result<void> list_instance_profiles(Call& call);

// permissions.cc
Result<void> put_inline_policy(Call& call);
Result<void> get_inline_policy(Call& call);
Result<void> delete_inline_policy(Call& call);
Result<void> list_inline_policies(Call& call);
Result<void> attach_policy(Call& call);
Result<void> detach_policy(Call& call);
Result<void> list_attached_policies(Call& call);
Result<void> put_boundary(Call& call);
Result<void> delete_boundary(Call& call);

// managed_policies.cc
Result<void> create_policy(Call& call);
Result<void> list_policies(Call& call);
Result<void> list_entities_for_policy(Call& call);
Result<void> create_version(Call& call);
Result<void> get_version(Call& call);
Result<void> delete_version(Call& call);
Result<void> set_default_version(Call& call);
Result<void> list_versions(Call& call);

// providers.cc
Result<void> create_provider(Call& call);
Result<void> get_provider(Call& call);
Result<void> list_providers(Call& call);
Result<void> add_client_id(Call& call);
Result<void> remove_client_id(Call& call);
Result<void> update_thumbprints(Call& call);

// sessions.cc
Result<void> get_caller_identity(Call& call);
Result<void> get_session_token(Call& call);
Result<void> assume_role(Call& call);
Result<void> assume_role_with_web_identity(Call& call);

}  // namespace predastore::iam
