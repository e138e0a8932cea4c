#include "cli/joining/cluster_init.h"

#include <fmt/format.h>

#include <cstdio>
#include <filesystem>
#include <thread>

#include "cli/cluster/admin_client.h"
#include "cli/installed.h"
#include "cli/joining/console_notice.h"
#include "config/console_config.h"
#include "crypto/holder.h"
#include "env/config_files.h"
#include "env/host.h"
#include "model/bulk_transport.h"
#include "model/rs_scheme.h"
#include "procedures/host_check.h"
#include "procedures/recovery/adopt_drives.h"
#include "procedures/start/first_node.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

constexpr Duration kLeadsWithin = 30s;
constexpr std::chrono::milliseconds kLookAgainAfter{100};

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

int cluster_init(procedures::FirstNode wanted, bool is_started,
                 const std::vector<std::string>& pools) {
  PREDA_TRY_EXIT(kExitUsage, wanted.pools, procedures::PoolOptions::parse(pools));
  warn_of_unusual_node_name(wanted.name);
  const std::string& host = wanted.address.host;
  if (!procedures::is_bare_host(host))
    return fail(
        kExitUsage,
        fmt::format(
            "--host: invalid host \"{}\". Use a name or an IP address, without scheme or port",
            host));
  std::error_code error;
  wanted.directory = fs::absolute(wanted.directory, error).lexically_normal().string();
  while (wanted.directory.size() > 1 && wanted.directory.back() == '/') wanted.directory.pop_back();
  if (wanted.directory == procedures::kInstalledDirectory)
    wanted.data_dir = procedures::kInstalledData;
  const std::string config_file = wanted.directory + "/predastore.toml";
  if (is_started && is_run_by_systemd(config_file) &&
      procedures::is_foreign_host(wanted.address.host))
    return fail(
        kExitUsage,
        fmt::format("cannot listen on {}: this machine does not have that address. "
                    "Correct --host, or pass --no-start if the address will be assigned later",
                    wanted.address.host));
  const auto reachable = check_new_node_address(
      procedures::entry_at(wanted.address, wanted.name).cluster_address, wanted.directory);
  if (!reachable) return fail(kExitUsage, reachable.error().detail);
  PREDA_CHECK_EXIT(kExitFailed, procedures::check_no_orphaned_drive(wanted.directory));
  // The drives of an existing node are not empty. make_first_node() reports that node.
  if (!host_files().exists(config_file) ||
      procedures::is_unfinished_first_node(host_files(), wanted.directory)) {
    PREDA_CHECK_EXIT(kExitFailed, procedures::check_pool_drives(wanted.pools, wanted.directory));
  }
  if (const Result<void> made = procedures::make_first_node(host_files(), wanted); !made) {
    const bool is_usage = made.error().code == ErrorCode::InvalidArgument;
    return fail(is_usage ? kExitUsage : kExitFailed, made.error().detail);
  }
  PREDA_CHECK_EXIT(kExitFailed, procedures::give_to_service(wanted.directory));
  PREDA_TRY_EXIT(kExitFailed, const std::string warnings,
                 procedures::prepare_pool_drives(wanted.pools, wanted.directory));
  fmt::print(stderr, "{}", warnings);
  PREDA_TRY_EXIT(kExitFailed, const auto text, node::load_text(config_file));
  const node::ConfigCheck check = node::check_config(text, config_file);
  if (!check.config) return fail(kExitConfig, check.report(config_file));
  PREDA_TRY_EXIT(kExitFailed, const auto key, node::load_root_key(check.config->root_key_file));
  fmt::print(
      "created a new cluster: node {0}, S3 at http://{1}, configuration in {2}\n"
      "credentials for S3 clients (also saved in {2}/root_key.toml):\n"
      "  {3}\n",
      wanted.name, check.config->s3_address, wanted.directory,
      client_environment(*check.config, key));
  print_console_url(node::console_url_of(*check.config));
  if (wanted.bulk_transport == kBulkOverUnencryptedTcp)
    fmt::print(stderr, "warning: with tcp-unencrypted, {}\n", kUnencryptedLaneRisk);
  PREDA_TRY_EXIT(kExitFailed, const auto started, start_node(config_file, is_started));
  if (started && !wait_until_it_leads(*check.config))
    return fail(kExitFailed, "the node is not responding yet. See `journalctl -u predastore`");
  if (procedures::is_wildcard_host(host)) {
    fmt::print(stderr,
               "warning: other nodes cannot connect to {}. Before you add a node, replace it with "
               "this machine's address in {}\n",
               host, config_file);
  }
  fmt::print(
      "to protect the keys, run `predastore secret create` while the node runs\n"
      "to add a machine, run `predastore node token NAME --host ADDRESS` here, then `predastore "
      "node join` on that machine\n");
  std::fflush(stdout);
  PREDA_CHECK_EXIT(kExitFailed, procedures::finish_first_node(host_files(), wanted.directory));
  return kExitOk;
}

}  // namespace

std::string client_environment(const node::Config& config, const node::RootKey& key) {
  return fmt::format(
      "export AWS_ENDPOINT_URL={}://{} AWS_ACCESS_KEY_ID={} AWS_SECRET_ACCESS_KEY={} "
      "AWS_DEFAULT_REGION={}",
      config.s3_tls_certificate_file.empty() ? "http" : "https", config.s3_address,
      key.access_key_id, key.secret_access_key, config.region);
}

void warn_of_unusual_node_name(const std::string& name) {
  if (name.empty() || (crypto::is_holder_name(name) && !name.starts_with('-'))) return;
  fmt::print(stderr,
             "warning: commands may need quotes around this node name. Prefer up to 64 letters, "
             "digits and . _ @ -, without a leading -\n");
}

void add_pool_option(Command& command, std::vector<std::string>& items) {
  command
      .option("--pool", items,
              "Use DIR as a drive of the pool NAME; disk{1...4} is expanded. NAME alone labels all "
              "other new drives. Can be repeated")
      .value_name("NAME[=DIR]")
      .one_per_use();
}

void add_address_options(Command& command, procedures::NodeAddress& address) {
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
  auto& node = init.state<procedures::FirstNode>();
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
  node.directory = procedures::kInstalledDirectory;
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
