#pragma once

#include "admin/targets/minio_target.h"

namespace predastore::minio_admin {

// The body of `mc admin config set` and `reset`: notify_TYPE[:NAME] [KEY=VALUE]...
struct ConfigLine {
  const admin::MinioTargetType* type = nullptr;
  std::string name{};
  bool is_enabled = true;
  admin::MinioValues values{};  // without "enable"
};

// Unsupported for other subsystems. Errors quote nothing, because any word may be part of a secret.
Result<ConfigLine> parse_config_line(std::string_view text);

// The origins of "api cors_allow_origin=LIST". None for any other line.
std::optional<std::vector<std::string>> parse_cors_line(std::string_view text);

}  // namespace predastore::minio_admin
