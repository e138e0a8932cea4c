#include "cli/joining/first_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <thread>

#include "cli/cluster/admin_client.h"
#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/installed.h"
#include "cli/joining/console_notice.h"
#include "cli/joining/host_check.h"
#include "cli/joining/new_cluster.h"
#include "cli/recovery/adopt_drives.h"
#include "config/console_config.h"
#include "drives/new_drive.h"
#include "env/host.h"
#include "model/bulk_transport.h"
#include "model/rs_scheme.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

constexpr Duration kLeadsWithin = 30s;
constexpr std::chrono::milliseconds kLookAgainAfter{100};
constexpr const char* kMark = "/.predastore-begun";
constexpr std::array kFiles = {"ca.pem",        "ca.key",   "operator.pem", "operator.key",
                               "root_key.toml", "node.pem", "node.key"};

Result<void> prepare(const std::string& directory, const std::vector<std::string>& expected) {
  std::error_code error;
  if (is_incomplete_node(directory)) {
    for (const char* const name : kFiles) fs::remove(directory + "/" + name, error);
    return {};
  }
  if (!is_unused(directory, expected))
    return make_error(ErrorCode::AlreadyExists,
                      fmt::format("{} is not empty: it has files{}. Use an empty or new directory",
                                  directory, drives::example_of_other_files(directory, expected)));
  if (!fs::exists(directory, error)) {
    fs::create_directories(directory, error);
    if (!error) fs::permissions(directory, fs::perms::owner_all, error);
    if (error)
      return make_error(ErrorCode::Io,
                        fmt::format("cannot create {}: {}", directory, error.message()));
  }
  return write_new_file(directory + kMark, {}, true);
}

Result<void> check(const FirstNode& wanted) {
  if (!wanted.rs || wanted.rs->width() == 1) return {};
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("{} needs {} nodes, but a new cluster has one. Omit --rs: the "
                                "scheme then grows with the cluster, to 2+1 with three nodes",
                                to_text(*wanted.rs), wanted.rs->width()));
}

// New buckets start in the pool `default`, or without one in the pool of the first drive.
std::uint32_t count_drives_for_buckets(const std::vector<node::DriveEntry>& sections) {
  if (sections.empty()) return 1;
  std::map<Pool, std::uint32_t> counts;
  for (const node::DriveEntry& drive : sections) ++counts[drive.pool.value_or(Pool{})];
  return counts[counts.contains(Pool{}) ? Pool{} : sections.front().pool.value_or(Pool{})];
}

// The next command is `node token`, which asks it.
bool wait_until_it_leads(const node::Config& config) {
  ProductionHost host{1};
  const Instant deadline = host.environment().clock.now() + kLeadsWithin;
  for (;;) {
    const auto answer = ask_status(host, config);
    if (answer && answer->state != "unavailable") return true;
    if (host.environment().clock.now() >= deadline) return false;
    std::this_thread::sleep_for(kLookAgainAfter);
  }
}

}  // namespace

bool is_incomplete_node(const std::string& directory) {
  std::error_code error;
  return fs::exists(directory + kMark, error) && !fs::exists(directory + "/predastore.toml", error);
}

Result<node::RootKey> make_first_node(const FirstNode& wanted) {
  PREDA_CHECK(check(wanted));
  PREDA_CHECK(prepare(wanted.directory, wanted.expected_entries));
  NodeFiles files;
  files.node = entry_at(wanted.address, wanted.name);
  if (wanted.id) files.node.id = *wanted.id;
  files.needs_root_key = wanted.generates_key;
  files.data_dir = wanted.data_dir;
  files.is_rs_automatic = !wanted.rs;
  files.drives = wanted.pools.sections(wanted.data_dir);
  files.node.drives = count_drives_for_buckets(files.drives);
  files.rs = wanted.rs.value_or(automatic_rs(files.node.drives));
  files.metadata_copies = node::copies_for(files.rs, files.node.drives);
  files.region = wanted.region;
  files.initial_bulk_transport = wanted.bulk_transport.value_or("");
  PREDA_TRY(const HostPort at, parse_host_port(files.node.cluster_address));
  const Founder founder{wanted.directory, at.host, std::move(files)};
  PREDA_TRY(node::RootKey key, write_new_cluster(wanted.directory, {founder}, wanted.cluster));
  std::error_code error;
  fs::remove(wanted.directory + kMark, error);
  return key;
}

std::string client_environment(const node::Config& config, const node::RootKey& key) {
  return fmt::format(
      "export AWS_ENDPOINT_URL={}://{} AWS_ACCESS_KEY_ID={} AWS_SECRET_ACCESS_KEY={} "
      "AWS_DEFAULT_REGION={}",
      config.s3_tls_certificate_file.empty() ? "http" : "https", config.s3_address,
      key.access_key_id, key.secret_access_key, config.region);
}

namespace {

int cluster_init(FirstNode wanted, bool is_started, const std::vector<std::string>& pools) {
  PREDA_TRY_EXIT(kExitUsage, wanted.pools, PoolOptions::parse(pools));
  const std::string& host = wanted.address.host;
  if (!is_bare_host(host))
    return fail(
        kExitUsage,
        fmt::format(
            "--host: invalid host \"{}\". Use a name or an IP address, without scheme or port",
            host));
  std::error_code error;
  wanted.directory = fs::absolute(wanted.directory, error).lexically_normal().string();
  while (wanted.directory.size() > 1 && wanted.directory.back() == '/') wanted.directory.pop_back();
  if (wanted.directory == kInstalledDirectory) wanted.data_dir = kInstalledData;
  const std::string config_file = wanted.directory + "/predastore.toml";
  if (is_started && is_run_by_systemd(config_file) && is_foreign_host(wanted.address.host))
    return fail(
        kExitUsage,
        fmt::format("cannot listen on {}: this machine does not have that address. "
                    "Correct --host, or pass --no-start if the address will be assigned later",
                    wanted.address.host));
  const auto reachable = check_new_node_address(
      entry_at(wanted.address, wanted.name).cluster_address, wanted.directory);
  if (!reachable) return fail(kExitUsage, reachable.error().detail);
  PREDA_CHECK_EXIT(kExitFailed, check_no_orphaned_drive(wanted.directory));
  PREDA_CHECK_EXIT(kExitFailed, check_pool_drives(wanted.pools, wanted.directory));
  const auto key = make_first_node(wanted);
  if (!key) {
    const bool is_usage = key.error().code == ErrorCode::InvalidArgument;
    return fail(is_usage ? kExitUsage : kExitFailed, key.error().detail);
  }
  PREDA_CHECK_EXIT(kExitFailed, give_to_service(wanted.directory));
  PREDA_CHECK_EXIT(kExitFailed, prepare_pool_drives(wanted.pools, wanted.directory));
  PREDA_TRY_EXIT(kExitFailed, const auto text, node::load_text(config_file));
  const node::ConfigCheck check = node::check_config(text, config_file);
  if (!check.config) return fail(kExitConfig, check.report(config_file));
  fmt::print(
      "created a new cluster: node {0}, S3 at http://{1}, configuration in {2}\n"
      "credentials for S3 clients (also saved in {2}/root_key.toml):\n"
      "  {3}\n",
      wanted.name, check.config->s3_address, wanted.directory,
      client_environment(*check.config, *key));
  print_console_url(node::console_url_of(*check.config));
  if (wanted.bulk_transport == kBulkOverUnencryptedTcp)
    fmt::print(stderr, "warning: with tcp-unencrypted, {}\n", kUnencryptedLaneRisk);
  PREDA_TRY_EXIT(kExitFailed, const auto started, start_node(config_file, is_started));
  if (started && !wait_until_it_leads(*check.config))
    return fail(kExitFailed, "the node is not responding yet. See `journalctl -u predastore`");
  if (is_wildcard_host(host)) {
    fmt::print(stderr,
               "warning: other nodes cannot connect to {}. Before you add a node, replace it with "
               "this machine's address in {}\n",
               host, config_file);
  }
  fmt::print(
      "to add a machine, run `predastore node token NAME --host ADDRESS` here, then `predastore "
      "node join` on that machine\n");
  return kExitOk;
}

}  // namespace

void add_address_options(Command& command, NodeAddress& address) {
  command.option("--host", address.host, "Advertise this host name or IP address for the node")
      .required();
  command.option("--s3-port", address.s3_port, "Set the S3 port").shows_default();
  command
      .option("--cluster-port", address.cluster_port,
              "Set the port for traffic between nodes: UDP, and TCP if enabled")
      .shows_default();
  command.option("--admin-port", address.admin_port, "Set the admin API port").shows_default();
}

void add_start_option(Command& command, bool& is_started) {
  command.flag("!--no-start", is_started, "Do not start the systemd service");
}

void add_bulk_transport_option(Command& command, std::optional<std::string>& transport) {
  command
      .option("--bulk-transport", transport,
              "Transfer shard data between nodes over QUIC (default), or over "
              "TCP with TLS, on the cluster port. With tcp-unencrypted, " +
                  std::string{kUnencryptedLaneRisk})
      .one_of({"quic", "tcp", "tcp-unencrypted"});
}

void add_cluster_init_command(Command& cluster) {
  Command init = cluster.command("init", "Create a cluster with this machine as its first node");
  auto& node = init.state<FirstNode>();
  auto& is_started = init.state(true);
  auto& pools = init.state<std::vector<std::string>>();
  init.runs(cluster_init, node, is_started, pools);
  init.option("--node-name,--name", node.name, "Set the node name").shows_default();
  add_address_options(init, node.address);
  init.parsed(
      "--rs", node.rs, parse_rs,
      "Pass 1+0 to disable redundancy (default: the scheme grows with the cluster, to 2+1 with "
      "three nodes, and for new buckets to 3+2 with six)");
  add_bulk_transport_option(init, node.bulk_transport);
  node.directory = kInstalledDirectory;
  init.option("--dir", node.directory,
              "Store the node's files here. With the default, data is stored in "
              "/var/lib/predastore and the systemd service is started")
      .shows_default();
  add_pool_option(init, pools);
  add_start_option(init, is_started);
  init.footer(
      "EXAMPLES\n"
      "  On the first machine:\n"
      "    predastore cluster init --host 10.0.0.1\n"
      "    predastore node token n2 --host 10.0.0.2 --out n2.token\n"
      "  On the second machine:\n"
      "    predastore node join --token n2.token\n\n"
      "SEE ALSO\n"
      "  predastore node, predastore server, predastore status");
}

}  // namespace predastore::cli
