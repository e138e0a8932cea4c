#pragma once

#include <vector>

#include "kv/kv.h"
#include "model/drive_run.h"

// The latest runs of a drive (docs/internals/drive_marks.md). They are stored in the index, so that
// a rebuild, which can lose shards, also loses the proof that none is lost. All calls block.
namespace predastore::shard {

inline constexpr std::string_view kRunsKey = "runs";

// The runs before this opening, oldest first and without a drive. None if they are unreadable.
std::vector<DriveRun> get_ended_runs(kv::KeyValueStore& index, Sequence last_decision);
// `open` must be durable before the drive writes a record, which would extend its predecessor.
// Its sequence is the one before the run's first record.
void put_runs(kv::Batch& batch, const std::vector<DriveRun>& ended, const ShardReceipt& open);
Sequence get_run_start(kv::KeyValueStore& index);  // that sequence; zero if it is unknown
// Ends the last run early, because the drive lacks a record after `end`.
void cut_last_run(kv::KeyValueStore& index, Sequence end, kv::Batch& batch);

}  // namespace predastore::shard
