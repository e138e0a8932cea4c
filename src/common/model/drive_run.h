#pragma once

#include "model/ids.h"

// docs/internals/drive_marks.md describes how runs and receipts prove that a drive lost no shard.
namespace predastore {

// Names the time between two openings of a drive. It is random, and never zero.
using RunId = Strong<std::uint64_t, struct RunIdTag>;

// A drive has the acknowledged shard if it has all decisions of `run` up to `sequence`.
struct ShardReceipt {
  RunId run{};
  Sequence sequence{};

  bool is_empty() const { return run == RunId{}; }
  friend bool operator==(const ShardReceipt&, const ShardReceipt&) = default;
};

// A run as its drive knows it.
struct DriveRun {
  RunId run{};
  ShortDriveId drive{};
  Sequence sequence{};  // the drive has all decisions of the run up to this one
  bool has_ended = false;
};

}  // namespace predastore
