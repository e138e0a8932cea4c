#include "access/rules/entities.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"

namespace predastore::iam {
namespace {

Result<void> set_membership(Call& call, bool is_member) {
  PREDA_TRY(const std::string name, call.parameters.require("UserName"));
  PREDA_TRY(const Record* record,
            access::get_entity(call.state, Entity::USER, call.account(), name));
  Entity user = record->entity();
  if (is_member)
    access::add_unique(*user.mutable_groups(), call.entity.id());
  else
    access::erase_value(*user.mutable_groups(), call.entity.id());
  PREDA_CHECK(access::save_entity(*call.transaction, user));
  return {};
}

}  // namespace

Result<void> get_group(Call& call) {
  write_entity(call, call.entity);
  return write_entities(call, "Users",
                        access::referrers_of(call.state, call.account(), call.entity.id()));
}

Result<void> add_user_to_group(Call& call) { return set_membership(call, true); }

Result<void> remove_user_from_group(Call& call) { return set_membership(call, false); }

Result<void> list_groups_for_user(Call& call) {
  return write_entities(call, "Groups", records_of(call.state, call.entity.groups()));
}

}  // namespace predastore::iam
