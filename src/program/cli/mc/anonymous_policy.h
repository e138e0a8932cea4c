#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore::cli::mc {

struct AnonymousAccess {
  std::string bucket{};
  std::string prefix{};
  bool may_read = false;
  bool may_write = false;
};

// Replaces what a bucket policy allows everyone on exactly this prefix. Keeps other prefixes, other
// principals and every Deny. An empty text stands for no policy.
Result<std::string> with_anonymous_access(std::string_view policy, const AnonymousAccess& wanted);

}  // namespace predastore::cli::mc
