#pragma once

#include "access/identity/access_state.h"
#include "admin/api/targets.h"
#include "events/target.h"

namespace predastore::admin {

// Applies all settings but the accounts, and validates the result. A new target has only a name.
// Pure.
Result<events::Target> with_settings(events::Target target, const api::TargetSettings& settings);

// Whether a metadata request can succeed once the cluster has a leader.
inline bool is_transient(const Error& error) {
  return error.code == ErrorCode::Unavailable || error.code == ErrorCode::TimedOut ||
         error.code == ErrorCode::NotLeader;
}

// Validated changes of targets, which are stored later.
class TargetPlan {
 public:
  TargetPlan(Environment env, meta::SettingsService& meta) : env_(std::move(env)), meta_(meta) {}

  Task<Result<void>> load(Instant deadline);
  // Includes the planned changes. Null if the target does not exist.
  const events::Target* find(const std::string& name) const;
  const std::map<std::string, events::Target>& all() const { return planned_; }
  // Returns whether the target changes. By default, a new target is for `account_id`.
  Result<bool> put(const std::string& name, const api::TargetSettings& settings,
                   const access::AccessState& state, const std::string& account_id);
  // Conflict if another writer has stored a different change since load().
  Task<Result<void>> store(Instant deadline);

 private:
  struct User {
    std::string target;
    std::string bucket;
    std::string owner;
    std::string endpoint{};  // with the next one, the destination of a replication rule
    std::string destination_bucket{};
  };
  Result<void> check_users(const events::Target& target, const access::AccessState& state) const;

  Environment env_;
  meta::SettingsService& meta_;
  std::map<std::string, events::Target> stored_;
  std::map<std::string, events::Target> planned_;  // all targets
  std::vector<User> users_;
};

}  // namespace predastore::admin
