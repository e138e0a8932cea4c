#include "admin/scrub_report.h"

namespace predastore::admin {

std::optional<api::Scrub> scrub_body(const shard::ScrubStatus& status) {
  api::Scrub body{.suspect = status.is_suspect,
                  .overdue = status.is_overdue,
                  .recent_faults = status.fault_count};
  switch (status.state) {
    case shard::ScrubState::idle: body.state = "idle"; break;
    case shard::ScrubState::periodic: body.state = "periodic"; break;
    case shard::ScrubState::priority: body.state = "priority"; break;
    case shard::ScrubState::failed: body.state = "failed"; break;
    default: return std::nullopt;
  }
  if (status.is_running())
    body.progress = {status.percent(), status.done_bytes, status.total_bytes, status.damage_count};
  if (status.has_completed_pass) body.last_pass = {status.age_seconds, status.last_damage_count};
  if (!status.problem.empty()) body.problem = status.problem;
  return body;
}

}  // namespace predastore::admin
