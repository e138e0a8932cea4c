// The public access block of an account, in the S3 Control API.
#include <utility>

#include "s3/authorization/authorizer.h"
#include "s3/operations/operations.h"
#include "s3wire/settings/settings.h"

namespace predastore::s3 {
namespace {

Task<S3Result<Reply>> store_account_block(Call& call, std::string document) {
  Reply reply;
  reply.status = document.empty() ? 204 : 200;
  PREDA_CO_CHECK(as_s3(co_await call.authorizer.identities().set_public_access_block(
      call.permit.identity().account.id, std::move(document), call.deadline())));
  co_return reply;
}

}  // namespace

Task<S3Result<Reply>> get_account_access_block(Call& call) {
  PREDA_CO_TRY(const auto state,
               as_s3(co_await call.authorizer.identities().latest(call.deadline())));
  const access::Account* account = state->find_account(call.permit.identity().account.id);
  if (account == nullptr || account->public_access_block.empty())
    co_return S3Code::NoSuchPublicAccessBlockConfiguration;
  co_return xml_reply(account->public_access_block);
}

Task<S3Result<Reply>> put_account_access_block(Call& call) {
  const SettingKind& kind = setting_named(access::kPublicAccessDocument);
  PREDA_CO_TRY(const Buffer document, co_await read_document(call, kind.size_max_bytes));
  PREDA_CO_TRY(std::string value, kind.check(document.text(), {}));
  co_return co_await store_account_block(call, std::move(value));
}

Task<S3Result<Reply>> delete_account_access_block(Call& call) {
  return store_account_block(call, {});
}

}  // namespace predastore::s3
