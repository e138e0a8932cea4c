#pragma once

#include <functional>
#include <string>

#include "admin/access/account_editor.h"
#include "admin/route.h"

// Shared by the handlers that read or change identities.
namespace predastore::admin {

inline constexpr std::size_t kPolicyRequestMaxBytes = 128 * 1024;  // an escaped policy document
inline constexpr RouteOptions kAccessRead{.sessions = Sessions::own_account};
inline constexpr RouteOptions kAccessChange{
    .status = 204, .body_bytes_max = kPolicyRequestMaxBytes, .sessions = Sessions::root};

// Reports an exceeded limit or a missing feature level as Conflict, because nothing was changed.
template <class T>
Result<T> with_admin_error(Result<T> result) {
  if (!result &&
      (result.error().code == ErrorCode::NoSpace || result.error().code == ErrorCode::Unsupported))
    result.error().code = ErrorCode::Conflict;
  return result;
}

// Both commit atomically. The edit runs in a thread pool, possibly more than once.
Task<Result<void>> edit_identities(const Call& call, access::Edit edit);
using AccountEdit = std::function<Result<void>(AccountEditor&)>;
Task<Result<void>> edit_account(const Call& call, std::string account, AccountEdit edit);

}  // namespace predastore::admin
