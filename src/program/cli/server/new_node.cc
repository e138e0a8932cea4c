#include "cli/server/new_node.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/parse.h"
#include "base/size_text.h"
#include "cli/demo/demo_layout.h"
#include "cli/joining/cluster_init.h"
#include "cli/server/bucket_directories.h"
#include "cli/server/config_update.h"
#include "cli/server/discovery.h"
#include "cli/server/free_ports.h"
#include "cli/server/https_settings.h"
#include "cli/server/secret_rotation.h"
#include "drives/drive_edit.h"
#include "drives/mount_points.h"
#include "drives/new_drive.h"
#include "drives/saved_files.h"
#include "env/config_files.h"
#include "features/import/minio_volumes.h"
#include "importer/directory/directory_plan.h"
#include "model/bucket_name.h"
#include "model/rs_scheme.h"
#include "procedures/keys/derived_identity.h"
#include "procedures/start/first_node.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

Result<void> check_usable(procedures::DriveSurvey& survey, const std::string& directory) {
  PREDA_CHECK(drives::check_fstab(directory));
  const procedures::DirectoryContents& contents = survey.at(directory);
  if (!contents.problem.empty()) return make_error(ErrorCode::Io, contents.problem);
  if (contents.names.contains(".minio.sys"))
    return make_error(
        ErrorCode::AlreadyExists,
        fmt::format("{} contains MinIO data. Nothing was changed. Use the -minio image, which "
                    "converts it, or start on an empty directory and copy the data with "
                    "`predastore import`. See the guide \"Migrating from MinIO\"",
                    directory));
  return {};
}

// The bucket directories in `directory`, and the entry that leads to the certificates.
std::vector<std::string> expected_entries(const ServerSettings& settings,
                                          const std::string& directory,
                                          std::vector<std::string> buckets) {
  std::erase_if(
      buckets, [&](const std::string& name) { return !drives::is_unused(directory + "/" + name); });
  if (settings.certs_directory.empty()) return buckets;
  const std::filesystem::path certs = drives::resolved_path(settings.certs_directory);
  // Never the node's data directory, which may hold the remains of another node.
  const std::string entry = *certs.lexically_relative(directory).begin();
  if (entry != procedures::FirstNode{}.data_dir) buckets.push_back(entry);
  return buckets;
}

// A concurrent start takes `home` from empty through incomplete to configured. The checks have the
// same order, so that they miss none of these states.
Result<void> check_empty(const std::string& directory, const std::vector<std::string>& expected,
                         const std::string& home) {
  if (drives::is_unused(directory, expected) ||
      (directory == home && procedures::is_incomplete_node(host_files(), directory, expected)))
    return procedures::check_writable(directory);
  if (host_files().exists(home + "/predastore.toml"))
    return make_error(ErrorCode::AlreadyExists,
                      fmt::format("another process has just created a node in {}. Run only one "
                                  "server on these directories",
                                  home));
  return make_error(
      ErrorCode::AlreadyExists,
      fmt::format("{} has other files{}, and no predastore.toml. Use an empty or new directory",
                  directory, drives::example_of_other_files(directory, expected)));
}

// Whether the directory may hold what a node or MinIO has left. An incomplete search counts.
bool has_remains_of_a_store(const std::string& directory) {
  constexpr std::size_t kEntriesMax = 200'000;
  for (const char* const name :
       {"predastore.toml", "node.key", "node.pem", "operator.key", "root_key.toml", "drive.id",
        "drives.map", "metadata", "data/meta", "data/drives", "shards", node::kKeyringFile}) {
    if (host_files().exists(fmt::format("{}/{}", directory, name))) return true;
  }
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry{
      directory, std::filesystem::directory_options::skip_permission_denied, error};
  for (std::size_t count = 0; !error && entry != end(entry) && count < kEntriesMax;
       entry.increment(error), ++count) {
    const std::string name = entry->path().filename();
    if (list_contains("drive.id drives.map .minio.sys xl.meta", ' ', name)) return true;
  }
  return error || entry != end(entry);
}

// MinIO would store a bucket on such a volume, and the directory itself may not be persistent.
bool has_mounted_bucket(const std::string& directory, const std::vector<std::string>& expected) {
  drives::MountTable mounts = drives::MountTable::load();
  mounts.mounted.insert(mounts.expected.begin(), mounts.expected.end());
  const std::string prefix = directory + "/";
  return std::ranges::any_of(mounts.mounted, [&](const std::string& point) {
    if (!point.starts_with(prefix)) return false;
    const std::string relative = point.substr(prefix.size());
    const std::string name = relative.substr(0, relative.find('/'));
    std::error_code ignored;
    return is_bucket_name(name) && std::ranges::count(expected, name) == 0 &&
           std::filesystem::is_directory(point, ignored);
  });
}

// MinIO starts beside other files, and test fixtures rely on that.
bool needs_subdirectory(const ServerSettings& settings, const std::string& directory,
                        const std::vector<std::string>& expected) {
  return settings.startup.minio.supplies_root_key &&
         std::filesystem::path{directory}.filename() != features::kConvertedDirectory &&
         !drives::is_unused(directory, expected) &&
         !procedures::is_unfinished_first_node(host_files(), directory) &&
         !procedures::is_incomplete_node(host_files(), directory, expected) &&
         !has_mounted_bucket(directory, expected) && !has_remains_of_a_store(directory);
}

// Such a node would report that it is ready, and reject every upload.
Result<void> check_file_system_size(std::filesystem::path directory) {
  while (!host_files().exists(directory) && directory.has_relative_path())
    directory = directory.parent_path();
  std::error_code error;
  const std::uintmax_t capacity_bytes = std::filesystem::space(directory, error).capacity;
  if (error || drives::check_drive_capacity(capacity_bytes)) return {};
  return make_error(
      ErrorCode::NoSpace,
      fmt::format("the file system of {} has only {}, which is too small to store any "
                  "object. Use one of 256 MiB or more",
                  directory.string(), size_text(capacity_bytes)));
}

// Nobody has named the derived ports of a single node on loopback.
bool may_replace_ports(const procedures::NodeAddress& address) {
  return list_contains("127.0.0.1 localhost", ' ', address.host);
}

// If the S3 port is in use too, the other ports must follow the next --s3-port.
Result<void> replace_used_ports(procedures::NodeAddress& address) {
  if (!may_replace_ports(address) || is_port_in_use(address.s3_port)) return {};
  PortReservations ports;
  for (std::uint16_t* const port : {&address.cluster_port, &address.admin_port}) {
    if (!is_port_in_use(*port)) continue;
    PREDA_TRY(const std::uint16_t chosen, ports.add());
    telemetry::log_info("replaced an internal port that is in use",
                        {{"port", int{*port}}, {"new_port", int{chosen}}});
    *port = chosen;
  }
  return {};
}

procedures::NodeAddress first_address(const ServerSettings& settings) {
  procedures::NodeAddress address;
  address.host = settings.host.empty() ? "127.0.0.1" : settings.host;
  if (settings.s3_port != 0) address.s3_port = settings.s3_port;
  if (settings.peers.empty() && address.s3_port > kClusterPortBelow) {
    address.cluster_port = static_cast<std::uint16_t>(address.s3_port - kClusterPortBelow);
    address.admin_port = static_cast<std::uint16_t>(address.s3_port - kAdminPortBelow);
  }
  return address;
}

Result<void> find_cluster(const ServerSettings& settings, procedures::FirstNode& wanted) {
  PREDA_TRY(auto authority, procedures::derive_authority(settings.cluster_secret));
  const node::NodeEntry candidate =
      procedures::entry_at(wanted.address, peer_name(settings.host, settings.peers));
  PREDA_TRY(DiscoveredRole role, discover_role(settings, authority, candidate));
  wanted.id = role.self.id;
  wanted.name = role.self.name;
  wanted.cluster = procedures::KnownCluster{
      role.cluster.value_or(procedures::derive_cluster_id(settings.cluster_secret)),
      std::move(authority), std::move(role.members)};
  return {};
}

// Every start applies the settings, so a crash before this step is harmless.
Result<node::Config> store_settings(const ServerSettings& settings, const std::string& path) {
  PREDA_TRY(auto file, drives::ConfigFile::load(path));
  PREDA_TRY(const std::string updated, with_settings(file.text, file.config, settings));
  if (updated != file.text) {
    PREDA_CHECK(host_files().replace(path, updated, kPublicFile));
    PREDA_TRY(file, drives::ConfigFile::parse(updated, path));
  }
  return std::move(file.config);
}

Result<void> print_new_node(const procedures::FirstNode& created, node::Config config) {
  if (created.cluster) {
    fmt::print("{} the cluster as node {} in {}\n",
               created.cluster->members.empty() ? "created" : "joined", created.name,
               created.directory);
    return {};
  }
  config.s3_address = config.nodes.front().s3_address;  // clients cannot use a wildcard address
  const std::size_t drives = created.pools.drives.size() + 1;
  // New buckets bypass a first pool without parity, so its scheme would mislead.
  const std::string scheme = config.rs.parity_shards == 0 ? "" : " (" + to_text(config.rs) + ")";
  fmt::print("created a new cluster of one node in {}{}\n", created.directory,
             drives == 1 ? "" : fmt::format(" with {} drives{}", drives, scheme));
  if (!created.generates_key) return {};
  PREDA_TRY(const node::RootKey key, node::load_root_key(config.root_key_file));
  fmt::print("credentials for S3 clients (also saved in {}/root_key.toml):\n  {}\n",
             created.directory, client_environment(config, key));
  return {};
}

}  // namespace

Result<void> check_ports_of_new_node(const ServerSettings& settings) {
  const procedures::NodeAddress address = first_address(settings);
  const std::string host{settings.listen ? settings.listen->host : host_part(address.host)};
  Result<void> usable = check_can_listen({host, address.s3_port}, SOCK_STREAM);
  // A node with a declared key prints no credentials, and its next start resumes the first one.
  if (!may_replace_ports(address) && settings.peers.empty() && !settings.startup.root_key) {
    if (usable) usable = check_can_listen({host, address.admin_port}, SOCK_STREAM);
    if (usable) usable = check_can_listen({host, address.cluster_port}, SOCK_DGRAM);
  }
  if (usable) return {};
  return make_error(usable.error().code,
                    usable.error().detail +
                        ". Nothing was created. If a server is running already, see `predastore "
                        "status`; otherwise select another port with --s3-port");
}

Result<node::Config> create_node(const ServerSettings& settings, procedures::DriveSurvey& survey,
                                 const std::vector<std::string>& directories,
                                 const procedures::DirectoryPools& pools) {
  for (const std::string& directory : directories) {
    PREDA_CHECK(check_usable(survey, directory));
  }
  const std::vector<std::string> buckets = find_bucket_directories(settings, directories.front());
  if (directories.size() == 1 && settings.peers.empty()) {
    const std::string& only = directories.front();
    PREDA_CHECK(check_file_system_size(only));
    if (needs_subdirectory(settings, only, expected_entries(settings, only, buckets))) {
      const std::string inner = fmt::format("{}/{}", only, features::kConvertedDirectory);
      telemetry::log_warn("found other files in the directory. They are not served",
                          {{"directory", only}, {"node_directory", inner}});
      return create_node(settings, survey, {inner}, {{inner, pools.at(only)}});
    }
  }
  for (const std::string& directory : directories) {
    PREDA_CHECK(check_empty(directory, expected_entries(settings, directory, buckets),
                            directories.front()));
  }
  procedures::FirstNode wanted;
  if (std::ranges::count(buckets, wanted.data_dir) > 0)
    telemetry::log_warn(
        "used the directory of a bucket as the data directory. It stores all buckets, so never "
        "delete it",
        {{"directory", directories.front() + "/" + wanted.data_dir}});
  wanted.expected_entries = expected_entries(settings, directories.front(), buckets);
  wanted.directory = directories.front();
  wanted.pools.of_others = pools.at(wanted.directory);
  for (auto path = directories.begin() + 1; path != directories.end(); ++path)
    wanted.pools.drives.push_back({.directory = *path, .place = *path, .pool = pools.at(*path)});
  if (const auto& plan = settings.startup.minio.conversion_plan) wanted.source_rs = plan->scheme;
  wanted.address = first_address(settings);
  wanted.generates_key = !settings.startup.root_key;
  if (!settings.peers.empty()) {
    PREDA_CHECK(find_cluster(settings, wanted));
  } else {
    PREDA_CHECK(replace_used_ports(wanted.address));
  }
  PREDA_CHECK(procedures::make_first_node(host_files(), wanted));
  PREDA_TRY(node::Config config, store_settings(settings, wanted.directory + "/predastore.toml"));
  config.startup = settings.startup;
  config.startup.minio.directory_buckets = buckets;
  if (has_changed_secrets(settings, config)) {
    PREDA_CHECK(apply_cluster_secrets(settings, config));
  }
  apply_https_settings(config);
  PREDA_CHECK(print_new_node(wanted, config));
  return config;
}

}  // namespace predastore::cli
