#include "access/rules/accounts.h"
#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"
#include "s3wire/dates.h"

namespace predastore::iam {

Result<void> get_user(Call& call) {
  if (call.target != nullptr) return get_target(call);
  PREDA_TRY(const Record* account, access::get_account(call.state, call.account()));
  call.xml()
      .open("User")
      .element("UserId", call.account())
      .element("Arn", call.caller.arn)
      .element("CreateDate", s3::iso8601(account->stored.account().created_ms()))
      .close();
  return {};
}

Result<void> get_account_summary(Call& call) {
  s3::XmlWriter& xml = call.xml().open("SummaryMap");
  const auto write = [&xml](const std::string& key, std::ptrdiff_t value) {
    xml.open("entry").element("key", key).element("value", std::to_string(value)).close();
  };
  const auto count = [&](const std::string& key, Entity::Kind kind) {
    write(key, std::ssize(access::list_entities(call.state, kind, call.account())));
    write(key + "Quota", access::entities_per_account(kind));
  };
  count("Users", Entity::USER);
  count("Groups", Entity::GROUP);
  count("Roles", Entity::ROLE);
  count("Policies", Entity::POLICY);
  write("AccessKeysPerUserQuota", access::kKeysPerUser);
  xml.close();
  return {};
}

Result<void> list_account_aliases(Call& call) {
  call.xml().element("IsTruncated", false);
  call.xml().open("AccountAliases").element("member", call.caller.account.name).close();
  return {};
}

}  // namespace predastore::iam
