#include <array>

#include "iam/action.h"
#include "iam/actions/handlers.h"

namespace predastore::iam {
namespace {
namespace table {

using enum Action::Mode;
constexpr Entity::Kind kUser = Entity::USER;
constexpr Entity::Kind kGroup = Entity::GROUP;
constexpr Entity::Kind kRole = Entity::ROLE;
constexpr Entity::Kind kPolicy = Entity::POLICY;
constexpr Entity::Kind kProvider = Entity::PROVIDER;

// docs/reference/iam.md lists the same actions.
constexpr auto kRows = std::to_array<Action>({
    {"CreateUser", create_entity, create, kUser, "Path PermissionsBoundary TAGS"},
    {"GetUser", get_user, read_self, kUser},
    {"UpdateUser", rename_entity, edit, kUser, "NewUserName NewPath"},
    {"DeleteUser", delete_target, write, kUser},
    {"ListUsers", list_by_path, list, kUser, "PathPrefix PAGE"},
    {"PutUserPolicy", put_inline_policy, edit, kUser, "PolicyName PolicyDocument"},
    {"GetUserPolicy", get_inline_policy, read, kUser, "PolicyName"},
    {"DeleteUserPolicy", delete_inline_policy, edit, kUser, "PolicyName"},
    {"ListUserPolicies", list_inline_policies, read, kUser, "PAGE"},
    {"AttachUserPolicy", attach_policy, edit, kUser, "PolicyArn"},
    {"DetachUserPolicy", detach_policy, edit, kUser, "PolicyArn"},
    {"ListAttachedUserPolicies", list_attached_policies, read, kUser, "PathPrefix PAGE"},
    {"PutUserPermissionsBoundary", put_boundary, edit, kUser, "PermissionsBoundary"},
    {"DeleteUserPermissionsBoundary", delete_boundary, edit, kUser},
    {"TagUser", tag_entity, edit, kUser, "TAGS"},
    {"UntagUser", untag_entity, edit, kUser, "TagKeys.member.N"},
    {"ListUserTags", list_tags, read, kUser, "PAGE"},

    {"CreateAccessKey", create_access_key, write_self, kUser},
    {"UpdateAccessKey", update_access_key, write_self, kUser, "AccessKeyId Status"},
    {"DeleteAccessKey", delete_access_key, write_self, kUser, "AccessKeyId"},
    {"ListAccessKeys", list_access_keys, read_self, kUser, "PAGE"},

    {"GetLoginProfile", find_login_profile, read_self, kUser},
    {"DeleteLoginProfile", find_login_profile, read_self, kUser},
    {"ListMFADevices", list_absent_credentials, read_self, kUser, "PAGE"},
    {"ListVirtualMFADevices", list_absent_credentials, list, kUser, "AssignmentStatus PAGE"},
    {"ListSSHPublicKeys", list_absent_credentials, read_self, kUser, "PAGE"},
    {"ListSigningCertificates", list_absent_credentials, read_self, kUser, "PAGE"},
    {"ListServiceSpecificCredentials", list_absent_credentials, read_self, kUser,
     "ServiceName PAGE"},

    {"CreateGroup", create_entity, create, kGroup, "Path"},
    {"GetGroup", get_group, read, kGroup, "PAGE"},
    {"UpdateGroup", rename_entity, edit, kGroup, "NewGroupName NewPath"},
    {"DeleteGroup", delete_target, write, kGroup},
    {"ListGroups", list_by_path, list, kGroup, "PathPrefix PAGE"},
    {"AddUserToGroup", add_user_to_group, write, kGroup, "UserName"},
    {"RemoveUserFromGroup", remove_user_from_group, write, kGroup, "UserName"},
    {"ListGroupsForUser", list_groups_for_user, read, kUser, "PAGE"},
    {"PutGroupPolicy", put_inline_policy, edit, kGroup, "PolicyName PolicyDocument"},
    {"GetGroupPolicy", get_inline_policy, read, kGroup, "PolicyName"},
    {"DeleteGroupPolicy", delete_inline_policy, edit, kGroup, "PolicyName"},
    {"ListGroupPolicies", list_inline_policies, read, kGroup, "PAGE"},
    {"AttachGroupPolicy", attach_policy, edit, kGroup, "PolicyArn"},
    {"DetachGroupPolicy", detach_policy, edit, kGroup, "PolicyArn"},
    {"ListAttachedGroupPolicies", list_attached_policies, read, kGroup, "PathPrefix PAGE"},

    {"CreateRole", create_role, create, kRole,
     "Path AssumeRolePolicyDocument Description MaxSessionDuration PermissionsBoundary TAGS"},
    {"GetRole", get_target, read, kRole},
    {"UpdateRole", update_role, edit, kRole, "Description MaxSessionDuration"},
    {"UpdateRoleDescription", update_role_description, edit, kRole, "Description"},
    {"UpdateAssumeRolePolicy", update_trust_policy, edit, kRole, "PolicyDocument"},
    {"DeleteRole", delete_target, write, kRole},
    {"ListRoles", list_by_path, list, kRole, "PathPrefix PAGE"},
    {"ListInstanceProfilesForRole", list_instance_profiles, read, kRole, "PAGE"},
    {"PutRolePolicy", put_inline_policy, edit, kRole, "PolicyName PolicyDocument"},
    {"GetRolePolicy", get_inline_policy, read, kRole, "PolicyName"},
    {"DeleteRolePolicy", delete_inline_policy, edit, kRole, "PolicyName"},
    {"ListRolePolicies", list_inline_policies, read, kRole, "PAGE"},
    {"AttachRolePolicy", attach_policy, edit, kRole, "PolicyArn"},
    {"DetachRolePolicy", detach_policy, edit, kRole, "PolicyArn"},
    {"ListAttachedRolePolicies", list_attached_policies, read, kRole, "PathPrefix PAGE"},
    {"PutRolePermissionsBoundary", put_boundary, edit, kRole, "PermissionsBoundary"},
    {"DeleteRolePermissionsBoundary", delete_boundary, edit, kRole},
    {"TagRole", tag_entity, edit, kRole, "TAGS"},
    {"UntagRole", untag_entity, edit, kRole, "TagKeys.member.N"},
    {"ListRoleTags", list_tags, read, kRole, "PAGE"},

    {"CreatePolicy", create_policy, create, kPolicy, "Path PolicyDocument Description TAGS"},
    {"GetPolicy", get_target, read, kPolicy},
    {"DeletePolicy", delete_target, write, kPolicy},
    {"ListPolicies", list_policies, list, kPolicy,
     "Scope OnlyAttached PathPrefix PolicyUsageFilter PAGE"},
    {"ListEntitiesForPolicy", list_entities_for_policy, read, kPolicy,
     "EntityFilter PathPrefix PolicyUsageFilter PAGE"},
    {"CreatePolicyVersion", create_version, edit, kPolicy, "PolicyDocument SetAsDefault"},
    {"GetPolicyVersion", get_version, read, kPolicy, "VersionId"},
    {"DeletePolicyVersion", delete_version, edit, kPolicy, "VersionId"},
    {"SetDefaultPolicyVersion", set_default_version, edit, kPolicy, "VersionId"},
    {"ListPolicyVersions", list_versions, read, kPolicy, "PAGE"},
    {"TagPolicy", tag_entity, edit, kPolicy, "TAGS"},
    {"UntagPolicy", untag_entity, edit, kPolicy, "TagKeys.member.N"},
    {"ListPolicyTags", list_tags, read, kPolicy, "PAGE"},

    {"CreateOpenIDConnectProvider", create_provider, create, kProvider,
     "ClientIDList.member.N ThumbprintList.member.N TAGS"},
    {"GetOpenIDConnectProvider", get_provider, read, kProvider},
    {"DeleteOpenIDConnectProvider", delete_target, write, kProvider},
    {"ListOpenIDConnectProviders", list_providers, list, kProvider},
    {"AddClientIDToOpenIDConnectProvider", add_client_id, edit, kProvider, "ClientID"},
    {"RemoveClientIDFromOpenIDConnectProvider", remove_client_id, edit, kProvider, "ClientID"},
    {"UpdateOpenIDConnectProviderThumbprint", update_thumbprints, edit, kProvider,
     "ThumbprintList.member.N"},
    {"TagOpenIDConnectProvider", tag_entity, edit, kProvider, "TAGS"},
    {"UntagOpenIDConnectProvider", untag_entity, edit, kProvider, "TagKeys.member.N"},
    {"ListOpenIDConnectProviderTags", list_tags, read, kProvider, "PAGE"},

    {"GetAccountSummary", get_account_summary, list, kUser},
    {"ListAccountAliases", list_account_aliases, list, kUser, "PAGE"},

    {"GetCallerIdentity", get_caller_identity, sts, kUser},
    {"GetSessionToken", get_session_token, session, kUser, "DurationSeconds"},
    {"AssumeRole", assume_role, session, kRole,
     "RoleArn RoleSessionName DurationSeconds Policy PolicyArns.member.N.arn ExternalId "
     "SourceIdentity TransitiveTagKeys.member.N TAGS"},
    {"AssumeRoleWithWebIdentity", assume_role_with_web_identity, web_session, kRole,
     "RoleArn RoleSessionName DurationSeconds Policy PolicyArns.member.N.arn WebIdentityToken"},
});

}  // namespace table
}  // namespace

std::span<const Action> actions() { return table::kRows; }

}  // namespace predastore::iam
