#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "access/identity/access_store.h"
#include "access/identity/identity.h"
#include "env/periodic_task.h"
#include "meta/settings_service.h"

namespace predastore::access {

// Tracks the last use of each access key. Requests only update memory. A key's time is stored
// within a minute, unless the stored time is less than an hour old; it then waits for the end of
// that hour. A restart loses the times that wait. Used on the home loop, except for record().
class KeyUsage final : public PeriodicTask {
 public:
  using Times = std::map<std::string, std::int64_t>;  // since 1970 in ms, by key id

  KeyUsage(Clock& clock, meta::SettingsService& meta, AccessStore& identities);

  // For an authenticated request. A session counts for the key from which it derives. Any thread.
  void record(const Identity& caller);
  // The stored times, and the later ones of this node.
  Task<Result<Times>> fetch(Instant deadline);
  // Stores the times that are due, and deletes those of removed keys.
  Task<Result<void>> flush();

 private:
  Task<Result<void>> run_once() override;
  Task<Result<Times>> fetch_stored(Instant deadline);
  Task<Result<void>> replace(const std::string& id, const Times& stored,
                             std::optional<std::int64_t> used_ms);
  Times unstored() const;
  void forget(const std::string& id, std::int64_t used_ms);
  std::int64_t now_ms() const { return time_.wall_now().time_since_epoch().count(); }

  Clock& time_;
  meta::SettingsService& meta_;
  AccessStore& identities_;
  mutable std::mutex mutex_;
  Times unstored_;
};

}  // namespace predastore::access
