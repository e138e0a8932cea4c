#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/config.h"

// Edits the text of a configuration, and preserves its comments and other keys.
namespace predastore::procedures {

struct ConfigSection {
  std::string_view header;
  std::size_t index = 0;  // among the sections with this header
};

std::size_t own_node_index(const node::Config& config);  // in [[nodes]]

// Writes the key directly below the section's header, and drops the key's previous line.
void set_config_key(std::string& text, ConfigSection section, const std::string& key,
                    std::string_view value);

// Moves a node to another host (unless empty) and S3 port (unless 0). The other two ports keep
// their distance from the S3 port.
std::string with_address(std::string text, const node::Config& config, const std::string& host,
                         std::uint16_t s3_port);

// `section` includes its brackets. An empty value removes the key.
void set_config_string(std::string& text, const char* section, const char* key,
                       const std::string& value);

}  // namespace predastore::procedures
