#include "config/config.h"
#include "config/toml.h"
#include "crypto/key_files.h"

namespace predastore::node {

Result<RootKey> load_root_key(const std::string& path) {
  PREDA_TRY(const std::string text, crypto::load_key_file(path));
  const TomlDocument document = parse_toml(text);
  if (!document.error.empty())
    return make_error(ErrorCode::InvalidArgument, path + ": " + document.error);
  const toml::table& table = document.root;
  RootKey key;
  key.access_key_id = table["access_key_id"].value_or(std::string{});
  key.secret_access_key = table["secret_access_key"].value_or(std::string{});
  if (key.access_key_id.empty() || key.secret_access_key.empty()) {
    return make_error(
        ErrorCode::InvalidArgument,
        path + " must contain access_key_id = \"...\" and secret_access_key = \"...\"");
  }
  return key;
}

}  // namespace predastore::node
