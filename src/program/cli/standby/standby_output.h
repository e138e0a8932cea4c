#pragma once

#include <string>

#include "admin/api/standby.h"
#include "cli/cluster/admin_call.h"

// What the standby commands print. All results are safe for a terminal.
namespace predastore::cli {

std::string standby_status_text(const api::StandbyStatus& status);
// One line for a command that waits.
std::string standby_progress_text(const api::StandbyStatus& status);
std::string standby_problem_line(const api::StandbyProblem& problem);
// The first reason why the complete time cannot advance. Empty if none is known.
std::string standby_failure_text(const api::StandbyStatus& status);
// The consequences that the operator must confirm.
std::string demotion_preview(const api::StandbyStatus& status);
std::string promotion_preview(const api::StandbyStatus& status, const api::PromoteStandby& request);
// What the operator must know and do after a promotion.
std::string promotion_advice(const api::StandbyStatus& status);

}  // namespace predastore::cli
