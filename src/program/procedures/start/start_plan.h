#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "procedures/pool_options.h"
#include "procedures/start/drive_survey.h"

// Decides how an existing node starts. Nothing here writes to a drive.
namespace predastore::procedures {

struct StartPlan {
  drives::StartupFiles files;  // with the current paths of the home directory and the drives
  // The drive that the files come from, if the home directory has lost them.
  std::string saved_on;
  std::string home_problem;             // why they cannot be restored there
  std::vector<std::string> new_drives;  // already in the configuration of `files`
};

// For `server DIR...`. None if the directories contain no node.
Result<std::optional<StartPlan>> plan_start(DriveSurvey& survey,
                                            const std::vector<std::string>& directories,
                                            const DirectoryPools& pools = {});

}  // namespace predastore::procedures
