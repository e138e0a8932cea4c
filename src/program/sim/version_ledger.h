#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "model/layout.h"

namespace predastore::sim {

// What clients know about the versions of a bucket, and the checks of each response against it.
// All times are from a correct clock.
class VersionLedger {
 public:
  struct Entry {
    std::string key;
    ObjectRecord record;  // as acknowledged; of a delete marker only the id
    WallTime begun;       // the request that created it
    WallTime acknowledged;
    int open_deletes = 0;  // that were not rejected by the lock, so they may have been executed
    int open_bypasses = 0;
    std::optional<WallTime> gone_since{};
  };
  struct Listed {
    std::string key;
    ObjectRecord record;
  };

  explicit VersionLedger(const Clock& clock) : clock_(clock) {}

  void begin_marker() { ++unacknowledged_markers_; }
  void acknowledge(const std::string& key, ObjectRecord record, WallTime begun);
  void begin_delete(const std::string& id, bool bypasses_governance);
  void reject_delete(const std::string& id, bool bypasses_governance);
  // A request that started after the acknowledgement deleted the version or did not find it.
  void see_absent(const std::string& id);
  void see_present(const std::string& key, const ObjectRecord& record, WallTime begun);
  // All pages of a listing.
  void see_listing(const std::vector<Listed>& versions, WallTime begun);

  const std::vector<std::string>& ids() const { return ids_; }
  const Entry& entry(const std::string& id) const { return entries_.at(id); }
  void violate(std::string what);
  const std::optional<std::string>& violation() const { return violation_; }

 private:
  bool is_protected(const Entry& entry) const;
  void check_order(const std::vector<Listed>& versions);

  const Clock& clock_;
  std::map<std::string, Entry> entries_;  // by version id
  std::vector<std::string> ids_;          // in the order of acknowledgement
  std::size_t unacknowledged_markers_ = 0;
  std::optional<std::string> violation_;
};

}  // namespace predastore::sim
