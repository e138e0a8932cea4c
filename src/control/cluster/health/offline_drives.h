#pragma once

#include "cluster/health/verdict.h"

// Data that a failed or unmounted drive could hold is unavailable, not lost. Pure.
namespace predastore::cluster {

bool is_offline(const shard::DriveInfo& drive);
bool has_offline_drive(const ClusterReport& report);

// Whether a running node with a shard of the chunk has an offline drive in the chunk's pool.
bool may_be_on_offline_drive(const ClusterReport& report, const ChunkLayout& layout);

// Reports the queued chunks that are unreadable until such a drive returns, and those that may be
// unreadable while repair is paused.
void explain_offline_data(const ClusterReport& report, Verdict& verdict);

}  // namespace predastore::cluster
