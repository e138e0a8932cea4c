#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "access/rules/entities.h"
#include "base/parse.h"
#include "minio_admin/policy_documents.h"
#include "minio_admin/requests.h"
#include "minio_admin/route.h"
#include "minio_admin/routes/holder.h"
#include "minio_admin/routes/policies.h"
#include "s3wire/dates.h"

namespace predastore::minio_admin {
namespace {

// This and detach_policy() return whether anything changed.
Result<bool> attach_policy(const Call& call, const Holder& holder, const std::string& name) {
  const Arguments arguments = holder.arguments({{"PolicyArn", policy_arn(call, name)}});
  PREDA_CHECK(call.authorize(holder.action("Attach"), arguments));
  PREDA_TRY(const Record* record, call.get(holder.kind, holder.name));
  PREDA_TRY(const Record* managed, get_or_create_policy(call, name));
  if (access::contains(record->entity().attached_policies(), managed->entity().id())) return false;
  PREDA_CHECK(call.perform(holder.action("Attach"), arguments));
  return true;
}

// Searches the holder's policies, because one of the account and one of AWS can have the same name.
Result<bool> detach_policy(const Call& call, const Holder& holder, const std::string& name) {
  PREDA_CHECK(call.authorize(holder.action("Detach"),
                             holder.arguments({{"PolicyArn", policy_arn(call, name)}})));
  PREDA_TRY(const Record* record, call.get(holder.kind, holder.name));
  // `import iam` gives renamed users inline copies, which would stay in force.
  if (access::find_named(record->entity().inline_policies(), name) != nullptr)
    return invalid(fmt::format("{} has an inline policy {}. Delete it with IAM's {}", holder.name,
                               name, holder.action("Delete")));
  if (find_built_in_policy(name) == nullptr) {
    PREDA_CHECK(call.get(Entity::POLICY, name));
  }
  bool has_changed = false;
  for (const Record* managed : call.records_of(record->entity().attached_policies())) {
    if (managed->entity().name() != name) continue;
    PREDA_CHECK(
        call.perform(holder.action("Detach"), holder.arguments({{"PolicyArn", managed->arn}})));
    has_changed = true;
  }
  return has_changed;
}

template <bool kAttaches>
Result<void> change_attachments(const Call& call) {
  PREDA_TRY(const AttachmentRequest request, parse_attachment_request(call.request.body));
  const Holder holder{request.is_group ? Entity::GROUP : Entity::USER, request.holder};
  call.audit(request.is_group ? "group" : "user", request.holder);
  call.audit("policies", fmt::format("{}", fmt::join(request.policies, ",")));
  json::array changed;
  for (const std::string& name : request.policies) {
    PREDA_TRY(const bool has_changed,
              (kAttaches ? attach_policy : detach_policy)(call, holder, name));
    if (has_changed) changed.emplace_back(name);
  }
  if (changed.empty())
    return call.fail("XMinioAdminPolicyChangeAlreadyApplied",
                     invalid("the policy change is already in effect"));
  json::object result;
  result[kAttaches ? "policiesAttached" : "policiesDetached"] = std::move(changed);
  result["updatedAt"] = s3::iso8601(call.now_ms);
  call.respond(result);
  return {};
}

// Replaces all attachments.
Result<void> set_attachments(const Call& call) {
  PREDA_TRY(const std::string holder_name, call.parameter("userOrGroup"));
  PREDA_TRY(const std::string is_group, call.parameter("isGroup"));
  const std::string* list = call.request.query.find("policyName");
  if (list == nullptr) return invalid("the parameter policyName is required");
  if (is_group != "true" && is_group != "false") return invalid("isGroup must be true or false");
  call.audit("policyName", *list);
  const Holder holder{is_group == "true" ? Entity::GROUP : Entity::USER, holder_name};
  PREDA_CHECK(call.authorize(holder.action("ListAttached", "Policies"), holder.arguments()));
  PREDA_TRY(const Record* record, call.get(holder.kind, holder.name));
  std::set<std::string> names;
  for (std::string_view rest = *list; !rest.empty();) names.emplace(take_until(rest, ','));
  names.erase("");
  for (const Record* managed : call.records_of(record->entity().attached_policies())) {
    if (names.contains(managed->entity().name())) continue;
    PREDA_CHECK(detach_policy(call, holder, managed->entity().name()));
  }
  for (const std::string& name : names) {
    PREDA_CHECK(attach_policy(call, holder, name));
  }
  return {};
}

// Omits the users or groups that do not exist or have no policies.
Result<json::array> holder_mappings(const Call& call, Entity::Kind kind,
                                    const std::vector<std::string>& names) {
  json::array mappings;
  for (const std::string& name : names) {
    const Record* record = call.find(kind, name);
    const Entity entity =
        record != nullptr ? record->entity() : access::new_entity(kind, call.account(), name);
    PREDA_TRY(const Records policies, attached_policies(call, entity));
    json::array inherited;
    if (kind == Entity::USER) {
      PREDA_CHECK(call.authorize("ListGroupsForUser", {{"UserName", name}}));
      std::vector<std::string> groups;
      for (const Record* group : call.records_of(entity.groups()))
        groups.push_back(group->entity().name());
      PREDA_TRY(inherited, holder_mappings(call, Entity::GROUP, groups));
    }
    if (policies.empty() && inherited.empty()) continue;
    json::object mapping;
    mapping[access::records::kind_name(kind)] = name;
    mapping["policies"] = name_list(policies);
    if (!inherited.empty()) mapping["memberOfMappings"] = std::move(inherited);
    mappings.emplace_back(std::move(mapping));
  }
  return mappings;
}

// Without names, it lists all attached policies.
Result<json::array> policy_mappings(const Call& call, const std::vector<std::string>& names) {
  if (names.empty()) {
    PREDA_CHECK(call.authorize("ListPolicies", {}));
  }
  for (const std::string& name : names) {
    PREDA_CHECK(call.authorize("ListEntitiesForPolicy", {{"PolicyArn", policy_arn(call, name)}}));
  }
  std::map<std::string, std::map<Entity::Kind, Records>> holders;  // by the policy's ARN
  for (const Entity::Kind kind : {Entity::USER, Entity::GROUP}) {
    for (const Record* holder : access::list_entities(call.state, kind, call.account())) {
      for (const Record* managed : call.records_of(holder->entity().attached_policies()))
        holders[managed->arn][kind].push_back(holder);
    }
  }
  json::array mappings;
  for (auto& [arn, by_kind] : holders) {
    const std::string name = arn.substr(arn.rfind('/') + 1);
    if (!names.empty() && std::ranges::count(names, name) == 0) continue;
    PREDA_CHECK(call.authorize("ListEntitiesForPolicy", {{"PolicyArn", arn}}));
    json::object mapping;
    mapping["policy"] = name;
    mapping["users"] = name_list(by_kind[Entity::USER]);
    mapping["groups"] = name_list(by_kind[Entity::GROUP]);
    mappings.emplace_back(std::move(mapping));
  }
  return mappings;
}

Result<void> list_attachments(const Call& call) {
  const std::vector<std::string> users = call.parameter_values("user");
  const std::vector<std::string> groups = call.parameter_values("group");
  const std::vector<std::string> policies = call.parameter_values("policy");
  json::object result;
  result["timestamp"] = s3::iso8601(call.now_ms);
  if (!users.empty()) {
    PREDA_TRY(result["userMappings"], holder_mappings(call, Entity::USER, users));
  }
  if (!groups.empty()) {
    PREDA_TRY(result["groupMappings"], holder_mappings(call, Entity::GROUP, groups));
  }
  if (!policies.empty() || (users.empty() && groups.empty())) {
    PREDA_TRY(result["policyMappings"], policy_mappings(call, policies));
  }
  call.respond(result);
  return {};
}

}  // namespace

std::span<const IdentityRoute> attachment_routes() {
  static constexpr auto kRoutes = std::to_array<IdentityRoute>({
      {"POST", "idp/builtin/policy/attach", "MinioAttachPolicies",
       "AttachUserPolicy AttachGroupPolicy", change_attachments<true>, Encrypted::both},
      {"POST", "idp/builtin/policy/detach", "MinioDetachPolicies",
       "DetachUserPolicy DetachGroupPolicy", change_attachments<false>, Encrypted::both},
      {"PUT", "set-user-or-group-policy", "MinioSetPolicies",
       "AttachUserPolicy AttachGroupPolicy DetachUserPolicy DetachGroupPolicy", set_attachments},
      {"GET", "idp/builtin/policy-entities", "MinioListPolicyEntities",
       "ListEntitiesForPolicy ListAttachedUserPolicies ListAttachedGroupPolicies", list_attachments,
       Encrypted::response},
  });
  return kRoutes;
}

}  // namespace predastore::minio_admin
