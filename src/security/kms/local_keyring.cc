#include "kms/local_keyring.h"

#include <algorithm>
#include <map>
#include <utility>

#include "telemetry/log.h"

namespace predastore::kms {
namespace {

// A node with parity across its drives survives the loss of at most half of them.
std::set<std::string> ids_in_majority(const std::vector<KeyringCopy>& copies) {
  std::size_t total = 0;
  std::map<std::string, std::size_t> counts;
  for (const KeyringCopy& copy : copies) {
    if (!copy.is_active()) continue;
    ++total;
    for (const KeyringEntry& entry : copy.stored().entries) {
      if (copy.is_durable(entry.id)) ++counts[entry.id];
    }
  }
  std::set<std::string> ids;
  for (const auto& [id, count] : counts) {
    if (count > total / 2) ids.insert(id);
  }
  return ids;
}

Task<bool> is_any_copy_on_drive(const std::vector<KeyringCopy>* copies) {
  std::set<std::uint64_t> with_keys;  // disks
  for (const KeyringCopy& copy : *copies) {
    if (copy.stored().entries.empty() || copy.is_encrypted()) continue;
    if (!copy.location().drive.empty()) co_return true;
    const auto space = co_await copy.location().files->space(copy.location().path);
    if (space && space->failure_domain() != 0) with_keys.insert(space->failure_domain());
  }
  for (const KeyringCopy& copy : *copies) {
    if (with_keys.empty() || copy.location().drive.empty()) continue;
    const auto space = co_await copy.location().files->space(copy.location().drive);
    if (space && with_keys.contains(space->failure_domain())) co_return true;
  }
  co_return false;
}

}  // namespace

LocalKeyring::LocalKeyring(Clock& clock, KeyringOptions options)
    : options_(std::move(options)), lock_(clock, 1), changed_(clock), keys_{options_.cluster} {}

Task<Result<void>> LocalKeyring::load(Instant deadline) { return visit_files(false, deadline); }

Task<Result<void>> LocalKeyring::store(Instant deadline) { return visit_files(true, deadline); }

void LocalKeyring::add(const KeyringEntry& entry) {
  if (!is_retired(entry.id) && keys_.add(entry)) changed_.notify_all();
}

void LocalKeyring::set_retired(std::set<std::string> ids) {
  retired_ = std::move(ids);
  std::erase_if(keys_.entries, [this](const KeyringEntry& entry) { return is_retired(entry.id); });
}

KeyringStatus LocalKeyring::status() const {
  KeyringStatus status = status_;
  for (const KeyringEntry& entry : keys_.entries) status.usable_ids.push_back(entry.id);
  status.durable_ids.assign(durable_.begin(), durable_.end());
  return status;
}

Task<Result<void>> LocalKeyring::visit_files(bool writes, Instant deadline) {
  const Result<void> locked = co_await lock_.acquire(1, deadline);
  if (!locked)
    co_return make_error(ErrorCode::Unavailable, "timed out waiting for the keyring file");
  const SemaphoreHold hold{lock_, 1};
  std::vector<KeyringCopy> copies;
  for (KeyringLocation& location : options_.locations()) {
    SyncState& state = sync_states_[location.path];
    copies.emplace_back(std::move(location), options_.cluster, state);
  }
  for (KeyringCopy& copy : copies) {
    co_await copy.load();
    for (const KeyringEntry& entry : copy.stored().entries) add(entry);
  }
  is_loaded_ = true;
  if (writes) {
    for (KeyringCopy& copy : copies) co_await copy.update(keys_, retired_, options_.self);
  }
  co_await update_status(std::move(copies));
  co_return Result<void>{};
}

Task<void> LocalKeyring::update_status(std::vector<KeyringCopy> copies) {
  KeyringStatus status;
  status.is_on_drive = co_await is_any_copy_on_drive(&copies);
  if (!copies.empty()) {
    status.path = copies.front().location().path;
    status.is_read_only = copies.front().location().role == KeyringLocation::Role::read_only;
  }
  for (const KeyringCopy& copy : copies) {
    if (copy.problem().empty()) continue;
    status.problems.push_back(copy.problem());
    if (std::ranges::count(status_.problems, copy.problem()) == 0)
      telemetry::log_error("failed to use a keyring file", {{"error", copy.problem()}});
  }
  status_ = std::move(status);
  if (options_.is_first_file_optional && !copies.empty() && !copies.front().problem().empty())
    copies.erase(copies.begin());
  durable_ = ids_in_majority(copies);
}

}  // namespace predastore::kms
