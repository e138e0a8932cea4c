#pragma once

#include "base/result.h"
#include "config/config.h"
#include "procedures/start/drive_survey.h"

// Read-only checks that a start must pass before it rewrites the configuration file.
namespace predastore::procedures {

Result<void> check_not_running(DriveSurvey& survey, const node::Config& config);
// Rejects an edited [[drive]] path that would replace a drive with an empty one by mistake.
Result<void> check_drive_paths(DriveSurvey& survey, const node::Config& config);
Result<void> check_has_metadata(DriveSurvey& survey, node::Config config);

// For Config::read_only_reason. Empty if other drives or nodes can replace the read-only ones.
std::string find_read_only_reason(DriveSurvey& survey, const node::Config& config);

}  // namespace predastore::procedures
