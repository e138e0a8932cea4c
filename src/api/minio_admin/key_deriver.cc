#include "minio_admin/key_deriver.h"

namespace predastore::minio_admin {
namespace {

Error too_many_derivations() {
  return make_error(ErrorCode::Unavailable,
                    "too many encrypted admin requests are waiting on this node. Try again");
}

}  // namespace

Task<Result<BodyKey>> KeyDeriver::derive(access::IdentityPtr caller, bool is_tenant,
                                         KeyParameters parameters, Instant deadline) {
  if (principals_.count(caller->unique_id) >= limits_.per_principal ||
      accounts_.count(caller->account.id) >= limits_.per_account ||
      (is_tenant && accounts_.size() >= limits_.per_node))
    co_return too_many_derivations();
  const auto principal = principals_.insert(caller->unique_id);
  const auto account = accounts_.insert(caller->account.id);
  Result<BodyKey> key = co_await derive_in_turn(caller->secret, parameters, deadline);
  principals_.erase(principal);
  accounts_.erase(account);
  co_return key;
}

Task<Result<BodyKey>> KeyDeriver::derive_in_turn(const crypto::Secret& password,
                                                 const KeyParameters& parameters,
                                                 Instant deadline) {
  const Result<void> acquired = co_await running_.acquire(1, deadline);
  if (!acquired) co_return too_many_derivations();
  const SemaphoreHold hold{running_, 1};
  if (is_stopped_)
    co_return make_error(ErrorCode::Unavailable, "the node is stopping. Use another node");
  const auto work = [&] { return derive_key(password, parameters); };
  co_return co_await run_blocking(env_.blocking, work);
}

}  // namespace predastore::minio_admin
