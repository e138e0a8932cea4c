#pragma once

#include <stdexcept>

// toml++ 3.3 trips its own assertions over some broken files; those must not stop the process.
#define TOML_EXCEPTIONS 1
#define TOML_ASSERT(expression) \
  ((expression) ? static_cast<void>(0) : throw std::logic_error("not TOML near: " #expression))
#define TOML_ENABLE_FORMATTERS 0
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wterminate"
#include <toml++/toml.h>
#pragma GCC diagnostic pop
