#include "procedures/keys/ca_files.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "crypto/key_files.h"
#include "crypto/trust.h"
#include "env/directory_lock.h"
#include "procedures/keys/stored_keys.h"

namespace predastore::procedures {
namespace {

// The key of a replaced cluster secret must not encrypt the new keys.
Result<void> replace_key_file(ConfigFiles& disk, const node::Config& config,
                              const std::string& path, const std::string& text) {
  PREDA_CHECK(load_private_key(disk, path));  // finds the bundle key
  PREDA_TRY(const std::string stored, disk.load(path));
  std::string id = crypto::key_id_of_file(stored);
  if (!id.empty() && !config.startup.bundle_key_id.empty()) id = config.startup.bundle_key_id;
  PREDA_TRY(const std::string encrypted, crypto::encrypt_key_file(text, id));
  return disk.edit(path, stored, encrypted);
}

using PathsAndTexts = std::vector<std::pair<std::string, std::string>>;

Error existing_file(const std::string& path) {
  return make_error(ErrorCode::AlreadyExists, fmt::format("cannot create {}: File exists", path));
}

// Deletes only files that provably derive from the pending key: its certificate, a certificate
// that it has signed, and the key of that certificate.
Result<void> remove_pending_files(ConfigFiles& disk, const std::string& pending,
                                  const PathsAndTexts& others) {
  const auto text_of = [&disk](const std::string& path) {
    const auto text = disk.load(path);
    return text ? *text : std::string{};
  };
  std::string previous = text_of(pending);
  std::vector<std::string> derived;
  for (const auto& [path, unused] : others) {
    if (!disk.exists(path)) continue;
    const std::string text = text_of(path);
    if (!crypto::check_pair({text, previous}) && !crypto::is_signed_by(text, previous) &&
        !crypto::check_pair({previous, text}))
      return existing_file(path);
    previous = text;
    derived.insert(derived.begin(), path);
  }
  for (const std::string& path : derived) {
    PREDA_CHECK(disk.remove(path));
  }
  return disk.remove(pending);
}

// Order of writes: the key under a pending name, the other files, the key's rename.
Result<void> create_with_key(ConfigFiles& disk, const std::string& key_path, const std::string& key,
                             const PathsAndTexts& others) {
  const std::filesystem::path directory = std::filesystem::path{key_path}.parent_path();
  PREDA_CHECK(disk.create_directories(directory));
  // A timeout is no error: a running server keeps the directories of its drives locked.
  const Result<Descriptor> lock = lock_for_setup(disk, directory / ".");
  if (disk.exists(key_path)) return existing_file(key_path);
  const std::string pending = key_path + ".predastore.pending";
  PREDA_CHECK(remove_pending_files(disk, pending, others));
  Result<void> written = disk.create(pending, key, kPrivateFile);
  for (const auto& [path, text] : others) {
    if (written)
      written = disk.create(path, text, path.ends_with(".pem") ? kPublicFile : kPrivateFile);
  }
  if (const auto stored = disk.load(pending); written && stored && *stored != key)
    return existing_file(pending);  // another command has replaced it
  if (written) return disk.move(pending, key_path);
  (void)remove_pending_files(disk, pending, others);
  return written;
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

Result<void> install_node_pair(ConfigFiles& disk, const node::Config& config,
                               const crypto::CertificatePair& pair) {
  PREDA_CHECK(replace_key_file(disk, config, config.key_file, pair.key_pem));
  return disk.replace(config.certificate_file, pair.cert_pem, kPublicFile);
}

Result<void> install_authority(ConfigFiles& disk, const node::Config& config,
                               const crypto::CertificateAuthority& authority) {
  if (const auto key = beside_ca(config, "operator.key"); disk.exists(key)) {
    const std::string certificate = beside_ca(config, "operator.pem");
    const auto stored = disk.load(certificate);
    const auto holder = crypto::holder_of(stored ? *stored : "");
    const bool is_named = holder && !holder->name.empty();
    PREDA_TRY(const auto pair, is_named ? authority.issue(holder->role, holder->name)
                                        : authority.issue(crypto::Role::operating, "first"));
    PREDA_CHECK(replace_key_file(disk, config, key, pair.key_pem));
    PREDA_CHECK(disk.replace(certificate, pair.cert_pem, kPublicFile));
  }
  const std::string key = beside_ca(config, "ca.key");
  if (!disk.exists(key)) return {};
  return replace_key_file(disk, config, key, authority.key_pem());
}

// Order of writes: the certificate is removed first and created last, so a pair always matches.
Result<void> reissue_lost_certificate(ConfigFiles& disk, const node::Config& config) {
  if (disk.exists(config.certificate_file) && disk.exists(config.key_file)) return {};
  if (!disk.exists(beside_ca(config, "ca.key"))) return {};  // the start reports the missing file
  PREDA_TRY(const auto authority,
            load_authority(std::filesystem::path{config.ca_file}.parent_path(), disk));
  PREDA_TRY(const HostPort at, parse_host_port(config.cluster_address));
  PREDA_TRY(const auto pair, authority.issue(config.node_id, {at.host, "localhost"}));
  PREDA_CHECK(disk.remove(config.certificate_file));
  PREDA_CHECK(disk.replace(config.key_file, pair.key_pem, kPrivateFile, Inheritance::none));
  return disk.create(config.certificate_file, pair.cert_pem, kPublicFile);
}

Result<void> create_pair_files(ConfigFiles& disk, const std::string& stem,
                               const crypto::CertificatePair& pair) {
  return create_with_key(disk, stem + ".key", pair.key_pem, {{stem + ".pem", pair.cert_pem}});
}

Result<void> create_authority_files(ConfigFiles& disk, const std::string& directory,
                                    const crypto::CertificateAuthority& authority,
                                    const std::string& operator_name) {
  PREDA_TRY(const auto person, authority.issue(crypto::Role::operating, operator_name));
  return create_with_key(disk, directory + "/ca.key", authority.key_pem(),
                         {{directory + "/ca.pem", authority.cert_pem()},
                          {directory + "/operator.pem", person.cert_pem},
                          {directory + "/operator.key", person.key_pem}});
}

}  // namespace predastore::procedures
