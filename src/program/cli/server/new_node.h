#pragma once

#include <string>
#include <vector>

#include "cli/server/server_settings.h"
#include "procedures/start/drive_survey.h"

namespace predastore::cli {

// Call it before the first start writes anything or prints credentials.
Result<void> check_ports_of_new_node(const ServerSettings& settings);

// Creates a node in the first directory, with the others as further drives. Checks all directories
// before it writes or contacts a peer.
Result<node::Config> create_node(const ServerSettings& settings, procedures::DriveSurvey& survey,
                                 const std::vector<std::string>& directories,
                                 const procedures::DirectoryPools& pools);

}  // namespace predastore::cli
