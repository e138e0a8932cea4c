#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "access/identity/transaction.h"

// The users that single sign-on has created, by the record of their provider. Only the subject
// identifies a person, so users change their provider only on an operator's word.
namespace predastore::access {

struct ProviderPeople {
  std::string provider_id{};
  const Record* provider = nullptr;  // null if it was deleted
  std::size_t count = 0;
  std::int64_t signed_in_ms = 0;  // of the person who signed in last
  bool are_mirrored = false;

  // The issuer, or the id of a deleted provider.
  const std::string& label() const;
};

// With MinIO's variables, this is a guess until the issuer has been stored.
const std::string& issuer_of(const Entity& provider);
std::vector<ProviderPeople> list_people(const AccessState& state);
bool has_people(const AccessState& state, const std::string& provider_id);

// Binds the users to the provider `successor`, and deletes the former record if nothing else needs
// it. Returns the names of the users that stay, because their subject has a user there.
Result<std::vector<std::string>> move_people(Transaction& transaction, const ProviderPeople& people,
                                             const Entity& successor);
// Deletes a provider's record unless people or roles need it.
void erase_unused_provider(Transaction& transaction, const std::string& provider_id);

}  // namespace predastore::access
