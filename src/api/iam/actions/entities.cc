#include "access/rules/entities.h"

#include "iam/action.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"

namespace predastore::iam {

Result<const Record*> save_new_entity(Call& call) {
  Entity& entity = call.entity;
  entity.set_description(call.parameters.get("Description"));
  PREDA_CHECK(tag_entity(call));
  if (!entity.tags().empty()) {
    PREDA_CHECK(call.authorize("Tag" + element_name(entity.kind()), access::arn_of(entity)));
  }
  if (call.parameters.find("PermissionsBoundary") != nullptr) {
    PREDA_CHECK(put_boundary(call));
  }
  PREDA_TRY(const Record* record, access::save_entity(*call.transaction, entity));
  call.outcome.result = {{"arn", record->arn}};
  return record;
}

Result<void> create_entity(Call& call) {
  PREDA_TRY(const Record* record, save_new_entity(call));
  write_entity(call, record->entity());
  return {};
}

Result<void> get_target(Call& call) {
  write_entity(call, call.entity);
  return {};
}

// The caller needs the permission on the new ARN too.
Result<void> rename_entity(Call& call) {
  Entity& entity = call.entity;
  entity.set_name(call.parameters.get("New" + element_name(entity.kind()) + "Name", entity.name()));
  entity.set_path(call.parameters.get("NewPath", entity.path()));
  entity.set_is_implicit(false);
  return call.authorize(call.action.name, access::arn_of(entity));
}

Result<void> delete_target(Call& call) {
  return access::delete_entity(*call.transaction, *call.target);
}

Result<void> list_by_path(Call& call) {
  return write_entities(call, element_name(call.action.kind) + "s",
                        access::list_entities(call.state, call.action.kind, call.account()));
}

Result<void> tag_entity(Call& call) {
  PREDA_TRY(const access::NamedTexts tags, call.parameters.tags());
  for (const pb::NamedText& tag : tags)
    access::set_named(*call.entity.mutable_tags(), tag.name(), tag.text());
  return {};
}

Result<void> untag_entity(Call& call) {
  for (const std::string& key : call.parameters.list("TagKeys"))
    access::erase_named(*call.entity.mutable_tags(), key);
  return {};
}

Result<void> list_tags(Call& call) {
  PREDA_TRY(const auto page, paginate(call, call.entity.tags()));
  call.xml().open("Tags");
  for (const pb::NamedText* tag : page) write_tag(call.xml(), *tag);
  call.xml().close();
  return {};
}

}  // namespace predastore::iam
