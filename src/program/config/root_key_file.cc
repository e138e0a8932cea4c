#include "config/config.h"
#include "config/toml.h"
#include "crypto/key_files.h"

namespace predastore::node {
namespace {

Result<toml::table> parse_toml(const std::string& text, const std::string& path) {
  if (const std::string_view problem = encoding_problem(text); !problem.empty())
    return make_error(ErrorCode::InvalidArgument, path + ": " + std::string{problem});
  try {
    return toml::parse(text, std::string_view{path});
  } catch (const toml::parse_error& error) {
    return make_error(ErrorCode::InvalidArgument, path + ": " + std::string(error.description()));
  } catch (const std::logic_error&) {
    return make_error(ErrorCode::InvalidArgument, path + ": the file is not valid TOML");
  }
}

}  // namespace

Result<RootKey> load_root_key(const std::string& path) {
  PREDA_TRY(const std::string text, crypto::load_key_file(path));
  PREDA_TRY(const toml::table table, parse_toml(text, path));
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
