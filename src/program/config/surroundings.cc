#include "config/surroundings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include "base/host_port.h"
#include "base/shell_word.h"
#include "cluster/identity/group_memory.h"
#include "crypto/certificates.h"
#include "crypto/key_files.h"
#include "env/disk_identity.h"

namespace predastore::node {
namespace {

struct Address {
  const char* key;
  const char* protocol;
  const std::string& text;
};

bool is_every_address(const std::string& address) {
  const std::string_view host = host_part(address);
  return host == "0.0.0.0" || host == "*" || host == "::";
}

void check_addresses(const Config& config, std::vector<std::string>& problems) {
  std::map<std::string, std::string> owners;
  for (const NodeEntry& node : config.nodes) {
    const std::array<Address, 3> addresses{{{"cluster", "udp", node.cluster_address},
                                            {"s3", "tcp", node.s3_address},
                                            {"admin", "tcp", node.admin_address}}};
    for (const Address& address : addresses) {
      const std::string name = fmt::format("{} of node {}", address.key, node.name);
      if (is_every_address(address.text)) {
        problems.push_back(
            fmt::format("{} is {}, which is valid only in [listen]: use an address that the other "
                        "nodes can reach",
                        name, address.text));
        continue;
      }
      const auto [first, is_new] =
          owners.emplace(fmt::format("{} {}", address.protocol, address.text), name);
      if (!is_new)
        problems.push_back(
            fmt::format("{} is {}, which conflicts with {}", name, address.text, first->second));
    }
  }
}

void check_key_matches(const std::string& certificate_file, const std::string& key_file,
                       std::vector<std::string>& problems) {
  const auto certificate = load_text(certificate_file);
  const auto key = crypto::load_key_file(key_file);
  if (!certificate || !key) return;  // reported by check_files()
  const Result<void> usable = crypto::check_pair({*certificate, *key});
  if (!usable)
    problems.push_back(fmt::format("cannot use {} with {}: {}", certificate_file, key_file,
                                   usable.error().detail));
}

void check_files(const Config& config, std::vector<std::string>& problems) {
  std::vector<std::string> files{config.ca_file, config.certificate_file, config.key_file};
  if (!config.s3_tls_certificate_file.empty()) {
    files.push_back(config.s3_tls_certificate_file);
    files.push_back(config.s3_tls_key_file);
    check_key_matches(config.s3_tls_certificate_file, config.s3_tls_key_file, problems);
  }
  if (!config.audit.webhook_token_file.empty()) files.push_back(config.audit.webhook_token_file);
  if (!config.console.oidc_issuer.empty() && config.console.oidc_client_secret.empty() &&
      !config.console.oidc_client_secret_file.empty())
    files.push_back(config.console.oidc_client_secret_file);
  for (const std::string& file : files) {
    const auto text = crypto::load_key_file(file);
    if (!text) problems.push_back(text.error().detail);
  }
  if (const auto key = first_key_of(config); !key) problems.push_back(key.error().detail);
  const auto certificate = load_text(config.certificate_file);
  if (!certificate) return;
  const auto node = crypto::node_of_certificate(*certificate);
  if (!node) {
    problems.push_back(fmt::format("{} is not a node certificate: {}", config.certificate_file,
                                   node.error().detail));
  } else if (*node != config.node_id) {
    problems.push_back(fmt::format("{} is the certificate of node {:016x}, not of this node",
                                   config.certificate_file, node->value()));
  } else {
    check_key_matches(config.certificate_file, config.key_file, problems);
  }
}

std::string path_beside(const std::string& config_path, const char* name) {
  std::filesystem::path path{config_path};
  if (path.filename() != "predastore.toml") return config_path + "." + name;
  return path.replace_filename(name).string();
}

}  // namespace

std::vector<std::string> check_surroundings(const Config& config) {
  std::vector<std::string> problems;
  check_addresses(config, problems);
  check_files(config, problems);
  return problems;
}

std::string default_keyring_path(const std::string& config_path) {
  return path_beside(config_path, kKeyringFile);
}

std::string default_sealing_path(const std::string& config_path) {
  return path_beside(config_path, kSealingFile);
}

std::string keyring_path_of(const Config& config) {
  return config.keyring_file.empty() ? default_keyring_path(config.path) : config.keyring_file;
}

std::vector<std::string> exposed_secrets(const Config& config) {
  using std::filesystem::perms;
  constexpr perms kOfEverybody = perms::others_read | perms::others_write;
  std::vector<std::string> exposed;
  for (const std::string& file :
       {config.key_file, config.s3_tls_key_file, config.root_key_file,
        config.audit.webhook_token_file, config.vault.token_file,
        config.console.oidc_client_secret_file, keyring_path_of(config)}) {
    std::error_code error;
    const auto status = std::filesystem::status(file, error);
    if (error || !exists(status) || (status.permissions() & kOfEverybody) == perms::none) continue;
    exposed.push_back(fmt::format(
        "the secret file {0} is accessible to all users: run chmod o-rwx {0}", shell_word(file)));
  }
  return exposed;
}

std::vector<std::string> shared_file_systems(const Config& config) {
  std::map<std::uint64_t, std::vector<std::string>> directories;
  std::map<std::uint64_t, std::set<std::uint64_t>> file_systems;
  for (const DriveEntry& drive : drives_of(config)) {
    const DiskIdentity identity = identify_disk(drive.directory);
    directories[identity.disk].push_back(drive.directory);
    file_systems[identity.disk].insert(identity.file_system);
  }
  std::vector<std::string> shared;
  for (const auto& [disk, names] : directories) {
    if (disk == 0 || names.size() < 2) continue;
    shared.push_back(fmt::format("the drives {} share one {} and would fail together",
                                 fmt::join(names, ", "),
                                 file_systems[disk].size() > 1 ? "disk" : "file system"));
  }
  return shared;
}

void choose_loops(Config& config, std::size_t processors, std::uint64_t memory_bytes) {
  if (config.threads == 0) config.threads = config.startup.threads;
  if (config.threads != 0) return;
  if (processors < 4) {
    config.has_transfer_loop = processors > 1 && config.nodes.size() == 1;
    config.threads = config.has_transfer_loop ? 2 : 1;
    return;
  }
  // Each loop has its own buffer pools and write batches. A container often has a memory limit, but
  // sees all cores of a large host.
  constexpr std::uint64_t kLoopMemoryBytes = std::uint64_t{128} << 20;
  const std::uint64_t affordable = memory_bytes == 0 ? kLoopsMax : memory_bytes / kLoopMemoryBytes;
  const auto limit = std::clamp<std::uint64_t>(affordable, 4, kLoopsMax);
  config.threads = static_cast<std::uint32_t>(std::min<std::uint64_t>(processors, limit));
}

Result<std::optional<RootKey>> first_key_of(const Config& config) {
  std::optional<RootKey> none;
  std::error_code error;
  // Of these two one stays when the metadata is taken away.
  const bool was_started =
      std::filesystem::exists(config.data_dir + "/meta", error) ||
      std::filesystem::exists(cluster::group_memory_file(config.data_dir), error);
  const bool is_there = std::filesystem::exists(config.root_key_file, error);
  if (config.root_key_file.empty() || (was_started && !is_there)) return none;
  PREDA_TRY(RootKey key, load_root_key(config.root_key_file));
  return std::optional<RootKey>{std::move(key)};
}

}  // namespace predastore::node
