#include "sim/version_ledger.h"

#include <algorithm>
#include <set>
#include <utility>

namespace predastore::sim {

void VersionLedger::violate(std::string what) {
  if (!violation_) violation_ = std::move(what);
}

void VersionLedger::acknowledge(const std::string& key, ObjectRecord record, WallTime begun) {
  const std::string id = record.version_id;
  if (record.is_delete_marker) --unacknowledged_markers_;
  if (record.is_null_version()) return violate("a write of " + key + " got no version id");
  if (!entries_.emplace(id, Entry{key, std::move(record), begun, clock_.wall_now()}).second)
    return violate("the version id " + id + " was issued twice");
  ids_.push_back(id);
}

void VersionLedger::begin_delete(const std::string& id, bool bypasses_governance) {
  Entry& found = entries_.at(id);
  ++found.open_deletes;
  if (bypasses_governance) ++found.open_bypasses;
}

void VersionLedger::reject_delete(const std::string& id, bool bypasses_governance) {
  Entry& found = entries_.at(id);
  --found.open_deletes;
  if (bypasses_governance) --found.open_bypasses;
}

bool VersionLedger::is_protected(const Entry& entry) const {
  const ObjectLock& lock = entry.record.lock;
  if (lock.legal_hold == LegalHold::on) return true;
  if (lock.retention.mode == RetentionMode::governance && entry.open_bypasses > 0) return false;
  // A clock that is read over a slow network can appear ahead by half the timeout of the request.
  return lock.retention.is_active_at((clock_.wall_now() + 1s).time_since_epoch().count());
}

void VersionLedger::see_absent(const std::string& id) {
  Entry& found = entries_.at(id);
  if (found.gone_since) return;
  const std::string name = "version " + id + " of " + found.key;
  if (found.open_deletes == 0) return violate(name + " was lost or expired early");
  if (is_protected(found)) return violate(name + " was destroyed while it was locked");
  found.gone_since = clock_.wall_now();
}

void VersionLedger::see_present(const std::string& key, const ObjectRecord& record,
                                WallTime begun) {
  const auto found = entries_.find(record.version_id);
  if (found == entries_.end()) return;
  const Entry& known = found->second;
  const std::string name = "version " + record.version_id + " of " + key;
  if (known.gone_since && *known.gone_since < begun) violate(name + " is back after its deletion");
  const ObjectRecord& stored = known.record;
  const bool is_same =
      known.key == key && stored.is_delete_marker == record.is_delete_marker &&
      (record.is_delete_marker ||
       (stored.etag == record.etag && stored.size_bytes == record.size_bytes &&
        stored.last_modified_ms == record.last_modified_ms && stored.lock == record.lock));
  if (!is_same) violate(name + " was altered");
}

void VersionLedger::see_listing(const std::vector<Listed>& versions, WallTime begun) {
  std::set<std::string> listed;
  std::set<std::string> etags;
  std::size_t unknown_markers = 0;
  for (const auto& [key, record] : versions) {
    if (!listed.insert(record.version_id).second)
      violate("the version id " + record.version_id + " is listed twice");
    if (!record.is_delete_marker && !etags.insert(record.etag).second)
      violate("one write of " + key + " created two versions");
    if (record.is_delete_marker && !entries_.contains(record.version_id)) ++unknown_markers;
    see_present(key, record, begun);
  }
  if (unknown_markers > unacknowledged_markers_)
    violate("a delete marker is listed that no client requested: an object expired early");
  for (const auto& [id, known] : entries_) {
    if (known.acknowledged < begun && !listed.contains(id)) see_absent(id);
  }
  check_order(versions);
}

// A write that started after another was acknowledged is listed first, even with wrong clocks.
void VersionLedger::check_order(const std::vector<Listed>& versions) {
  std::map<std::string, WallTime> first_acknowledged;  // of the versions listed so far, by key
  for (const auto& [key, record] : versions) {
    const auto found = entries_.find(record.version_id);
    if (found == entries_.end()) continue;
    const Entry& known = found->second;
    WallTime& first = first_acknowledged.emplace(key, known.acknowledged).first->second;
    if (first < known.begun)
      violate("version " + record.version_id + " of " + key + " is listed after an older one");
    first = std::min(first, known.acknowledged);
  }
}

}  // namespace predastore::sim
