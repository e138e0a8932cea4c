#pragma once

#include <set>
#include <string>

#include "cluster/local_node.h"
#include "journal/compare/comparison.h"
#include "journal/storage/metadata_report.h"
#include "meta/state/state_machine.h"
#include "model/pool.h"

// Reads how far a replica has come. Nothing here writes, or needs a leader.
namespace predastore::journal {

Task<Result<Cutoff>> load_cutoff(meta::StateMachine* state);

// From the log below `data_dir`, and the open state of that replica.
Task<Result<ReplicaPosition>> load_position(Environment env, std::string data_dir,
                                            meta::StateMachine* state, JournalEnd end);

// For the replica or passive copy of a stopped node. Reads the complete state. NotFound if the
// directory has no replica, and Corruption if it is damaged. Damage to the active state is reported
// in the position instead. `open_kv` must not write.
Task<Result<ReplicaPosition>> verify_replica(Environment env, std::string data_dir,
                                             cluster::OpenKv open_kv, JournalEnd end);

// The pools that have chunks at the end of the log of a stopped replica or passive copy. Applies
// the log in memory, and fails if it is too long for that.
Task<Result<std::set<Pool>>> load_used_pools(Environment env, std::string data_dir);

// Sets `report->replaced_groups`, after `report->replica`.
Task<void> load_replaced_groups(FileSystem* files, std::string data_dir, ClusterId cluster,
                                MetadataReport* report);

}  // namespace predastore::journal
