#include "access/identity/transaction.h"

#include <utility>

namespace predastore::access {

Transaction::Transaction(AccessStatePtr base, WallTime now, Random& generator)
    : base_(std::move(base)),
      state_(*base_),
      now_ms_(now.time_since_epoch().count()),
      generator_(generator) {}

Result<const Record*> Transaction::put(pb::AccessRecord stored) {
  const RecordPtr record = compile_record(std::move(stored));
  if (record->policy_error) return *record->policy_error;
  touched_.insert(record->name);
  written_.push_back(record);
  state_.put(record);
  return record.get();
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

Error access_control_unavailable() {
  return make_error(ErrorCode::Unsupported,
                    "access control requires feature level 7. Upgrade all nodes; `predastore "
                    "status` shows the cluster's level");
}

}  // namespace predastore::access
