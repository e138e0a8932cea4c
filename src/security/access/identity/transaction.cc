#include "access/identity/transaction.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/identity/principals.h"
#include "base/reason.h"

namespace predastore::access {
namespace {

using PolicyText = std::pair<policy::PolicyKind, std::string_view>;

std::vector<PolicyText> policy_texts_of(const Record* record) {
  using policy::PolicyKind;
  if (record == nullptr) return {};
  const Entity& entity = record->entity();
  std::vector<PolicyText> texts{{PolicyKind::identity, record->key().policy()},
                                {PolicyKind::trust, entity.trust_policy()}};
  for (const pb::NamedText& each : entity.inline_policies())
    texts.emplace_back(PolicyKind::identity, each.text());
  for (const pb::PolicyVersion& version : entity.versions())
    texts.emplace_back(PolicyKind::identity, version.document());
  std::erase_if(texts, [](const PolicyText& each) { return each.second.empty(); });
  return texts;
}

// The standby's source could otherwise change the rights of a local identity.
Result<void> check_local_references(const AccessState& state, const Record& record) {
  if (record.is_mirrored()) return {};
  const Entity& entity = record.entity();
  std::vector<std::string_view> ids{record.key().user(), entity.boundary()};
  ids.insert(ids.end(), entity.groups().begin(), entity.groups().end());
  ids.insert(ids.end(), entity.attached_policies().begin(), entity.attached_policies().end());
  for (const std::string_view id : ids) {
    const Record* used = state.find_by_id(id);
    if (used != nullptr && used->is_mirrored())
      return make_error(ErrorCode::Conflict,
                        fmt::format("{} belongs to the standby's source. Make the change there, or "
                                    "use a user, group or policy of this cluster",
                                    used->arn));
  }
  return {};
}

}  // namespace

Transaction::Transaction(AccessStatePtr base, WallTime now, Random& generator)
    : base_(std::move(base)),
      state_(*base_),
      now_ms_(now.time_since_epoch().count()),
      generator_(generator) {}

Result<const Record*> Transaction::put(pb::AccessRecord stored) {
  const RecordPtr record = compile_record(std::move(stored));
  if (record->policy_error) return *record->policy_error;
  PREDA_CHECK(check_local_references(state_, *record));
  if (checks_denials_) {
    PREDA_CHECK(check_denials(*record));
  }
  touched_.insert(record->name);
  written_.push_back(record);
  state_.put(record);
  return record.get();
}

// Stored policies stay valid, so that their holders can still be changed.
Result<void> Transaction::check_denials(const Record& record) const {
  const std::vector<PolicyText> stored =
      policy_texts_of(record.stored.has_entity() ? base_->find_by_id(record.entity().id())
                                                 : base_->find(record.name));
  for (const PolicyText& text : policy_texts_of(&record)) {
    if (std::ranges::count(stored, text) > 0) continue;
    PREDA_TRY(const auto compiled, compile_policy(text.second, {.kind = text.first}));
    if (const auto problem = find_ineffective_denial(*compiled, state_))
      return make_error(Reason::malformed_policy, *problem);
  }
  return {};
}

void Transaction::erase(const Record& record) {
  touched_.insert(record.name);
  state_.erase(record.name);
}

std::vector<Transaction::Change> Transaction::changes() const {
  const auto content = [](const Record* record) {
    return record == nullptr ? std::string{} : record->stored.SerializeAsString();
  };
  std::vector<Change> found;
  for (const std::string& name : touched_) {
    Change change{name, base_->find(name), state_.find(name)};
    if (content(change.before) != content(change.after)) found.push_back(std::move(change));
  }
  return found;
}

}  // namespace predastore::access
