#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "admin/api/access.h"
#include "cli/access/inputs.h"
#include "cli/server/variables.h"

// The TOML file of `predastore apply`: docs/reference/iam.md.
namespace predastore::cli {

struct ManifestSources {
  using Load = std::function<Result<std::string>(const std::string& name)>;
  Load load_file;
  Load load_variable;
};

// Checks everything that does not depend on the cluster's state. InvalidArgument has one line
// "PATH:LINE:COLUMN: error: TEXT" for each problem, and never contains a secret.
Result<admin::api::Manifest> parse_manifest(std::string_view text, const std::string& path,
                                            const ManifestSources& sources);
// Paths in the file are relative to its directory.
Result<admin::api::Manifest> load_manifest(const std::string& path, Variables& variables,
                                           const ManifestSources::Load& load_file = load_input);

}  // namespace predastore::cli
