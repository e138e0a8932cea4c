#pragma once

#include "cluster/health/report.h"

// Chunks with too few intact shards, and the one decision about what to do with them.
namespace predastore::cluster {

// Missing evidence selects the more cautious step.
struct LossEvidence {
  bool is_node_down = false;
  bool is_drive_offline = false;
  bool may_have_earlier_drive = false;  // a path had another drive, which may still exist
  bool is_repair_paused = false;
  bool is_confirmed = false;  // repair has read the chunks again since the last drive appeared
};
LossEvidence loss_evidence(const ClusterReport& report);

enum class LossStep : std::uint8_t {
  start_nodes,
  mount_drives,
  add_earlier_drive,
  resume_repair,
  wait,
  delete_objects,
};
LossStep next_step(const LossEvidence& evidence);

// `is_examined`: repair has found the chunks unrepairable. It selects only the code.
const Advice& advice_for(LossStep step, bool is_examined);

// Empty unless the leader has responded and has scanned the repair queue.
repair::HealProgress leader_progress(const ClusterReport& report);

// Reports the queued chunks: those that cannot be read, and those that wait for repair.
void check_repair_queue(const ClusterReport& report, Health& health);

}  // namespace predastore::cluster
