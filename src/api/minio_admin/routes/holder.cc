#include "minio_admin/routes/holder.h"

#include <fmt/format.h>

namespace predastore::minio_admin {

std::string Holder::action(std::string_view verb, std::string_view object) const {
  return fmt::format("{}{}{}", verb, kind == Entity::USER ? "User" : "Group", object);
}

Arguments Holder::arguments(Arguments others) const {
  others.emplace_back(kind == Entity::USER ? "UserName" : "GroupName", name);
  return others;
}

Result<Records> attached_policies(const Call& call, const Entity& entity) {
  const Holder holder{entity.kind(), entity.name()};
  PREDA_CHECK(call.authorize(holder.action("ListAttached", "Policies"), holder.arguments()));
  return call.records_of(entity.attached_policies());
}

Result<void> delete_holder(const Call& call, const Entity& entity) {
  const Holder holder{entity.kind(), entity.name()};
  for (const Record* managed : call.records_of(entity.attached_policies())) {
    PREDA_CHECK(
        call.perform(holder.action("Detach"), holder.arguments({{"PolicyArn", managed->arn}})));
  }
  // Each DeleteUserPolicy would compile all remaining policies again.
  if (!entity.inline_policies().empty()) {
    PREDA_CHECK(call.authorize(holder.action("Delete"), holder.arguments()));
    pb::AccessRecord emptied = call.state.find_by_id(entity.id())->stored;
    emptied.mutable_entity()->clear_inline_policies();
    PREDA_CHECK(call.transaction->put(std::move(emptied)));
  }
  return call.perform(holder.action("Delete", ""), holder.arguments());
}

}  // namespace predastore::minio_admin
