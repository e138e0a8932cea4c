#pragma once

#include <string>

#include "cli/server/server_settings.h"

namespace predastore::cli {

// The text of `config` with the addresses, region and domains of `settings`. Comments and other
// keys are preserved. InvalidArgument: the file has a layout that cannot be edited.
Result<std::string> with_settings(std::string text, const node::Config& config,
                                  const ServerSettings& settings);

}  // namespace predastore::cli
