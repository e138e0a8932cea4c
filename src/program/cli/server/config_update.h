#pragma once

#include <string>

#include "cli/server/server_settings.h"

namespace predastore::cli {

// The text of `config` with the addresses, region and domains of `settings`. Comments and other
// keys are preserved. InvalidArgument: the file has a layout that cannot be edited.
Result<std::string> with_settings(std::string text, const node::Config& config,
                                  const ServerSettings& settings);

// Moves a node to another host (unless empty) and S3 port (unless 0). The other two ports keep
// their distance from the S3 port.
std::string with_address(std::string text, const node::Config& config, const std::string& host,
                         std::uint16_t s3_port);

// `section` includes its brackets. An empty value removes the key.
void set_config_string(std::string& text, const char* section, const char* key,
                       const std::string& value);

}  // namespace predastore::cli
