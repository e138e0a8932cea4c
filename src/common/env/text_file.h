#pragma once

#include <string>

#include "base/result.h"

namespace predastore {

// Blocks. NotFound, or InvalidArgument when the file cannot be read.
Result<std::string> load_text(const std::string& path);

}  // namespace predastore
