#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "s3wire/sigv4.h"

namespace predastore::cli::mc {

class Session;

struct Alias {
  std::string url{};
  s3::SigningCredentials credentials{};
  bool is_local_node = false;  // the default of `local`
};

// The value of MC_HOST_name: http(s)://[KEY:SECRET[:TOKEN]@]HOST[:PORT], without escapes.
Alias parse_host_variable(std::string_view text);

// From MC_HOST_name, or else from config.json.
Result<std::optional<Alias>> find_alias(const Session& session, const std::string& name);

}  // namespace predastore::cli::mc
