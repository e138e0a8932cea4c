#include "admin/access/requests.h"

#include <utility>

#include "access/rules/accounts.h"
#include "access/rules/derived_keys.h"

namespace predastore::admin {

Task<Result<void>> edit_identities(const Call& call, access::Edit edit) {
  access::Edit as_caller = [&](access::Transaction& transaction) -> Result<void> {
    PREDA_CHECK(access::act_as(transaction, call.caller.identity.get()));
    auto origin = transaction.key_origin().value_or(access::pb::KeyOrigin{});
    origin.set_creator(call.caller.name());
    transaction.set_key_origin(std::move(origin));
    return edit(transaction);
  };
  Result<void> changed = co_await call.identities.change(std::move(as_caller), call.deadline());
  co_return with_admin_error(std::move(changed));
}

Task<Result<void>> edit_account(const Call& call, std::string account, AccountEdit edit) {
  return edit_identities(
      call,
      [account = std::move(account),
       edit = std::move(edit)](access::Transaction& transaction) -> Result<void> {
        PREDA_TRY(const access::Record* record, access::get_account(transaction.state(), account));
        AccountEditor editor{transaction, record->account.id};
        return edit(editor);
      });
}

}  // namespace predastore::admin
