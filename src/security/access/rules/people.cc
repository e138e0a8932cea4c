#include "access/rules/people.h"

#include <algorithm>
#include <set>
#include <utility>

#include "access/rules/entities.h"

namespace predastore::access {
namespace {

std::vector<const Record*> users_of_provider(const AccessState& state, const std::string& id) {
  auto users = list_entities(state, Entity::USER, state.first_account().id);
  std::erase_if(users, [&id](const Record* user) {
    return !user->entity().has_person() || user->entity().person().provider() != id;
  });
  return users;
}

}  // namespace

const std::string& ProviderPeople::label() const {
  return provider != nullptr ? issuer_of(provider->entity()) : provider_id;
}

const std::string& issuer_of(const Entity& provider) {
  const std::string& discovered = provider.sign_on().minio_issuer();
  return discovered.empty() ? provider.url() : discovered;
}

std::vector<ProviderPeople> list_people(const AccessState& state) {
  std::vector<ProviderPeople> all;
  for (const Record* user : list_entities(state, Entity::USER, state.first_account().id)) {
    if (!user->entity().has_person()) continue;
    const pb::Person& person = user->entity().person();
    auto people = std::ranges::find(all, person.provider(), &ProviderPeople::provider_id);
    if (people == all.end())
      people = all.insert(people, ProviderPeople{.provider_id = person.provider(),
                                                 .provider = state.find_by_id(person.provider()),
                                                 .are_mirrored = user->is_mirrored()});
    ++people->count;
    people->signed_in_ms = std::max(people->signed_in_ms, person.verified_ms());
  }
  return all;
}

bool has_people(const AccessState& state, const std::string& provider_id) {
  return !users_of_provider(state, provider_id).empty();
}

Result<std::vector<std::string>> move_people(Transaction& transaction, const ProviderPeople& people,
                                             const Entity& successor) {
  std::set<std::string> taken;
  for (const Record* user : users_of_provider(transaction.state(), successor.id()))
    taken.insert(user->entity().person().subject());
  std::vector<std::string> left;
  for (const Record* user : users_of_provider(transaction.state(), people.provider_id)) {
    if (taken.contains(user->entity().person().subject())) {
      left.push_back(user->entity().name());
      continue;
    }
    pb::AccessRecord moved = user->stored;
    moved.mutable_entity()->mutable_person()->set_provider(successor.id());
    PREDA_CHECK(transaction.put(std::move(moved)));
  }
  erase_unused_provider(transaction, people.provider_id);
  return left;
}

void erase_unused_provider(Transaction& transaction, const std::string& provider_id) {
  const Record* record = transaction.state().find_by_id(provider_id);
  // Roles can use a provider only if it has client ids.
  if (record != nullptr && record->entity().kind() == Entity::PROVIDER &&
      !record->entity().has_sign_on() && record->entity().client_ids().empty() &&
      !has_people(transaction.state(), provider_id))
    transaction.erase(*record);
}

}  // namespace predastore::access
