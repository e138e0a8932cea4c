#include "access/rules/entities.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"
#include "iam/oidc/fetch.h"
#include "s3wire/dates.h"

namespace predastore::iam {
namespace {

void write_strings(s3::XmlWriter& xml, std::string_view element, const access::Strings& values) {
  xml.open(element);
  for (const std::string& value : values) xml.element("member", value);
  xml.close();
}

}  // namespace

Result<void> create_provider(Call& call) {
  const bool is_first_account = call.account() == call.state.first_account().id;
  PREDA_CHECK(oidc::check_url(call.entity.url(), is_first_account));
  for (const std::string& id : call.parameters.list("ClientIDList"))
    access::add_unique(*call.entity.mutable_client_ids(), id);
  PREDA_CHECK(update_thumbprints(call));
  PREDA_TRY(const Record* record, save_new_entity(call));
  write_tags(call.xml().element("OpenIDConnectProviderArn", record->arn), call.entity.tags());
  return {};
}

Result<void> get_provider(Call& call) {
  const Entity& provider = call.entity;
  s3::XmlWriter& xml = call.xml();
  xml.element("Url", provider.name()).element("CreateDate", s3::iso8601(provider.created_ms()));
  write_strings(xml, "ClientIDList", provider.client_ids());
  write_strings(xml, "ThumbprintList", provider.thumbprints());
  write_tags(xml, provider.tags());
  return {};
}

Result<void> list_providers(Call& call) {
  s3::XmlWriter& xml = call.xml().open("OpenIDConnectProviderList");
  for (const Record* record : access::list_entities(call.state, Entity::PROVIDER, call.account()))
    xml.open("member").element("Arn", record->arn).close();
  xml.close();
  return {};
}

Result<void> add_client_id(Call& call) {
  PREDA_TRY(const std::string id, call.parameters.require("ClientID"));
  access::add_unique(*call.entity.mutable_client_ids(), id);
  return {};
}

Result<void> remove_client_id(Call& call) {
  PREDA_TRY(const std::string id, call.parameters.require("ClientID"));
  access::erase_value(*call.entity.mutable_client_ids(), id);
  return {};
}

Result<void> update_thumbprints(Call& call) {
  call.entity.clear_thumbprints();
  for (const std::string& thumbprint : call.parameters.list("ThumbprintList"))
    call.entity.add_thumbprints(thumbprint);
  return {};
}

}  // namespace predastore::iam
