#pragma once

#include <cstdint>

#include "access/identity/transaction.h"

// Limits the identity records of each account, so that no tenant can use the space of the others.
namespace predastore::access {

struct AccountQuotas {
  std::uint64_t first_account_bytes = 32 << 20;
  std::uint64_t tenant_bytes = 8 << 20;         // of every other account
  std::uint64_t all_tenants_bytes = 128 << 20;  // every node holds all records in memory
  std::uint64_t guaranteed_bytes = 64 << 10;    // of each tenant, regardless of the others
  std::uint64_t denial_bytes = 1 << 20;         // beyond these limits, for policies that only deny
};

// NoSpace if the transaction grows an account beyond its limit. Token keys, the state and secret of
// a key, permissions boundaries, public access blocks and session revocations do not count, so
// these changes always fit, as do deletions.
Result<void> check_quotas(const Transaction& transaction, const AccountQuotas& quotas = {});

}  // namespace predastore::access
