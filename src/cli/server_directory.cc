#include "cli/server_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>
#include <vector>

#include "cli/cluster/admin_client.h"
#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/drives/drive_sections.h"
#include "cli/drives/new_drive.h"
#include "cli/exit_codes.h"
#include "cli/joining/first_node.h"
#include "cli/joining/node_add.h"
#include "cli/saved_node.h"
#include "model/rs_scheme.h"
#include "node/drives/mount_points.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kHost = "127.0.0.1";
constexpr std::uint16_t kS3Port = 9000;

NodeAddress address_at(const std::string& host, std::uint16_t s3_port) {
  return {host, s3_port, static_cast<std::uint16_t>(s3_port - kClusterPortBelow),
          static_cast<std::uint16_t>(s3_port - kAdminPortBelow)};
}

Result<node::Config> load(const std::string& config_file) {
  PREDA_TRY(const std::string text, node::load_text(config_file));
  node::ConfigCheck check = node::check_config(text, config_file);
  if (!check.config) return make_error(ErrorCode::InvalidArgument, check.report(config_file));
  return *std::move(check.config);
}

// A drive without the directory of its node: its keys and names are elsewhere, or lost.
Result<void> check_no_drive(const std::string& directory) {
  std::error_code error;
  if (!fs::exists(directory + "/drive.id", error)) return {};
  return make_error(ErrorCode::Conflict,
                    fmt::format("{} is a drive of a node that is not here: name the directory with "
                                "its predastore.toml as well",
                                directory));
}

// In the first directory; the others are drives. Nothing is made before all of them are looked at.
Result<void> make_node(const ServerDirectoryOptions& options,
                       std::vector<std::string> directories) {
  FirstNode wanted;
  const std::string directory = directories.front();
  wanted.directory = directory;
  wanted.more_drives.assign(directories.begin() + 1, directories.end());
  for (const std::string& drive : directories) {
    PREDA_CHECK(check_no_drive(drive));
  }
  for (const std::string& drive : wanted.more_drives) {
    if (!is_unused(drive))
      return make_error(ErrorCode::AlreadyExists,
                        fmt::format("{} has other files; an empty directory, or one that is not "
                                    "there, becomes a drive",
                                    drive));
  }
  wanted.address = address_at(options.host.empty() ? kHost : options.host,
                              options.s3_port == 0 ? kS3Port : options.s3_port);
  const auto key = make_first_node(wanted);
  if (!key && key.error().code == ErrorCode::AlreadyExists)
    return make_error(ErrorCode::AlreadyExists,
                      fmt::format("{} has other files and no node's predastore.toml; choose an "
                                  "empty directory, or one that is not there",
                                  directory));
  PREDA_CHECK(key);
  PREDA_TRY(const node::Config config, load(directory + "/predastore.toml"));
  fmt::print(
      "a new cluster of one node in {0}{3}, S3 at http://{1}\n"
      "its access key is shown this once (and kept in {0}/root_key.toml):\n"
      "  {2}\n",
      directory, config.s3_address, client_environment(config, *key),
      directories.size() == 1
          ? ""
          : fmt::format(" with {} drives ({})", directories.size(), to_text(config.rs)));
  return {};
}

bool has_drive(const node::Config& config, const std::string& directory) {
  const std::vector<node::DriveEntry> drives = node::drives_of(config);
  return std::ranges::any_of(drives, [&directory](const node::DriveEntry& drive) {
    return is_same_place(drive.directory, directory);
  });
}

// Directories that the node does not have yet become its drives: all of them, or none.
Result<void> add_drives(const std::string& config_file,
                        const std::vector<std::string>& directories) {
  PREDA_TRY(node::Config config, load(config_file));
  std::vector<std::string> fresh;
  for (const std::string& directory : directories) {
    if (config_file == directory + "/predastore.toml" || has_drive(config, directory)) continue;
    PREDA_CHECK(prepare_drive(config, directory));
    fresh.push_back(directory);
  }
  if (fresh.empty()) return {};
  PREDA_TRY(std::string text, node::load_text(config_file));
  for (const std::string& directory : fresh) {
    PREDA_TRY(text, with_drive(std::move(text), config, directory, 0));
    config = node::check_config(text, config_file).config.value();
  }
  PREDA_CHECK(replace_file(config_file, text));
  fmt::print("new drives of the node in {}: {}\n", fs::path{config_file}.parent_path().string(),
             fmt::join(fresh, ", "));
  return {};
}

// A certificate that was lost is made again, as long as the authority's key is there.
Result<void> mend(const node::Config& config) {
  std::error_code error;
  if (fs::exists(config.certificate_file, error) && fs::exists(config.key_file, error)) return {};
  const std::string directory = fs::path{config.ca_file}.parent_path().string();
  if (!fs::exists(directory + "/ca.key", error)) return {};  // the start says what is missing
  PREDA_TRY(const auto authority, load_authority(directory));
  PREDA_TRY(const HostPort at, parse_host_port(config.cluster_address));
  PREDA_TRY(const auto pair, authority.issue(config.node_id, {at.host, "localhost"}));
  fs::remove(config.certificate_file, error);
  fs::remove(config.key_file, error);
  PREDA_CHECK(write_new_file(config.key_file, pair.key_pem, true));
  return write_new_file(config.certificate_file, pair.cert_pem, false);
}

Result<void> take_up_node(const ServerDirectoryOptions& options, const std::string& config_file,
                          const std::vector<std::string>& directories) {
  PREDA_CHECK(add_drives(config_file, directories));
  PREDA_TRY(const node::Config config, load(config_file));
  PREDA_CHECK(mend(config));
  if (options.host.empty() && options.s3_port == 0) return {};
  PREDA_TRY(const std::string text, node::load_text(config_file));
  const std::string changed = with_address(text, config, options.host, options.s3_port);
  if (changed == text) return {};
  const node::ConfigCheck check = node::check_config(changed, config_file);
  if (!check.config) return make_error(ErrorCode::InvalidArgument, check.report(config_file));
  PREDA_CHECK(replace_file(config_file, changed));
  fmt::print("the node moves to {}, and so it is written in {}\n", check.config->s3_address,
             config_file);
  return {};
}

Result<std::string> find_directory(const std::string& name) {
  std::error_code error;
  const fs::path absolute = fs::absolute(name, error);
  if (error) return make_error(ErrorCode::Io, fmt::format("{}: {}", name, error.message()));
  std::string directory = fs::weakly_canonical(absolute, error).string();
  // A drive that cannot be read is no reason not to start from the others.
  if (error) directory = absolute.lexically_normal().string();
  while (directory.size() > 1 && directory.back() == '/') directory.pop_back();
  if (const auto point = node::unmounted_point(directory))
    return make_error(ErrorCode::Conflict,
                      fmt::format("{} is to be a mount point (/etc/fstab), and nothing is mounted "
                                  "there: {} would lie beneath it. Mount it first",
                                  *point, directory));
  return directory;
}

Result<std::vector<std::string>> find_directories(const ServerDirectoryOptions& options) {
  if (options.s3_port != 0 && options.s3_port <= kClusterPortBelow)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("--s3-port is to be above {}, since other ports lie below it",
                                  kClusterPortBelow));
  std::vector<std::string> found;
  for (const std::string& name : options.directories) {
    PREDA_TRY(std::string directory, find_directory(name));
    for (const std::string& other : found) {
      const bool is_within =
          (directory + "/").starts_with(other + "/") || (other + "/").starts_with(directory + "/");
      if (is_within)
        return make_error(ErrorCode::InvalidArgument,
                          directory == other
                              ? fmt::format("{} is named twice", directory)
                              : fmt::format("{} and {} lie in each other", other, directory));
    }
    found.push_back(std::move(directory));
  }
  return found;
}

// The configuration of the node that is in one of the directories; empty: none has one.
Result<std::string> find_node(const std::vector<std::string>& directories) {
  std::string found;
  for (const std::string& directory : directories) {
    std::error_code error;
    const std::string file = directory + "/predastore.toml";
    if (!fs::exists(file, error)) continue;
    if (!found.empty())
      return make_error(
          ErrorCode::Conflict,
          fmt::format("{} and {} are of two nodes: start each by itself", found, file));
    found = file;
  }
  return found;
}

// The first directory is gone, or empty, and another drive has what was in it. It gets that back,
// unless it cannot be used at all. `config_file` is the node's then.
std::optional<SavedNode> find_lost_node(const std::vector<std::string>& directories,
                                        std::string& config_file) {
  auto saved = find_saved_node(directories);
  if (!saved || std::ranges::find(directories, saved->home) == directories.end())
    return std::nullopt;
  const Result<void> restored = restore_node(*saved);
  if (!restored) {
    fmt::print(stderr, "{} cannot be used ({}): the node starts from {}\n", saved->home,
               restored.error().detail, saved->directory);
    return saved;
  }
  fmt::print("the node's files are back in {}; they were in {}\n", saved->home, saved->directory);
  config_file = saved->home + "/predastore.toml";
  return std::nullopt;
}

int serve_saved(const SavedNode& saved, const std::string& log_file) {
  auto config = load_saved_node(saved);
  if (!config) return fail(kExitConfig, config.error().detail);
  std::fflush(stdout);
  return serve(*std::move(config), log_file);
}

int exit_code_of(const Error& error) {
  const bool is_usage =
      error.code == ErrorCode::InvalidArgument || error.code == ErrorCode::Unsupported;
  return is_usage ? kExitUsage : kExitFailed;
}

}  // namespace

std::string with_address(std::string text, const node::Config& config, const std::string& host,
                         std::uint16_t s3_port) {
  const auto s3 = parse_host_port(config.s3_address);
  if (!s3) return text;
  const int shift = s3_port == 0 ? 0 : s3_port - s3->port;
  std::map<std::string, std::string> changes;
  for (const std::string& address :
       {config.s3_address, config.cluster_address, config.admin_address}) {
    const auto at = parse_host_port(address);
    if (!at) continue;
    const std::string own_host = address.substr(0, address.rfind(':'));
    changes["\"" + address + "\""] =
        fmt::format("\"{}:{}\"", host.empty() ? own_host : host, at->port + shift);
  }
  // In one pass: a new address may be an old one of another port.
  for (std::size_t at = text.find('"'); at != std::string::npos; at = text.find('"', at + 1)) {
    for (const auto& [before, after] : changes) {
      if (text.compare(at, before.size(), before) != 0) continue;
      text.replace(at, before.size(), after);
      at += after.size() - 1;
      break;
    }
  }
  return text;
}

int serve_directories(const ServerDirectoryOptions& options) {
  const auto directories = find_directories(options);
  if (!directories) return fail(exit_code_of(directories.error()), directories.error().detail);
  auto node = find_node(*directories);
  if (!node) return fail(exit_code_of(node.error()), node.error().detail);
  if (node->empty()) {
    const auto lost = find_lost_node(*directories, *node);
    if (lost) return serve_saved(*lost, options.log_file);
  }
  const auto ready =
      node->empty() ? make_node(options, *directories) : take_up_node(options, *node, *directories);
  if (!ready) return fail(exit_code_of(ready.error()), ready.error().detail);
  std::fflush(stdout);
  const std::string config_file = node->empty() ? directories->front() + "/predastore.toml" : *node;
  const auto config = load(config_file);
  if (config && config->metadata.copies > 1) save_node(config_file, *directories);
  return serve(config_file, options.log_file);
}

}  // namespace predastore::cli
