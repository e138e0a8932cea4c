#include <unistd.h>

#include <filesystem>

#include "base/parse.h"
#include "features/import/routes.h"

namespace predastore::features {

std::vector<std::string> private_paths(const Options& options) {
  const node::Config& config = options.config;
  std::vector<std::string> paths = options.former_keyring_paths;
  // Other keys lie beside these, such as that of the CA.
  for (const std::string& file :
       {config.path, config.ca_file, config.key_file, options.keyring_path}) {
    if (file.empty()) continue;
    paths.push_back(file);
    paths.push_back(std::filesystem::path{file}.parent_path() / ".");
  }
  paths.insert(paths.end(), {config.data_dir, config.configured_data_dir, config.root_key_file,
                             config.s3_tls_key_file, config.startup.s3_tls_key_file,
                             vault_options_of(config).token_file, config.audit.webhook_token_file,
                             config.console.oidc_client_secret_file, "/run/secrets",
                             "/run/credentials", "/etc/default/predastore"});
  for (const node::DriveEntry& drive : drives_of(config)) paths.push_back(drive.directory);
  for (char* const* entry = environ; *entry != nullptr; ++entry) {
    std::string_view value = *entry;
    if (take_until(value, '=').ends_with("_FILE")) paths.emplace_back(value);
  }
  return paths;
}

}  // namespace predastore::features
