#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "importer/iam/iam_report.h"

namespace predastore::volume {
class Volume;
}

namespace predastore::importer {

// What a conversion does with the settings of `mc admin config set`. No text contains a value,
// which could be a secret.
struct ServerConfigPlan {
  std::optional<std::vector<std::string>> cors_origins{};  // if they are restricted
  std::vector<std::string> notes{};
  // The subject and the detail of each setting that controls or records access.
  std::vector<std::pair<std::string, std::string>> losses{};
};

ServerConfigPlan plan_server_config(const volume::Volume& drives);  // blocks
ServerConfigPlan parse_server_config(std::string_view text);

// For preview_iam_import() and import_iam(). Blocks.
IamImportOptions conversion_iam_options(const volume::Volume& drives, std::string root_user);

}  // namespace predastore::importer
