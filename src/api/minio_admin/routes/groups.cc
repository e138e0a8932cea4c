#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "access/rules/entities.h"
#include "importer/iam/iam_records.h"
#include "minio_admin/requests.h"
#include "minio_admin/route.h"
#include "minio_admin/routes/holder.h"
#include "s3wire/dates.h"

namespace predastore::minio_admin {
namespace {

// AccessDenied comes before XMinioAdminNoSuchGroup.
Result<const Record*> authorize_on_group(const Call& call, std::string_view action,
                                         const std::string& name) {
  PREDA_CHECK(call.authorize(action, {{"GroupName", name}}));
  return call.get(Entity::GROUP, name);
}

bool is_group_enabled(const Entity& group) {
  return access::find_named(group.inline_policies(), importer::kDisabledGroupPolicyName) == nullptr;
}

Result<void> change_group_status(const Call& call, const std::string& name, bool is_enabled) {
  const std::string_view action = is_enabled ? "DeleteGroupPolicy" : "PutGroupPolicy";
  PREDA_TRY(const Record* group, authorize_on_group(call, action, name));
  if (is_enabled && is_group_enabled(group->entity())) return {};
  Arguments arguments{{"GroupName", name}, {"PolicyName", importer::kDisabledGroupPolicyName}};
  if (!is_enabled) arguments.emplace_back("PolicyDocument", importer::kDenyEverythingPolicy);
  return call.perform(action, arguments);
}

Result<void> remove_group(const Call& call, const std::string& name) {
  PREDA_TRY(const Record* group, authorize_on_group(call, "DeleteGroup", name));
  if (!access::referrers_of(call.state, call.account(), group->entity().id()).empty())
    return call.fail("XMinioAdminGroupNotEmpty",
                     invalid("the group " + name + " is not empty. Remove its members first"));
  return delete_holder(call, group->entity());
}

Result<void> change_members(const Call& call, const MembersRequest& request) {
  const std::string_view action = request.is_removal ? "RemoveUserFromGroup" : "AddUserToGroup";
  PREDA_TRY(const Record* group, authorize_on_group(call, action, request.group));
  for (const std::string& member : request.members) {
    PREDA_TRY(const Record* user, call.get(Entity::USER, member));
    if (access::contains(user->entity().groups(), group->entity().id()) != request.is_removal)
      continue;
    PREDA_CHECK(call.perform(action, {{"GroupName", request.group}, {"UserName", member}}));
  }
  return {};
}

Result<void> update_group(const Call& call) {
  PREDA_TRY(const MembersRequest request, parse_members_request(call.request.body));
  call.audit("group", request.group);
  call.audit("members", fmt::format("{}", fmt::join(request.members, ",")));
  call.audit("isRemove", request.is_removal ? "true" : "false");
  if (request.is_removal && request.members.empty()) return remove_group(call, request.group);
  const bool is_new = !request.is_removal && call.find(Entity::GROUP, request.group) == nullptr;
  if (is_new) {
    PREDA_CHECK(call.perform("CreateGroup", {{"GroupName", request.group}}));
  }
  if (!is_new || !request.members.empty()) {
    PREDA_CHECK(change_members(call, request));
  }
  // Only set-group-status enables a group.
  if (request.is_enabled.value_or(true)) return {};
  return change_group_status(call, request.group, false);
}

Result<void> set_group_status(const Call& call) {
  PREDA_TRY(const std::string name, call.parameter("group"));
  PREDA_TRY(const std::string status, call.parameter("status"));
  PREDA_TRY(const bool is_enabled, parse_status(status));
  return change_group_status(call, name, is_enabled);
}

Result<void> show_group(const Call& call) {
  PREDA_TRY(const std::string name, call.parameter("group"));
  PREDA_TRY(const Record* record, authorize_on_group(call, "GetGroup", name));
  const Entity& group = record->entity();
  PREDA_TRY(const Records policies, attached_policies(call, group));
  PREDA_CHECK(call.authorize("ListGroupPolicies", {{"GroupName", name}}));
  json::object info;
  info["name"] = name;
  info["status"] = is_group_enabled(group) ? "enabled" : "disabled";
  info["members"] = name_list(access::referrers_of(call.state, call.account(), group.id()));
  info["policy"] = comma_separated_names(policies);
  info["updatedAt"] = s3::iso8601(group.created_ms());
  call.respond(info);
  return {};
}

Result<void> list_groups(const Call& call) {
  PREDA_CHECK(call.authorize("ListGroups", {}));
  call.respond(name_list(access::list_entities(call.state, Entity::GROUP, call.account())));
  return {};
}

}  // namespace

std::span<const IdentityRoute> group_routes() {
  static constexpr auto kRoutes = std::to_array<IdentityRoute>({
      {"PUT", "update-group-members", "MinioUpdateGroup",
       "CreateGroup DeleteGroup AddUserToGroup RemoveUserFromGroup", update_group},
      {"PUT", "set-group-status", "MinioSetGroupStatus", "PutGroupPolicy DeleteGroupPolicy",
       set_group_status},
      {"GET", "group", "MinioGetGroup", "GetGroup", show_group},
      {"GET", "groups", "MinioListGroups", "ListGroups", list_groups},
  });
  return kRoutes;
}

}  // namespace predastore::minio_admin
