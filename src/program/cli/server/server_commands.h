#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/server/server_settings.h"

namespace predastore::procedures {
class DriveSurvey;
}

namespace predastore::cli {

// The log goes to `log_file`, or to standard error if that is empty.
int serve(const std::string& config_file, const node::StartupOptions& startup,
          const std::string& log_file);
int serve(node::Config config, const std::string& log_file);

// Parses the arguments after `predastore server`, without regard to the environment.
std::optional<ServerFlags> parse_server_flags(std::vector<std::string> arguments);

// Conflict if the node is already running. Waits briefly, because that server may be exiting.
Result<void> wait_for_previous_server(procedures::DriveSurvey& survey, const node::Config& config);

}  // namespace predastore::cli
