#pragma once

#include <string>
#include <string_view>
#include <vector>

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

// What the policy allows everyone, by prefix. It ignores denials and conditions.
std::vector<AnonymousAccess> anonymous_grants(std::string_view policy, const std::string& bucket);

}  // namespace predastore::cli::mc
