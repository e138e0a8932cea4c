#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace predastore::copy {

// One key under one operator.
struct MinioCondition {
  std::string op{};
  std::string key{};
  std::vector<std::string> values{};
};

// A statement of a MinIO policy, as written.
struct MinioStatement {
  std::string sid{};
  bool is_deny = false;
  std::vector<std::string> principals{};
  std::vector<std::string> actions{};
  bool is_not_action = false;
  std::vector<std::string> resources{};  // empty in statements about administration
  bool is_not_resource = false;
  std::vector<MinioCondition> conditions{};
};

// Errors: NoSpace above 256 KiB, otherwise InvalidArgument. Unknown fields are errors.
Result<std::vector<MinioStatement>> parse_minio_policy(std::string_view text);

// Whether `text` matches `pattern`, which has the wildcards "*" and "?".
bool matches_wildcards(std::string_view pattern, std::string_view text);

}  // namespace predastore::copy
