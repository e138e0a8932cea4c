#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "config/config.h"

namespace predastore::node {

enum class Scope : std::uint8_t {
  cluster,   // inherited by nodes that do not set it, and compared; see shared_settings.h
  compared,  // should be equal on all nodes; `status` names a difference
  local,     // may differ, or only initializes something that the metadata stores
};

// Configuration keys that are inherited or compared as one value, and the variables that set them.
struct SettingScope {
  Scope scope;
  std::string_view keys;  // separated by spaces, like the variables
  std::string_view variables{};
  // The value of a compared setting, without secrets. None if it has no effect on this node.
  std::optional<std::string> (*describe)(const Config& config) = nullptr;

  std::string name() const { return std::string{keys.substr(0, keys.find(' '))}; }
};

// Every configuration key, and every variable of the server.
std::span<const SettingScope> setting_scopes();
// Null unless exactly one row lists the key or variable.
const SettingScope* find_scope(std::string_view name);

}  // namespace predastore::node
