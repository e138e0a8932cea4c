#pragma once

#include <set>
#include <string>
#include <string_view>

#include "console/s3_relay.h"

namespace predastore::console {

struct Selection {
  std::string bucket{};
  std::string base{};  // entry names are relative to it
  std::set<std::string> keys{};
  std::set<std::string> prefixes{};
};
// Fails with InvalidArgument.
Result<Selection> parse_selection(std::string_view query);

// The route `zip`: lists and reads objects through the gateway, and streams them as an archive.
// An error means that no response has been sent. A later failure aborts the connection.
Task<Result<void>> download_folder(GatewayAccess access);

}  // namespace predastore::console
