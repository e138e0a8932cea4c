#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "shard/drives/drive_set.h"
#include "shard/drives/slow_drive_detector.h"
#include "shard/drives/sync_probe.h"

// Only drive_*.cc see this.
namespace predastore::shard {

struct DriveSet::Drive {
  // Another attempt to open it is running. It counts as failed until an index rebuild starts.
  bool is_retrying() const { return is_opening && open_error && rebuild.files_total == 0; }

  std::shared_ptr<DriveAccess> access;        // may be none
  std::shared_ptr<DriveAccess> first_access;  // after `access` was renewed; the stores refer to it
  bool is_access_spent = false;               // given up, although the drive may return
  std::shared_ptr<void> lock;                 // that no other process uses it
  bool is_silent = false;                     // it does not answer, and nobody waits for it
  DriveId id;
  Pool pool;
  DrivePart part;
  bool is_unreconciled = false;
  std::string problem;  // why it was not opened, or taken out
  std::optional<Error> open_error;
  bool is_opening = false;
  RebuildProgress rebuild;  // while it is opened
  std::uint64_t opened_sequence = 0;
  std::unique_ptr<ShardStore> store;
  // Closed ones: who reads from them may still hold a part of their budget.
  std::vector<std::unique_ptr<ShardStore>> retired;
  double weight = 1;
  SlowDriveDetector slowness;
  SyncProbe probe;
  std::deque<Instant> errors;  // within the window
  bool is_told = false;        // that it failed
  bool is_taken_out = false;   // for its errors
  bool is_claimed = false;     // its identity was found or created
  bool is_absent = false;      // its identity was unreadable at the start, or has vanished
  bool is_given_up = false;
  bool is_closed = false;                  // it has failed, and holds no descriptor
  bool is_former = false;                  // let go: the node does not have it any more
  Instant failed_at;                       // once is_told
  std::optional<Instant> index_failed_at;  // the last time; its stored index is not used again
  Instant next_attempt;                    // to open it, while it is full or absent
};

// Counts a call that close() has to wait for.
class SetInFlight {
 public:
  SetInFlight(std::size_t& count, Signal& idle) : count_(count), idle_(idle) { ++count_; }
  ~SetInFlight() {
    if (--count_ == 0) idle_.notify_all();
  }
  SetInFlight(const SetInFlight&) = delete;
  SetInFlight& operator=(const SetInFlight&) = delete;

 private:
  std::size_t& count_;
  Signal& idle_;
};

}  // namespace predastore::shard
