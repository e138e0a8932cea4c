#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lifecycle/rules.h"

namespace predastore::lifecycle {

// Why a configuration is rejected. The kinds and messages are those of AWS.
struct Violation {
  enum class Kind : std::uint8_t { malformed, invalid_argument, invalid_request, unsupported };
  Kind kind = Kind::malformed;
  std::string message{};
  std::string argument_name{};
  std::string argument_value{};
};

// Reports an unsupported feature only if the configuration is otherwise valid.
std::optional<Violation> find_violation(const Configuration& configuration);

}  // namespace predastore::lifecycle
