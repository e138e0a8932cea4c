#include "access/rules/skipped_policies.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "access/rules/entities.h"

namespace predastore::access {
namespace {

constexpr std::size_t kSkippedPoliciesMaxBytes = std::size_t{64} << 10;

const pb::AccessOptions& stored_options_of(const AccessState& state) {
  return state.find(records::kOptions)->stored.options();
}

bool has_imported_entity(const AccessState& state) {
  const auto is_imported = [](const Record* record) {
    return find_named(record->entity().tags(), kMinioNameTag) != nullptr;
  };
  for (const Entity::Kind kind : {Entity::POLICY, Entity::GROUP, Entity::USER}) {
    if (std::ranges::any_of(list_entities(state, kind, state.first_account().id), is_imported))
      return true;
  }
  return false;
}

}  // namespace

Result<void> record_skipped_policies(Transaction& transaction,
                                     const std::vector<std::string>& names) {
  const AccessState& state = transaction.state();
  if (state.feature_level() < feature::kSkippedPolicies) return {};
  pb::AccessRecord stored = state.find(records::kOptions)->stored;
  pb::SkippedPolicies& list = *stored.mutable_options()->mutable_skipped_policies();
  list.set_is_complete(knows_skipped_policies(state));
  for (const std::string& name : names) {
    if (contains(list.names(), name)) continue;
    if (list.ByteSizeLong() + name.size() > kSkippedPoliciesMaxBytes) {
      list.set_is_complete(false);
      break;
    }
    list.add_names(name);
  }
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

const Strings& skipped_policies(const AccessState& state) {
  return stored_options_of(state).skipped_policies().names();
}

bool knows_skipped_policies(const AccessState& state) {
  if (state.feature_level() < feature::kSkippedPolicies) return false;
  const pb::AccessOptions& options = stored_options_of(state);
  return options.has_skipped_policies() ? options.skipped_policies().is_complete()
                                        : !has_imported_entity(state);
}

}  // namespace predastore::access
