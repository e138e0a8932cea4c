#include "access/identity/credentials.h"
#include "access/rules/derived_keys.h"
#include "access/rules/entities.h"
#include "access/rules/key_users.h"
#include "access/rules/keys.h"
#include "access/rules/lists.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"
#include "s3wire/dates.h"

namespace predastore::iam {
namespace {

void write_key(Call& call, const pb::AccessKey& key) {
  if (call.target != nullptr) call.xml().element("UserName", call.entity.name());
  call.xml()
      .element("AccessKeyId", key.id())
      .element("Status", key.is_enabled() ? "Active" : "Inactive")
      .element("CreateDate", s3::iso8601(key.created_ms()));
}

// The request was authorized for one user, so the keys of others do not exist.
Result<const Record*> named_key(const Call& call) {
  PREDA_TRY(const std::string id, call.parameters.require("AccessKeyId"));
  PREDA_TRY(const Record* record, access::get_key(call.state, id));
  if (record->key().account() != call.account() || record->key().user() != call.entity.id())
    return access::not_found("access key", id);
  return record;
}

// Such a session can grant itself lasting access anyway. An expiry would protect nothing, and would
// break the application keys that administrators create through single sign-on or OpenTofu.
bool may_change_own_trust(const Call& call) {
  const Record* role = call.state.find_by_id(call.caller.session->role());
  if (role == nullptr) return false;
  const access::Resource resource{.arn = role->arn, .account = role->entity().account()};
  return access::decide(call.caller, "iam:UpdateAssumeRolePolicy", resource, call.context)
      .is_allowed();
}

}  // namespace

// A restricted key must not escape its policy or expiry through a key for any user, also not by way
// of a role.
Result<void> inherit_limits(const Call& call, pb::AccessKey& key) {
  const access::Identity& caller = call.caller;
  if (!caller.session_policies.empty())
    return make_error(ErrorCode::Unauthorized,
                      "a session with a session policy cannot create access keys, because the "
                      "policy would not limit them. Assume the role without a session policy");
  const std::string& id = caller.session != nullptr ? caller.source_key_id : caller.access_key_id;
  if (!id.empty()) {  // not a web identity
    PREDA_TRY(const Record* own, access::get_key(call.state, id));
    key.set_policy(own->key().policy());
    key.set_expires_ms(own->key().expires_ms());
    call.transaction->accept_ineffective_denials();
  }
  pb::KeyOrigin origin = access::origin_of(call.state, caller);
  if (caller.session != nullptr && !caller.is_signed_in && !may_change_own_trust(call)) {
    key.set_expires_ms(caller.expires_ms);
    *origin.mutable_session() = access::chain_of(caller);
  }
  call.transaction->set_key_origin(std::move(origin));
  return {};
}

Result<void> create_access_key(Call& call) {
  PREDA_TRY(pb::AccessKey key, access::generate_key());
  key.set_account(call.account());
  key.set_user(call.entity.id());
  PREDA_CHECK(inherit_limits(call, key));
  PREDA_TRY(const Record* record, access::create_key(*call.transaction, key));
  call.outcome.result = {{"access_key_id", key.id()},
                         {"arn", call.target != nullptr ? call.target->arn : call.caller.arn}};
  call.xml().open("AccessKey").element("SecretAccessKey", key.secret());
  write_key(call, record->key());
  call.xml().close();
  return {};
}

Result<void> update_access_key(Call& call) {
  const std::string status = call.parameters.get("Status");
  if (status != "Active" && status != "Inactive")
    return invalid("Status must be Active or Inactive");
  PREDA_TRY(const Record* record, named_key(call));
  pb::AccessKey key = record->key();
  key.set_is_enabled(status == "Active");
  PREDA_CHECK(access::update_key(*call.transaction, key));
  return {};
}

// Unlike access::delete_key, this never deletes the user.
// A generated user outlives its last key here, and must not be left with full access.
Result<void> keep_limit_of_last_key(access::Transaction& transaction, const pb::AccessKey& key) {
  const access::AccessState& state = transaction.state();
  const Record* owner = state.find_by_id(key.user());
  if (owner == nullptr || owner->is_mirrored() || !owner->entity().is_implicit() ||
      key.policy().empty() || access::keys_of(state, key.account(), key.user()).size() > 1)
    return {};
  transaction.accept_ineffective_denials();
  PREDA_CHECK(access::adopt_key_policy(transaction, key.user()));
  access::Entity user = state.find_by_id(key.user())->entity();
  const std::string full_access = access::records::aws_policy_id("AmazonS3FullAccess");
  if (!access::erase_value(*user.mutable_attached_policies(), full_access)) return {};
  // The policy was not adopted, for example because it also allows actions outside S3.
  if (access::find_named(user.inline_policies(), access::kPermissionsPolicy) == nullptr &&
      user.boundary().empty()) {
    access::set_named(*user.mutable_inline_policies(), access::kPermissionsPolicy, key.policy());
    user.set_boundary(full_access);
  }
  PREDA_CHECK(access::save_entity(transaction, std::move(user)));
  return {};
}

Result<void> delete_access_key(Call& call) {
  PREDA_TRY(const Record* record, named_key(call));
  PREDA_CHECK(keep_limit_of_last_key(*call.transaction, record->key()));
  call.transaction->erase(*record);
  return {};
}

Result<void> list_access_keys(Call& call) {
  PREDA_TRY(const auto page,
            paginate(call, access::keys_of(call.state, call.account(), call.entity.id())));
  call.xml().open("AccessKeyMetadata");
  for (const Record* record : page) {
    call.xml().open("member");
    write_key(call, record->key());
    call.xml().close();
  }
  call.xml().close();
  return {};
}

}  // namespace predastore::iam
