#include "cli/cli.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdlib>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "base/build_name.h"
#include "cli/access/access_commands.h"
#include "cli/bench/command.h"
#include "cli/cluster/class_commands.h"
#include "cli/cluster/cluster_options.h"
#include "cli/cluster/growth_commands.h"
#include "cli/cluster/heal_commands.h"
#include "cli/cluster/lifecycle_commands.h"
#include "cli/cluster/meta_commands.h"
#include "cli/cluster/placement_command.h"
#include "cli/cluster/restore_command.h"
#include "cli/cluster/revoke_command.h"
#include "cli/cluster/topology_commands.h"
#include "cli/cluster/trace_command.h"
#include "cli/commands.h"
#include "cli/conventions.h"
#include "cli/debug/debug_commands.h"
#include "cli/drives/drive_commands.h"
#include "cli/examples.h"
#include "cli/exit_codes.h"
#include "cli/feed/feed_commands.h"
#include "cli/import/import_commands.h"
#include "cli/installed.h"
#include "cli/joining/first_node.h"
#include "cli/joining/node_add.h"
#include "cli/json_output.h"
#include "cli/kms/kms_commands.h"
#include "cli/replication/replication_commands.h"
#include "cli/server/server_commands.h"
#include "cli/standby/standby_commands.h"
#include "cli/targets/target_commands.h"
#include "cli/terminal.h"
#include "model/bulk_transport.h"

namespace predastore::cli {

namespace {

// What the options are parsed into, and the command that was chosen.
struct Parsed {
  std::function<int()> command;
  DemoOptions demo;
  std::uint32_t number = 0;
  bool is_spare = false;
  std::string config_file;
  ClusterInitOptions init;
  ClusterChoice cluster;
  std::optional<std::string> wait;
  bool is_json = false;
  OptionsCommand options;
  CertOptions cert;
  FsckCommand fsck;
  std::string shard_file;
};

void add_demo_directory(CLI::App& app, Parsed& parsed) {
  app.add_option("--dir", parsed.demo.directory,
                 "Use this demo directory (default: PREDASTORE_DEMO_DIR, or predastore-demo)");
}

void choose(CLI::App& app, Parsed& parsed, std::function<int()> command) {
  app.callback([&parsed, command = std::move(command)] { parsed.command = command; });
}

void add_node_command(CLI::App& demo, Parsed& parsed, const std::string& name,
                      const std::string& help, int (*run)(const std::string&, std::uint32_t)) {
  CLI::App* app = demo.add_subcommand(name, help);
  app->add_option("NODE", parsed.number, "Node number, starting at 1")->required();
  add_demo_directory(*app, parsed);
  choose(*app, parsed, [&parsed, run] { return run(parsed.demo.directory, parsed.number); });
}

void add_cluster_command(CLI::App& demo, Parsed& parsed, const std::string& name,
                         const std::string& help, int (*run)(const std::string&)) {
  CLI::App* app = demo.add_subcommand(name, help);
  add_demo_directory(*app, parsed);
  choose(*app, parsed, [&parsed, run] { return run(parsed.demo.directory); });
}

void add_demo(CLI::App& root, Parsed& parsed) {
  CLI::App* demo = root.add_subcommand("demo", "Run a local cluster for evaluation and tests");
  demo->require_subcommand(0, 1);
  DemoOptions& options = parsed.demo;
  options.directory = default_demo_directory();
  auto* nodes = demo->add_option("--nodes", options.node_count, "Set the number of nodes")
                    ->capture_default_str();
  auto* rs = demo->add_option("--rs", options.rs, "Set the Reed-Solomon scheme, as DATA+PARITY")
                 ->capture_default_str();
  auto* port = demo->add_option("--s3-port", options.s3_port,
                                "Set the S3 port of node 1; further nodes use the next ports. The "
                                "cluster and admin ports are 1300 and 1200 lower")
                   ->capture_default_str();
  auto* drives =
      demo->add_option("--drives", options.drive_count, "Set the number of drives per node")
          ->capture_default_str();
  demo->add_option(
      "--drive-capacity", options.drive_capacity,
      "Limit each drive to this size, such as 256MiB (default: the file system's size)");
  demo->add_flag("--tls", options.has_tls, "Serve S3 over HTTPS with a generated test CA");
  demo->add_option("--settings", options.settings_file,
                   "Add the sections of this TOML file to every node's configuration");
  demo->add_flag("--detach", options.is_detached,
                 "Run in the background, and return when the cluster is ready");
  add_demo_directory(*demo, parsed);
  demo->footer(
      "Each node is a separate server process. An existing demo restarts with its data.\n\n"
      "EXAMPLES\n"
      "  Run three nodes until Ctrl-C:\n"
      "    predastore demo\n"
      "  Run a second cluster with five nodes in the background:\n"
      "    predastore demo --nodes 5 --rs 3+2 --s3-port 9100 --dir /tmp/five --detach\n"
      "  Configure S3 clients, and test the cluster:\n"
      "    eval \"$(predastore demo env)\"\n"
      "    predastore demo check\n"
      "  Simulate failures:\n"
      "    predastore demo kill 2\n"
      "    predastore demo start 2\n"
      "    predastore demo pause 3\n"
      "    predastore demo resume 3\n"
      "  Add a node, and stop the cluster:\n"
      "    predastore demo add\n"
      "    predastore demo stop\n\n"
      "SEE ALSO\n"
      "  predastore status, predastore server");
  demo->callback([&parsed, demo, nodes, rs, port, drives] {
    if (!demo->get_subcommands().empty()) return;
    parsed.demo.has_node_count = nodes->count() > 0;
    parsed.demo.has_rs = rs->count() > 0;
    parsed.demo.has_drive_count = drives->count() > 0;
    parsed.demo.has_s3_port = port->count() > 0;
    parsed.command = [&parsed] { return demo_run(parsed.demo); };
  });
  add_cluster_command(*demo, parsed, "env",
                      "Print the endpoint and credentials as an export command", demo_env);
  add_node_command(*demo, parsed, "kill", "Kill a node (SIGKILL)", demo_kill);
  add_node_command(*demo, parsed, "start", "Start a stopped node", demo_start);
  add_node_command(*demo, parsed, "pause", "Suspend a node (SIGSTOP)", demo_pause);
  add_node_command(*demo, parsed, "resume", "Resume a suspended node", demo_resume);
  add_cluster_command(*demo, parsed, "stop", "Stop all nodes and keep their data", demo_stop);
  CLI::App* add = demo->add_subcommand("add", "Add a node to the cluster and to its ring");
  add_demo_directory(*add, parsed);
  add->add_flag("--spare", parsed.is_spare,
                "Keep the node out of the ring, so that it can replace another node");
  choose(*add, parsed, [&parsed] { return demo_add(parsed.demo.directory, parsed.is_spare); });
  add_cluster_command(*demo, parsed, "check", "Store an object and read it through every node",
                      demo_check);
}

void add_status(CLI::App& root, Parsed& parsed) {
  CLI::App* app =
      root.add_subcommand("status", "Show cluster health, redundancy, nodes and pending repairs");
  add_cluster_options(*app, parsed.cluster);
  app->add_option_function<std::string>(
         "--wait", [&parsed](const std::string& text) { parsed.wait = text; },
         "Wait up to this long for a healthy cluster, such as 90 or 5m")
      ->type_name("SECONDS");
  app->footer(
      "Queries all nodes and combines their responses.\n"
      "--wait also waits for a server that is starting, and prints only the last status.\n"
      "Exit codes: 0 healthy, 10 degraded, 11 unavailable.\n\n"
      "EXAMPLES\n"
      "    predastore status\n"
      "    predastore status --wait 120\n"
      "    predastore status --output json --dir /tmp/five | jq .failures_left\n"
      "    predastore status --config /etc/predastore/predastore.toml\n\n"
      "SEE ALSO\n"
      "  predastore health, predastore debug bundle");
  choose(*app, parsed, [&parsed] { return status(parsed.cluster, parsed.wait); });
}

CLI::App* add_options_command(CLI::App& parent, Parsed& parsed, const std::string& action,
                              const std::string& help,
                              int (*run)(const ClusterChoice&, const OptionsCommand&)) {
  CLI::App* app = parent.add_subcommand(action, help);
  add_cluster_options(*app, parsed.cluster);
  choose(*app, parsed, [&parsed, action, run] {
    parsed.options.action = action;
    return run(parsed.cluster, parsed.options);
  });
  return app;
}

void add_bucket(CLI::App& root, Parsed& parsed) {
  CLI::App* bucket = add_family(root, "bucket", "Create, list, configure and restore buckets");
  add_options_command(*bucket, parsed, "create", "Create a bucket in the first account",
                      bucket_create)
      ->add_option("NAME", parsed.options.bucket, "Bucket name")
      ->required();
  add_options_command(*bucket, parsed, "ls", "List the buckets with their usage", bucket_options);
  CLI::App* show = add_options_command(*bucket, parsed, "show",
                                       "Show bucket usage, settings, versioning and Object Lock",
                                       bucket_options);
  show->add_option("NAME", parsed.options.bucket, "Bucket name (default: all buckets)");
  CLI::App* set = add_options_command(
      *bucket, parsed, "set", "Change the storage settings or quota of a bucket", bucket_options);
  set->add_option("NAME", parsed.options.bucket, "Bucket name")->required();
  set->add_option("--compression", parsed.options.compression,
                  "Compress new objects with this algorithm")
      ->check(CLI::IsMember({"default", "none", "lz4", "snappy", "zstd"}));
  set->add_option("--rs", parsed.options.rs,
                  "Set the Reed-Solomon scheme of new objects, as DATA+PARITY");
  set->add_option(
      "--quota", parsed.options.quota,
      "Limit the total size of objects and open uploads: a size such as 10GB or 1.5TiB, or none");
  set->add_flag("--public", parsed.options.is_public,
                "Let everyone download the objects, without a key");
  set->add_flag("--private", parsed.options.is_private, "Block all public access")
      ->excludes("--public");
  set->add_option("--leading-slashes", parsed.options.leading_slashes,
                  "Treat /KEY and KEY as different objects (keep), or as the same one, like MinIO "
                  "(strip). Stop clients that write such keys first")
      ->check(CLI::IsMember({"keep", "strip"}));
  add_feed_options(*set, parsed.options);
  add_bucket_restore_command(*bucket, &parsed.command);
  add_placement_command(*bucket, &parsed.command);
  bucket->footer(
      "Settings apply to new objects within a second. Existing objects do not change.\n\n"
      "EXAMPLES\n"
      "    predastore bucket create photos\n"
      "    predastore bucket ls\n"
      "    predastore bucket show photos\n"
      "    predastore bucket set logs --compression zstd\n"
      "    predastore bucket set logs --quota 10GiB\n"
      "    predastore bucket set photos --keep-changes 7d\n"
      "    predastore bucket set assets --public\n"
      "    predastore bucket restore photos --at 2026-01-31T12:00:00Z --dry-run\n"
      "    predastore bucket set photos --rs 3+2 && predastore rs migrate photos");
}

void add_bulk_transport_option(CLI::App& app, std::string& transport) {
  app.add_option("--bulk-transport", transport,
                 "Transfer shard data between nodes over QUIC (default), or with less CPU over "
                 "TCP with TLS, on the cluster port. With tcp-unencrypted, " +
                     std::string{kUnencryptedLaneRisk})
      ->check(CLI::IsMember({"quic", "tcp", "tcp-unencrypted"}));
}

void add_cluster_init(CLI::App& cluster, Parsed& parsed) {
  CLI::App* app =
      cluster.add_subcommand("init", "Create a cluster with this machine as its first node");
  FirstNode& node = parsed.init.node;
  app->add_option("--name", node.name, "Set the node name")->capture_default_str();
  add_address_options(*app, node.address);
  app->add_option(
      "--rs", parsed.init.rs,
      "Pass 1+0 to disable redundancy (default: the scheme grows with the cluster, to 2+1 with "
      "three nodes, and for new buckets to 3+2 with six)");
  add_bulk_transport_option(*app, node.bulk_transport);
  node.directory = kInstalledDirectory;
  app->add_option("--dir", node.directory,
                  "Store the node's files here. With the default, data is stored in "
                  "/var/lib/predastore and the systemd service is started")
      ->capture_default_str();
  add_start_option(*app, parsed.init.is_started);
  app->footer(
      "EXAMPLES\n"
      "  On the first machine:\n"
      "    predastore cluster init --host 10.0.0.1\n"
      "    predastore node token n2 --host 10.0.0.2 --out n2.token\n"
      "  On the second machine:\n"
      "    predastore node join --token n2.token\n\n"
      "SEE ALSO\n"
      "  predastore node, predastore server, predastore status");
  choose(*app, parsed, [&parsed] { return cluster_init(parsed.init); });
}

void add_client_options(CLI::App& set, Parsed& parsed) {
  set.add_option("--new-buckets", parsed.options.new_buckets,
                 "Create buckets with public access blocked and ACLs disabled (private), or "
                 "without these restrictions (open)")
      ->check(CLI::IsMember({"private", "open"}));
  set.add_option("--minio-clients", parsed.options.minio_clients,
                 "Follow MinIO's rules for ListBuckets and for AssumeRole without a role")
      ->check(CLI::IsMember({"on", "off"}));
  set.add_option("--minio-profile", parsed.options.minio_profile,
                 "Follow MinIO's rules for regions, CORS, ACL headers and new buckets. Includes "
                 "--minio-clients")
      ->check(CLI::IsMember({"on", "off"}));
}

void add_cluster(CLI::App& root, Parsed& parsed) {
  CLI::App* cluster = add_family(root, "cluster", "Create a cluster and manage its settings");
  add_cluster_init(*cluster, parsed);
  add_options_command(*cluster, parsed, "show", "Show cluster settings", cluster_options);
  CLI::App* set =
      add_options_command(*cluster, parsed, "set", "Change cluster settings", cluster_options);
  set->add_option("--compression", parsed.options.compression,
                  "Set the default compression of buckets")
      ->check(CLI::IsMember({"none", "lz4", "snappy", "zstd"}));
  set->add_option(
         "--encryption", parsed.options.encryption,
         "Encrypt new objects in all buckets with SSE-S3, unless the request or the bucket "
         "selects another mode. Existing objects do not change")
      ->check(CLI::IsMember({"on", "off"}));
  set->add_option("--inline-max", parsed.options.inline_max_bytes,
                  "Store new objects up to this many bytes in the metadata; 0 disables this. `rs "
                  "migrate` converts existing objects")
      ->check(CLI::Range(0, 65536));
  set->add_option("--sweep", parsed.options.sweep,
                  "Delete orphaned shards. After a metadata recovery, leave this off until you "
                  "have verified that no objects are missing")
      ->check(CLI::IsMember({"on", "off"}));
  set->add_option("--upgrade", parsed.options.upgrade,
                  "Select when the feature level rises, which prevents a downgrade: one day after "
                  "all nodes are upgraded (auto), as soon as they are (now), or not yet (hold)")
      ->check(CLI::IsMember({"auto", "now", "hold"}));
  set->add_option(
         "--admin", parsed.options.admin,
         "Allow administration with operator certificates only, or with node certificates too")
      ->check(CLI::IsMember({"nodes", "operators"}));
  add_client_options(*set, parsed);
  set->add_option("--rebuild-after", parsed.options.rebuild_after,
                  "Rebuild the shards of a node on other nodes, and replace its vote, after it has "
                  "been down for this long, such as 30m or 2h, or never (default: 1h)");
  set->add_option("--degraded-writes", parsed.options.degraded_writes,
                  "If too few nodes are up for a spare shard: protect uses a narrower scheme until "
                  "they return, allow writes without redundancy, reject returns 503 (default: "
                  "protect)")
      ->check(CLI::IsMember({"protect", "allow", "reject"}));
  set->add_option("--drive-speed", parsed.options.drive_speed,
                  "Specify the bytes per second of one drive, such as 2GiB. Repair and rebalance "
                  "each use a fifth of it while clients are active (default: 200 MB)");
  add_bulk_transport_option(*set, parsed.options.bulk_transport);
  add_options_command(*cluster, parsed, "reconcile",
                      "Compare every node's drives with the metadata, in the background",
                      cluster_options);
  cluster->footer(
      "EXAMPLES\n"
      "    predastore cluster init --host 10.0.0.1\n"
      "    predastore cluster reconcile\n"
      "    predastore cluster show\n"
      "    predastore cluster set --compression lz4\n"
      "    predastore cluster set --encryption on\n"
      "    predastore cluster set --upgrade now\n"
      "    predastore cluster set --admin operators\n"
      "    predastore cluster set --sweep off");
}

void add_config(CLI::App& root, Parsed& parsed) {
  CLI::App* config = add_family(root, "config", "Validate configuration files");
  CLI::App* check = config->add_subcommand("check", "List all errors in a configuration file");
  check->add_option("FILE", parsed.config_file, "Configuration file of a node")->required();
  check->footer(
      "Prints errors as FILE:LINE:COLUMN: error: TEXT, and exits with 3 if there are any.\n"
      "Also verifies that keys match their certificates.");
  config->footer("EXAMPLES\n    predastore config check /etc/predastore/predastore.toml");
  add_json_flag(*check, parsed.is_json);
  choose(*check, parsed, [&parsed] { return config_check(parsed.config_file, parsed.is_json); });
}

void add_cert(CLI::App& root, Parsed& parsed) {
  CLI::App* cert = add_family(
      root, "cert", "Manage the CA and the certificates of nodes, operators and monitors");
  CertOptions& options = parsed.cert;
  CLI::App* init = cert->add_subcommand("init", "Create the CA for a manual cluster setup");
  init->add_option("--dir", options.directory, "Write ca.pem and ca.key to this directory")
      ->capture_default_str();
  init->add_option("--cluster-id", options.cluster_id,
                   "Set the cluster id: 32 hexadecimal digits (default: random)");
  choose(*init, parsed, [&parsed] { return cert_init(parsed.cert); });
  CLI::App* issue = cert->add_subcommand("issue", "Issue a node certificate and key");
  issue->add_option("--dir", options.directory, "Read ca.pem and ca.key from this directory")
      ->capture_default_str();
  issue->add_option("--node-id", options.node_id,
                    "Set the node id: 16 hexadecimal digits (default: random)");
  issue
      ->add_option("--host", options.hosts, "Include this host name or IP address; can be repeated")
      ->required();
  issue->add_option("--out", options.out, "Write OUT.pem and OUT.key")->required();
  choose(*issue, parsed, [&parsed] { return cert_issue(parsed.cert); });
  const auto add_person = [&](const char* name, const char* help, int (*run)(const CertOptions&)) {
    CLI::App* app = cert->add_subcommand(name, help);
    app->add_option("NAME", options.name, "Name of the holder: letters, digits and . _ @ -")
        ->required();
    app->add_option("--dir", options.directory, "Read ca.pem and ca.key from this directory")
        ->capture_default_str();
    app->add_option("--out", options.out, "Write OUT.pem and OUT.key (default: NAME)");
    choose(*app, parsed, [&parsed, run] { return run(parsed.cert); });
  };
  add_person("operator", "Issue a certificate with full admin access", cert_operator);
  add_person("monitor", "Issue a certificate that can read status, metrics and health",
             cert_monitor);
  CLI::App* renew = cert->add_subcommand(
      "renew", "Renew certificates without changing their keys; running nodes reload them");
  renew
      ->add_option("FILE", options.files,
                   "Certificates in PEM format; the files keep their owner and mode")
      ->required();
  renew->add_option("--dir", options.directory, "Read ca.pem and ca.key from this directory")
      ->capture_default_str();
  renew->add_option("--days", options.lifetime_days, "Set the validity period, in days from now")
      ->check(CLI::Range(1, 36500))
      ->capture_default_str();
  choose(*renew, parsed, [&parsed] { return cert_renew(parsed.cert); });
  add_revoke_command(*cert, &parsed.command);
  CLI::App* show =
      cert->add_subcommand("show", "Show the holder, serial number and expiry of a certificate");
  show->add_option("FILE", options.file, "Certificate in PEM format")->required();
  add_json_flag(*show, options.is_json);
  choose(*show, parsed, [&parsed] { return cert_show(parsed.cert); });
  cert->footer(
      "EXAMPLES\n"
      "    predastore cert init --dir ca\n"
      "    predastore cert issue --dir ca --host 10.0.0.1 --host n1.example.org --out n1\n"
      "    predastore cert operator anna --dir ca\n"
      "    predastore cert monitor prometheus --dir ca\n"
      "    predastore cert renew n1.pem anna.pem --dir ca\n"
      "    predastore cert show n1.pem\n"
      "    predastore cert revoke 6e5d42f9df00412be9b0cbb425bec98a --config n1/predastore.toml");
}

void add_drive_tools(CLI::App& root, Parsed& parsed) {
  CLI::App* check = root.add_subcommand("fsck", "Verify the drives of a stopped node");
  auto* data = check->add_option("--data", parsed.fsck.data_directory,
                                 "Check only the drives below this data directory");
  auto* config = check->add_option("--config", parsed.fsck.config_file,
                                   "Check all drives in this configuration file");
  data->excludes(config);
  check->add_flag("--repair-kv", parsed.fsck.repair_kv,
                  "Rebuild the shard index from the shard files");
  add_json_flag(*check, parsed.fsck.is_json);
  check->footer(
      "Verifies drive identities, shard files, shard indexes and metadata copies.\n"
      "Prints one line per problem, and exits with 1 if there are any.\n\n"
      "EXAMPLES\n"
      "    predastore fsck --config /etc/predastore/predastore.toml\n"
      "    predastore fsck --data predastore-demo/n1/data --repair-kv");
  choose(*check, parsed, [&parsed] {
    if (parsed.fsck.data_directory.empty() && parsed.fsck.config_file.empty())
      return fail(kExitUsage, "fsck needs --data or --config");
    return fsck(parsed.fsck);
  });
  CLI::App* inspect_file =
      root.add_subcommand("inspect", "Print the header, records and footer of a shard file");
  inspect_file->add_option("FILE", parsed.shard_file, "Path that ends in shards/NAME.shard")
      ->required();
  inspect_file->footer("EXAMPLES\n    predastore inspect s3/data/drives/0/shards/NAME.shard");
  choose(*inspect_file, parsed, [&parsed] { return inspect(parsed.shard_file); });
}

std::string version_text() {
  const std::string_view build = build_name();
  const std::size_t plus = build.find('+');
  if (plus == std::string_view::npos) return fmt::format("predastore {}", build);
  return fmt::format("predastore {}\ncommit {}", build.substr(0, plus), build.substr(plus + 1));
}

int print_version(bool is_json) {
  const std::string_view build = build_name();
  const std::size_t plus = build.find('+');
  const std::string_view commit = plus == std::string_view::npos ? "" : build.substr(plus + 1);
  if (is_json)
    print_json_result({{"version", build.substr(0, plus)}, {"commit", commit}});
  else
    fmt::print("{}\n", version_text());
  return kExitOk;
}

}  // namespace

int fail(int code, const std::string& message) {
  std::string text = message;
  while (!text.empty() && text.back() == '\n') text.pop_back();
  fmt::print(stderr, "predastore: {}\n", printable_lines(text));
  return code;
}

namespace {

std::string usage_error_text(const CLI::App* command, const CLI::Error& error) {
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  std::string text = error.what();
  if (command->get_require_subcommand_min() > 0) {
    const std::vector<std::string> unknown = command->remaining();
    if (!unknown.empty() && !unknown.front().starts_with('-'))
      text = fmt::format("Unknown command \"{}\"", printable(unknown.front()));
    std::vector<std::string> names;
    for (const CLI::App* child : command->get_subcommands(nullptr))
      names.push_back(child->get_name());
    text += fmt::format("\nCommands: {}", fmt::join(names, ", "));
  }
  return fmt::format("{}\nRun `{} --help` for more information.\n", text, command_path(*command));
}

void add_commands(CLI::App& root, Parsed& parsed) {
  root.name("predastore");
  root.description("Predastore: an S3-compatible, erasure-coded object store.");
  root.require_subcommand(1);
  root.failure_message(usage_error_text);
  root.set_version_flag("--version", version_text());
  add_server_commands(root, &parsed.command);
  add_demo(root, parsed);
  add_status(root, parsed);
  add_trace_command(root, &parsed.command);
  add_watch_command(root, &parsed.command);
  add_access_commands(root, &parsed.command);
  add_bucket(root, parsed);
  add_class_commands(root, &parsed.command);
  add_cluster(root, parsed);
  add_config(root, parsed);
  add_cert(root, parsed);
  add_drive_tools(root, parsed);
  add_debug_commands(root, &parsed.command);
  bench::add_command(root, &parsed.command);
  add_growth_commands(root, &parsed.command);
  add_heal_commands(root, &parsed.command);
  add_lifecycle_commands(root, &parsed.command);
  add_target_commands(root, &parsed.command);
  add_replication_commands(root, &parsed.command);
  add_kms_commands(root, &parsed.command);
  add_import_commands(root, &parsed.command);
  add_standby_commands(root, &parsed.command);
  add_topology_commands(root, &parsed.command);
  add_meta_commands(root, &parsed.command);
  add_drive_commands(root, &parsed.command);
  CLI::App* version = root.add_subcommand("version", "Print the version");
  add_json_flag(*version, parsed.is_json);
  choose(*version, parsed, [&parsed] { return print_version(parsed.is_json); });
  root.footer(
      "EXAMPLES\n"
      "    predastore server ./s3    # run a single node\n"
      "    predastore demo           # run a local cluster of three nodes\n"
      "    predastore status         # show cluster health\n"
      "    predastore version\n\n"
      "Run `predastore help COMMAND` for the options and examples of a command.\n"
      "Exit codes: 0 ok, 1 failed, 2 usage, 3 configuration, 4 not found, 6 unreachable,\n"
      "10 degraded, 11 unavailable, 130 interrupted.");
  distribute_examples(root);
  add_common_spellings(root);
  group_by_task(root);
}

// CLI11 prints the help of the last known command and ignores the words after it.
std::optional<std::string> first_unknown_command(const CLI::App& root,
                                                 std::span<const char* const> words) {
  const CLI::App* group = &root;
  for (const std::string word : words) {
    if (word.starts_with('-') || group->get_subcommands({}).empty()) break;
    const auto found =
        group->get_subcommands([&](const CLI::App* command) { return command->check_name(word); });
    if (found.empty()) return word;
    group = found.front();
  }
  return std::nullopt;
}

}  // namespace

void visit_command_tree(const std::function<void(CLI::App&)>& visit) {
  CLI::App root;
  Parsed parsed;
  add_commands(root, parsed);
  visit(root);
}

int run(int argc, const char* const* argv) {
  CLI::App root;
  Parsed parsed;
  add_commands(root, parsed);
  std::vector<const char*> words(argv, argv + argc);
  if (words.size() > 1 && std::string_view{words[1]} == "help") {
    words.erase(words.begin() + 1);
    if (const auto word = first_unknown_command(root, std::span{words}.subspan(1)))
      return fail(kExitUsage, fmt::format("unknown command \"{}\". `predastore help` lists the "
                                          "commands",
                                          *word));
    words.push_back("--help");
  }
  try {
    root.parse(static_cast<int>(words.size()), words.data());
  } catch (const CLI::ParseError& error) {
    return root.exit(error) == 0 ? kExitOk : kExitUsage;
  }
  try {
    return parsed.command();
  } catch (const std::system_error& error) {
    // EPIPE is of fmt::print: nobody reads the output any more.
    if (error.code().value() == EPIPE) return kExitFailed;
    return fail(kExitFailed, fmt::format("a system call failed: {}", error.what()));
  }
}

}  // namespace predastore::cli
