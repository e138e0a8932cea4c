#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/identity/transaction.h"

namespace predastore::access {

// By id or name.
Result<const Record*> get_account(const AccessState& state, std::string_view id_or_name);
// An empty id is replaced by a random one. The account has no key yet.
Result<const Record*> create_account(Transaction& transaction, const std::string& name,
                                     std::string id = {});
// Also deletes the keys of its root user. Conflict for the first account, and while it has
// entities. The caller checks that it owns no bucket.
Result<void> delete_account(Transaction& transaction, std::string_view id_or_name);

// Nullopt keeps the stored value.
struct AccountLimits {
  std::optional<bool> is_disabled{};
  std::optional<std::uint64_t> quota_bytes{};
};
// The first account cannot be disabled.
Result<void> set_account_limits(Transaction& transaction, std::string_view id_or_name,
                                AccountLimits limits);

// An empty document deletes the block.
Result<void> set_public_access_block(Transaction& transaction, std::string_view account,
                                     const std::string& document);
Result<void> set_options(Transaction& transaction, AccessOptions options);
Result<void> set_lists_own_buckets(Transaction& transaction, bool is_on);

}  // namespace predastore::access
