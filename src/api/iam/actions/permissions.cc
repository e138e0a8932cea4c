#include "access/rules/entities.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"

namespace predastore::iam {
namespace {

Result<const Record*> named_policy(const Call& call, std::string_view parameter) {
  PREDA_TRY(const std::string arn, call.parameters.require(parameter));
  return access::get_entity_by_arn(call.state, Entity::POLICY, call.account(), arn);
}

Result<const pb::NamedText*> named_inline_policy(const Call& call) {
  PREDA_TRY(const std::string name, call.parameters.require("PolicyName"));
  if (const auto* found = access::find_named(call.target->entity().inline_policies(), name))
    return found;
  return access::not_found("inline policy", name + " in " + call.target->arn);
}

}  // namespace

Result<void> put_inline_policy(Call& call) {
  PREDA_TRY(const std::string name, call.parameters.require("PolicyName"));
  PREDA_TRY(const std::string document, call.parameters.require("PolicyDocument"));
  access::set_named(*call.entity.mutable_inline_policies(), name, document);
  return {};
}

Result<void> get_inline_policy(Call& call) {
  PREDA_TRY(const pb::NamedText* found, named_inline_policy(call));
  call.xml()
      .element(element_name(call.entity.kind()) + "Name", call.entity.name())
      .element("PolicyName", found->name())
      .element("PolicyDocument", encode_document(found->text()));
  return {};
}

Result<void> delete_inline_policy(Call& call) {
  PREDA_TRY(const pb::NamedText* found, named_inline_policy(call));
  access::erase_named(*call.entity.mutable_inline_policies(), found->name());
  return {};
}

Result<void> list_inline_policies(Call& call) {
  PREDA_TRY(const auto page, paginate(call, call.entity.inline_policies()));
  call.xml().open("PolicyNames");
  for (const pb::NamedText* each : page) call.xml().element("member", each->name());
  call.xml().close();
  return {};
}

Result<void> attach_policy(Call& call) {
  PREDA_TRY(const Record* managed, named_policy(call, "PolicyArn"));
  access::add_unique(*call.entity.mutable_attached_policies(), managed->entity().id());
  return {};
}

Result<void> detach_policy(Call& call) {
  PREDA_TRY(const Record* managed, named_policy(call, "PolicyArn"));
  if (access::erase_value(*call.entity.mutable_attached_policies(), managed->entity().id()))
    return {};
  return make_error(ErrorCode::NotFound, managed->arn + " is not attached to " + call.target->arn);
}

Result<void> list_attached_policies(Call& call) {
  PREDA_TRY(const auto page,
            paginate(call, records_of(call.state, call.entity.attached_policies())));
  s3::XmlWriter& xml = call.xml().open("AttachedPolicies");
  for (const Record* managed : page)
    xml.open("member")
        .element("PolicyName", managed->entity().name())
        .element("PolicyArn", managed->arn)
        .close();
  xml.close();
  return {};
}

Result<void> put_boundary(Call& call) {
  PREDA_TRY(const Record* managed, named_policy(call, "PermissionsBoundary"));
  call.entity.set_boundary(managed->entity().id());
  return {};
}

Result<void> delete_boundary(Call& call) {
  if (call.entity.boundary().empty())
    return access::not_found("permissions boundary of", call.target->arn);
  call.entity.clear_boundary();
  return {};
}

}  // namespace predastore::iam
