#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace predastore::node {

struct KeySchema {
  struct Number {
    std::uint64_t fallback;
    std::uint64_t min;
    std::uint64_t max;
  };
  bool is_required = false;
  std::optional<Number> number{};
  std::vector<std::string> choices{};  // the first is the default
};

// Keyed by "section.key". Each section also has an entry ".section".
using ConfigSchema = std::map<std::string, KeySchema>;

// The keys that check_config() accepts, as recorded by the parser. keys.toml describes them.
ConfigSchema config_schema();

}  // namespace predastore::node
