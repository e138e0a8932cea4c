#pragma once

#include <string>

#include "cluster/health/verdict.h"

// What may still fail, judged by the worst that is possible with what is known.
namespace predastore::cluster {

struct Tolerance {
  int shards = 0;  // of the worst chunk, that may be lost with the chunk still readable; below 0:
                   // it is not readable now
  int nodes = 0;   // as many may fail, whichever they are; not below 0
};

// Of the data of one of pool_reports(), without the metadata.
Tolerance data_tolerance(const ClusterReport& report);
bool is_redundancy_unknown(const ClusterReport& report);
bool has_unprotected_chunks(const ClusterReport& report);
// Whether chunks that were narrowed in an earlier outage can be unreadable now.
bool may_lack_narrowed_chunks(const ClusterReport& report);
int voters_to_spare(const ClusterReport& report);
// How many drives a sole voter can lose without losing the metadata.
int copied_drives_to_spare(const ClusterReport& report);
// Whether the only drive of each running node holds a vote that the quorum needs.
bool does_metadata_need_every_drive(const ClusterReport& report);

// A node that has no part in anything is not missed while it is down: it has not joined yet, or is
// a spare one.
inline bool is_missed(const NodeReport& node) {
  return node.is_up || node.may_hold_data || node.is_voter || node.is_awaited;
}

// Whether the cluster continues to serve all data without this node.
bool may_stop(const ClusterReport& report, const Verdict& verdict, NodeId id);

// For people: "any 1 node". `verdict` has everything else.
std::string may_fail(const ClusterReport& report, const Verdict& verdict);

}  // namespace predastore::cluster
