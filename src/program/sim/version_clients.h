#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/door.h"
#include "sim/history.h"
#include "sim/version_ledger.h"

namespace predastore::sim {

// Clients of a bucket with versioning, Object Lock and lifecycle rules. They write versions with
// and without locks, add delete markers, read and delete by version id, and list versions in small
// pages.
class VersionClients {
 public:
  struct Counts {
    std::uint64_t puts = 0, markers = 0, reads = 0, deletes = 0, locked = 0, lists = 0;
    std::string to_string() const;
  };

  // `clock` is correct and belongs to the process that runs the tasks below.
  VersionClients(Cluster& cluster, Clock& clock, std::uint64_t seed);

  Task<Result<void>> create_bucket(Instant deadline);
  Task<void> work();  // until stop()
  void stop() { is_stopping_ = true; }
  // Lists the bucket, reads every version that remains, and waits for the one that must expire.
  Task<Result<void>> verify_all(Instant deadline);

  const std::optional<std::string>& violation() const { return ledger_.violation(); }
  const Counts& counts() const { return counts_; }

 private:
  using Operation = std::function<Task<Result<void>>(Door)>;

  Task<Result<void>> draw_operation(const Door& at);
  Task<Result<void>> retry(Operation operation, Instant deadline);
  Task<Result<void>> configure_bucket(Door at);
  Task<Result<void>> set_rules(Door at);
  static Task<Result<void>> check_expired(Door at);
  Task<Result<void>> put(Door at);
  Task<Result<void>> add_marker(Door at);
  Task<Result<void>> remove(std::string id, Door at);
  Task<Result<void>> read(std::string id, Door at);
  Task<Result<void>> list(Door at);
  std::string draw_key();
  ObjectLock draw_lock();
  void check_new_version(const ObjectRecord& stored, const ObjectLock& requested, WallTime begun);

  Cluster& cluster_;
  Clock& clock_;
  SimRandom random_;
  History contents_;
  VersionLedger ledger_;
  Counts counts_;
  bool is_stopping_ = false;
};

}  // namespace predastore::sim
