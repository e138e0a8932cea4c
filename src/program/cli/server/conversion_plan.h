#pragma once

#include <string>
#include <vector>

#include "cli/server/server_settings.h"
#include "procedures/start/drive_survey.h"

namespace predastore::cli {

// Replaces each DIR by DIR/.predastore if MinIO's volumes are converted, or will be.
std::vector<std::string> select_node_directories(const ServerSettings& settings,
                                                 procedures::DriveSurvey& survey,
                                                 std::vector<std::string> named);

// Checks that MinIO's data can be converted and that it fits, before the node is created. A failure
// changes nothing. Success stores the plan in `settings`.
Result<void> plan_first_start(ServerSettings& settings, const std::vector<std::string>& volumes);

}  // namespace predastore::cli
