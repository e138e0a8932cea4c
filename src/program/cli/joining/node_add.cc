#include "cli/joining/node_add.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <thread>

#include "base/parse.h"
#include "base/shell_word.h"
#include "cli/cluster/cluster_command.h"
#include "cli/demo/demo_layout.h"
#include "cli/demo/demo_process.h"
#include "cli/joining/cluster_init.h"
#include "cli/s3_client.h"
#include "cluster/growth/automatic_growth_plan.h"
#include "crypto/key_files.h"
#include "procedures/keys/stored_keys.h"

namespace predastore::cli {

namespace {

struct NodeAddOptions {
  std::string name;
  std::string ca_directory;  // with ca.pem and ca.key
  procedures::NodeAddress address;
  std::string out;  // the directory to make
};

constexpr Duration kReadyPatience = 60s;
constexpr std::chrono::milliseconds kLookAgainAfter{100};

// It answers S3: it reads the metadata through the leader.
bool wait_until_it_answers(const DemoLayout& layout, std::uint32_t number) {
  ProductionHost host{1};
  const Instant deadline = host.environment().clock.now() + kReadyPatience;
  const auto endpoint = layout.s3_endpoint(number);
  if (!endpoint) return false;
  while (!answers_http(host, *endpoint)) {
    if (!running_server(layout, number) || host.environment().clock.now() >= deadline) return false;
    std::this_thread::sleep_for(kLookAgainAfter);
  }
  return true;
}

// As seen by a node of the cluster, so that the ring may name it.
bool wait_until_it_is_up(const ClusterChoice& cluster, const std::string& name) {
  for (int i = 0; i < 300; ++i) {
    const auto reply = call_cluster(cluster, api::kListNodes);
    for (const api::RegisteredNode& node : reply.body.nodes) {
      if (node.name == name && node.up.value_or(false)) return true;
    }
    std::this_thread::sleep_for(kLookAgainAfter);
  }
  return false;
}

int put_into_ring(const ClusterChoice& cluster, const std::string& name) {
  const auto assigned = call_cluster(cluster, api::kAssignNode, {}, {.node = name});
  if (assigned.exit_code != 0) return assigned.exit_code;
  const std::optional<api::StagedRing>& staged = assigned.body.staged;
  if (!staged) return fail(kExitFailed, "the node is already in the ring");
  const api::ApplyRing request{api::Consent{}, staged->sum, staged->version};
  const auto applied = call_cluster(cluster, api::kApplyRing, {}, request);
  if (applied.exit_code != 0) return applied.exit_code;
  fmt::print("node {} is in the ring, epoch {}\nnext: predastore job wait {} --dir {}\n", name,
             applied.body.epoch.value_or(0), applied.body.job.value_or(0),
             shell_word(cluster.directory));
  return kExitOk;
}

// Clusters whose scheme nobody chose give their second and third node a place by themselves.
int wait_until_taken_in(const ClusterChoice& cluster, const std::string& name) {
  for (int i = 0; i < 600; ++i) {
    const auto reply = call_cluster(cluster, api::kShowRing);
    if (std::ranges::count(reply.body.current.slots, name, &api::Slot::name) > 0) {
      fmt::print("node {} is in the ring\nnext: predastore job ls --dir {}\n", name,
                 shell_word(cluster.directory));
      return kExitOk;
    }
    std::this_thread::sleep_for(kLookAgainAfter);
  }
  return fail(kExitFailed,
              "timed out waiting for the new node to enter the ring. Check `predastore status`");
}

}  // namespace

int register_node(const ClusterChoice& cluster, const node::NodeEntry& entry, api::PutNode body) {
  body.id = fmt::format("{:016x}", entry.id.value());
  body.name = entry.name;
  body.cluster = entry.cluster_address;
  body.s3 = entry.s3_address;
  body.admin = entry.admin_address;
  return call_cluster(cluster, api::kPutNode, {}, body).exit_code;
}

Result<std::vector<node::NodeEntry>> current_nodes(const api::NodeList& answer) {
  std::vector<node::NodeEntry> nodes;
  if (answer.nodes.empty())
    return make_error(ErrorCode::Internal, "the admin API returned an empty node list");
  for (const api::RegisteredNode& listed : answer.nodes) {
    if (listed.state == "departed") continue;
    node::NodeEntry entry;
    entry.id = NodeId{parse_integer<std::uint64_t>(listed.id, 16).value_or(0)};
    entry.name = listed.name;
    entry.cluster_address = listed.cluster_address;
    entry.s3_address = listed.s3_address;
    entry.admin_address = listed.admin_address;
    entry.has_meta = listed.voter;
    nodes.push_back(std::move(entry));
  }
  return nodes;
}

namespace {

// Like an existing node but for what is its own.
procedures::NodeFiles files_like(const node::Config& like, node::NodeEntry entry,
                                 std::vector<node::NodeEntry> others) {
  procedures::NodeFiles files;
  files.cluster = like.cluster_id;
  files.node = std::move(entry);
  files.others = procedures::peers_of(files.node, std::move(others));
  files.rs = like.rs;
  files.is_rs_automatic = like.is_rs_automatic;
  files.region = like.region;
  files.drive_capacity_bytes = like.drive_capacity_bytes;
  return files;
}

Result<procedures::NodeFiles> files_of_new_node(const node::Config& like,
                                                const NodeAddOptions& options,
                                                const api::NodeList& answer) {
  PREDA_TRY(auto nodes, current_nodes(answer));
  PREDA_TRY(const auto authority, load_issuing_authority(options.ca_directory));
  procedures::NodeFiles files =
      files_like(like, procedures::entry_at(options.address, options.name), std::move(nodes));
  PREDA_TRY(files.certificate, authority.issue(files.node.id, {options.address.host, "localhost"}));
  files.ca_pem = authority.cert_pem();
  // The node reads all keys from the metadata, but `bench` and `watch` default to this file.
  if (auto root_key = crypto::load_key_file(like.root_key_file))
    files.root_key = *std::move(root_key);
  files.needs_root_key = files.root_key.has_value();
  return files;
}

// In a local cluster everybody is 127.0.0.1: the first node's certificate of S3 is good for all.
Result<procedures::NodeFiles> files_of_demo_node(const DemoLayout& layout, std::uint32_t number,
                                                 const api::NodeList& answer) {
  const node::Config& first = layout.nodes.front();
  PREDA_TRY(auto nodes, current_nodes(answer));
  PREDA_TRY(const HostPort at, parse_host_port(first.s3_address));
  PREDA_TRY(const auto authority, procedures::load_authority(layout.directory));
  const auto s3_port = static_cast<std::uint16_t>(at.port + number - 1);
  procedures::NodeAddress address{"127.0.0.1", s3_port,
                                  static_cast<std::uint16_t>(s3_port - kClusterPortBelow),
                                  static_cast<std::uint16_t>(s3_port - kAdminPortBelow)};
  procedures::NodeFiles files = files_like(
      first, procedures::entry_at(address, fmt::format("n{}", number)), std::move(nodes));
  PREDA_TRY(files.certificate, authority.issue(files.node.id, {"127.0.0.1", "localhost"}));
  if (layout.has_tls()) {
    files.s3_certificate.emplace();
    PREDA_TRY(files.s3_certificate->cert_pem, node::load_text(first.s3_tls_certificate_file));
    PREDA_TRY(files.s3_certificate->key_pem, crypto::load_key_file(first.s3_tls_key_file));
  }
  return files;
}

// Starts it and waits until it serves and the others see it.
int start_demo_node(const std::string& directory, std::uint32_t number,
                    const ClusterChoice& cluster, const node::NodeEntry& entry) {
  PREDA_TRY_EXIT(kExitConfig, const auto layout, load_demo(directory));
  PREDA_CHECK_EXIT(kExitFailed, start_server(layout, number, StartOptions{}));
  if (!wait_until_it_answers(layout, number))
    return fail(kExitFailed, fmt::format("node {} is not responding. Last lines of {}:\n{}", number,
                                         layout.log_file(number), log_tail(layout, number, 5)));
  if (!wait_until_it_is_up(cluster, entry.name))
    return fail(kExitFailed,
                "the other nodes cannot reach the new node. Check `predastore status`");
  fmt::print("node {} is running: S3 on {}://{}\n", number, layout.has_tls() ? "https" : "http",
             entry.s3_address);
  return kExitOk;
}

// Makes the directory of a new node (configuration, certificate, key) from that of a node of the
// cluster, and registers it. It holds nothing before the ring names it.
int node_add(const ClusterChoice& cluster, const NodeAddOptions& options) {
  warn_of_unusual_node_name(options.name);
  PREDA_TRY_EXIT(kExitConfig, const auto like,
                 config_of_cluster(cluster.config_file, cluster.directory));
  const auto answer = call_cluster(cluster, api::kListNodes);
  if (answer.exit_code != 0) return answer.exit_code;
  PREDA_TRY_EXIT(kExitFailed, const auto files, files_of_new_node(like, options, answer.body));
  PREDA_CHECK_EXIT(kExitFailed, procedures::make_node_directory(options.out, files));
  const int registered = register_node(cluster, files.node, {});
  if (registered != 0) return registered;
  fmt::print(
      "node {} (id {:016x}) is registered\n"
      "next: copy {} to its host, start `predastore server --config predastore.toml` there, then\n"
      "{}      predastore ring assign {} && predastore ring show\n",
      options.name, files.node.id.value(), options.out,
      replacement_advice(down_ring_nodes(answer.body), options.name), shell_word(options.name));
  if (files.root_key)
    fmt::print(stderr,
               "note: {} contains the node's private key, and the cluster's first S3 access key "
               "in root_key.toml. Keep the directory secret\n",
               options.out);
  return kExitOk;
}

}  // namespace

Result<crypto::CertificateAuthority> load_issuing_authority(const std::string& directory) {
  const std::string key = directory + "/ca.key";
  if (std::error_code error; std::filesystem::exists(key, error) || error)
    return procedures::load_authority(directory);
  return make_error(
      ErrorCode::NotFound,
      fmt::format("cannot find the CA key, {}. Run this command on the machine that has the key. "
                  "If that machine is lost, restore the key with the recovery secret: run "
                  "`predastore cert restore --secret-file FILE --ca DIR`, and repeat this command "
                  "with --ca DIR",
                  key));
}

std::vector<std::string> down_ring_nodes(const api::NodeList& answer) {
  std::vector<std::string> down;
  for (const api::RegisteredNode& node : answer.nodes) {
    if (node.weight > 0 && node.state != "departed" && node.up == false && node.maintenance != true)
      down.push_back(node.name);
  }
  std::ranges::sort(down);
  return down;
}

std::string replacement_advice(const std::vector<std::string>& down, const std::string& new_node) {
  std::string text;
  for (const std::string& name : down)
    text += fmt::format(
        "      node {} is down. If it has failed permanently, and {} replaces it:\n"
        "      predastore node replace {} --with {} --dead\n",
        name, new_node, shell_word(name), shell_word(new_node));
  if (!down.empty()) text += fmt::format("      otherwise, to add {} to the ring:\n", new_node);
  return text;
}

void add_node_add_command(Command& node) {
  ClusterCommand add{node, "add", "Add a node, and generate its files"};
  auto& options = add.state<NodeAddOptions>();
  add.runs(node_add, options);
  add.option("NAME", options.name, "Name of the new node").required();
  add.option("--ca", options.ca_directory, "Read ca.pem and ca.key from this directory").required();
  add_address_options(add, options.address);
  add.option("--out", options.out, "Write the node's files to this new directory").required();
}

int demo_add(const std::string& directory, bool is_spare) {
  PREDA_TRY_EXIT(kExitNotFound, const auto layout, load_demo(directory));
  const auto number = static_cast<std::uint32_t>(layout.nodes.size() + 1);
  if (number > kDemoNodesMax)
    return fail(kExitUsage, "cannot add a node: the demo has reached its maximum size");
  const bool is_taken_in =
      layout.nodes.front().is_rs_automatic && number <= cluster::kAutomaticNodes;
  if (is_taken_in && is_spare)
    return fail(kExitUsage, "--spare requires a cluster of at least three nodes");
  ClusterChoice cluster;
  cluster.directory = layout.directory;
  const auto answer = call_cluster(cluster, api::kListNodes);
  if (answer.exit_code != 0) return answer.exit_code;
  PREDA_TRY_EXIT(kExitFailed, const auto files, files_of_demo_node(layout, number, answer.body));
  PREDA_CHECK_EXIT(kExitFailed,
                   procedures::make_node_directory(layout.node_directory(number), files));
  const int registered = register_node(cluster, files.node, {});
  if (registered != 0) return registered;
  const int started = start_demo_node(directory, number, cluster, files.node);
  if (started != kExitOk) return started;
  if (is_spare) {
    fmt::print("next: predastore node replace OLD --with {} --dir {}\n", files.node.name,
               shell_word(cluster.directory));
    return kExitOk;
  }
  return is_taken_in ? wait_until_taken_in(cluster, files.node.name)
                     : put_into_ring(cluster, files.node.name);
}

}  // namespace predastore::cli
