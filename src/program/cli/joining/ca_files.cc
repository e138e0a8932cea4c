#include "cli/joining/ca_files.h"

#include <filesystem>

#include "base/host_port.h"
#include "cli/demo/demo_layout.h"
#include "crypto/key_files.h"
#include "drives/saved_files.h"
#include "env/text_file.h"

namespace predastore::cli {
namespace {

// The key of a replaced cluster secret must not encrypt the new keys.
Result<void> replace_key_file(const node::Config& config, const std::string& path,
                              const std::string& text) {
  PREDA_CHECK(crypto::load_key_file(path));  // finds the bundle key
  PREDA_TRY(const std::string stored, load_text(path));
  std::string id = crypto::key_id_of_file(stored);
  if (!id.empty() && !config.startup.bundle_key_id.empty()) id = config.startup.bundle_key_id;
  PREDA_TRY(const std::string encrypted, crypto::encrypt_key_file(text, id));
  return drives::rewrite_file(path, stored, encrypted);
}

}  // namespace

std::string beside_ca(const node::Config& config, const char* name) {
  return std::filesystem::path{config.ca_file}.replace_filename(name);
}

Result<crypto::CertificatePair> issue_for_node(const node::Config& config,
                                               const crypto::CertificateAuthority& authority) {
  std::string address = config.cluster_address;
  for (const node::NodeEntry& entry : config.nodes) {
    if (entry.id == config.node_id) address = entry.cluster_address;
  }
  PREDA_TRY(const HostPort at, parse_host_port(address));
  return authority.issue(config.node_id, {at.host, "localhost"});
}

Result<void> install_node_pair(const node::Config& config, const crypto::CertificatePair& pair) {
  PREDA_CHECK(replace_key_file(config, config.key_file, pair.key_pem));
  return replace_file(config.certificate_file, pair.cert_pem);
}

Result<void> install_authority(const node::Config& config,
                               const crypto::CertificateAuthority& authority) {
  std::error_code error;
  if (const auto key = beside_ca(config, "operator.key"); std::filesystem::exists(key, error)) {
    const std::string certificate = beside_ca(config, "operator.pem");
    const auto stored = load_text(certificate);
    const auto holder = crypto::holder_of(stored ? *stored : "");
    const bool is_named = holder && !holder->name.empty();
    PREDA_TRY(const auto pair, is_named ? authority.issue(holder->role, holder->name)
                                        : authority.issue(crypto::Role::operating, "first"));
    PREDA_CHECK(replace_key_file(config, key, pair.key_pem));
    PREDA_CHECK(replace_file(certificate, pair.cert_pem));
  }
  const std::string key = beside_ca(config, "ca.key");
  if (!std::filesystem::exists(key, error)) return {};
  return replace_key_file(config, key, authority.key_pem());
}

}  // namespace predastore::cli
