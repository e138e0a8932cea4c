#include "cli/cluster/topology_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>

#include "admin/api/jobs.h"
#include "admin/api/topology.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "cli/cluster/shape_plan_view.h"
#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/exit_codes.h"
#include "cli/joining/node_add.h"
#include "cli/joining/node_join.h"

namespace predastore::cli {

namespace {

struct Parsed : AskingArguments {
  std::string name;
  std::string with;
  std::string mode;
  std::optional<std::string> zone;
  std::optional<std::uint32_t> weight;
  std::uint32_t version = 0;
  std::string sum;
  bool is_removed = false;
  bool is_dead = false;
  api::Consent consent;
  NodeAddOptions added;
  NodeTokenOptions token;
  NodeJoinOptions joined;
};
using Shared = std::shared_ptr<Parsed>;

// ---- nodes

void print_node_list(const api::NodeList& list) {
  constexpr const char* kLine = "{:<8}  {:<16}  {:<11}  {:<5}  {:>6}  {:<21}  {:<21}  {}\n";
  fmt::print(kLine, "NAME", "ID", "STATE", "UP", "WEIGHT", "CLUSTER", "S3", "VOTER");
  for (const api::RegisteredNode& node : list.nodes)
    fmt::print(kLine, node.name, node.id,
               node.maintenance == true && node.state == "active" ? "maintenance" : node.state,
               node.up.value_or(false) ? "yes" : "no", node.weight, node.cluster_address,
               node.s3_address, node.voter ? "yes" : "no");
}

int change_node(const Parsed& parsed, const std::string& verb) {
  const api::ChangeNode request{parsed.consent, parsed.is_dead, parsed.with};
  const auto reply = call_cluster(parsed.cluster, api::kChangeNode, {parsed.name, verb}, request);
  return print_topology_change(parsed.cluster, parsed.consent, reply);
}

// A local cluster does not start the node again.
void note_departed(const Parsed& parsed) {
  const auto location = locate_cluster(parsed.cluster.config_file, parsed.cluster.directory);
  if (!location || location->demo_directory.empty()) return;
  const auto layout = load_demo(location->demo_directory);
  if (!layout) return;
  for (std::uint32_t number = 1; number <= layout->nodes.size(); ++number) {
    if (layout->nodes[number - 1].node_name == parsed.name)
      (void)write_new_file(layout->departed_file(number), {}, false);
  }
}

int remove_node(const Parsed& parsed) {
  const int exit_code = change_node(parsed, "remove");
  if (exit_code == kExitOk && !parsed.consent.dry_run) note_departed(parsed);
  return exit_code;
}

int replace_node(const Parsed& parsed) { return change_node(parsed, "replace"); }

int set_maintenance(const Parsed& parsed) {
  const api::Maintenance request{.enabled = parsed.mode == "on"};
  return call_cluster(parsed.cluster, api::kSetMaintenance, {parsed.name}, request)
      .print(parsed.cluster, [&parsed](const api::Maintenance&) {
        fmt::print("maintenance mode of node {} is {}\n", parsed.name, parsed.mode);
      });
}

// The three ways into the cluster.
void add_joining(CLI::App& node, const Shared& parsed) {
  CLI::App* added =
      add_asking_command(node, parsed, "add", "Register a new node and generate its files",
                         [](const Parsed& p) { return node_add(p.cluster, p.added); });
  added->add_option("NAME", parsed->added.name, "Name of the new node")->required();
  added
      ->add_option("--ca", parsed->added.ca_directory, "Read ca.pem and ca.key from this directory")
      ->required();
  add_address_options(*added, parsed->added.address);
  added->add_option("--out", parsed->added.out, "Write the node's files to this new directory")
      ->required();
  CLI::App* token =
      add_asking_command(node, parsed, "token", "Register a new node and create its join token",
                         [](const Parsed& p) { return node_token(p.cluster, p.token); });
  token->add_option("NAME", parsed->token.name, "Name of the new node")->required();
  token->add_option(
      "--ca", parsed->token.ca_directory,
      "Read ca.pem and ca.key from this directory (default: the directory of cluster.ca)");
  add_address_options(*token, parsed->token.address);
  token
      ->add_option("--valid-hours", parsed->token.valid_hours,
                   "Set the validity period of the token")
      ->check(CLI::Range(1, 24 * 365))
      ->capture_default_str();
  token->add_option("--out", parsed->token.out,
                    "Write the token to this new file, with mode 0600 (default: standard output)");
  CLI::App* joined = node.add_subcommand("join", "Join this machine to a cluster with a token");
  joined
      ->add_option("--token", parsed->joined.token_file,
                   "Read the token from this file; - is standard input")
      ->required();
  joined
      ->add_option(
          "--data,--dir", parsed->joined.directory,
          "Store the node's files here (alias: --dir). With the default, data is stored in "
          "/var/lib/predastore and the systemd service is started")
      ->capture_default_str();
  add_start_option(*joined, parsed->joined.is_started);
  joined->add_option("--drives-of", parsed->joined.drives_of,
                     "Reuse the drives of the removed node with this configuration file");
  joined->callback([parsed] { *parsed->command = [parsed] { return node_join(parsed->joined); }; });
}

void add_nodes(CLI::App& root, const Shared& parsed) {
  CLI::App* node = add_family(root, "node", "Add, replace and decommission nodes");
  add_asking_command(*node, parsed, "ls", "List the nodes",
                     print_action(api::kListNodes, print_node_list));
  const auto named = [&](CLI::App* app) {
    app->add_option("NAME", parsed->name, "Node name or id")->required();
    return app;
  };
  add_joining(*node, parsed);
  named(add_asking_command(*node, parsed, "maintenance",
                           "Suspend or resume the automatic rebuild of a node that is down",
                           set_maintenance))
      ->add_option("MODE", parsed->mode, "With on, the node's shards are not rebuilt elsewhere")
      ->check(CLI::IsMember({"on", "off"}))
      ->required();
  const auto consent = [&](CLI::App* app) { add_consent_options(*app, parsed->consent); };
  const auto dead = [&](CLI::App* app, const char* help) {
    app->add_flag("--dead", parsed->is_dead, help);
    app->add_flag("--lose-data", parsed->consent.lose_data,
                  "With --dead: proceed even if chunks would have too few shards");
  };
  consent(named(add_asking_command(*node, parsed, "drain",
                                   "Move all data off a node and stop placing data on it",
                                   [](const Parsed& p) { return change_node(p, "drain"); })));
  consent(named(add_asking_command(*node, parsed, "activate",
                                   "Cancel a drain and return the node to the ring",
                                   [](const Parsed& p) { return change_node(p, "activate"); })));
  CLI::App* removed = named(add_asking_command(
      *node, parsed, "remove", "Permanently remove a drained or failed node", remove_node));
  dead(removed, "Confirm that the node has failed permanently");
  consent(removed);
  CLI::App* replaced = named(add_asking_command(
      *node, parsed, "replace", "Assign a node's ring slot to another node, and drain the old node",
      replace_node));
  replaced->add_option("--with", parsed->with, "Use this node as the replacement")->required();
  dead(replaced, "Confirm that the old node has failed permanently, and remove it");
  consent(replaced);
  node->footer(
      "EXAMPLES\n"
      "    predastore node ls\n"
      "    predastore node add n4 --ca ca --host 10.0.0.4 --out n4\n"
      "    predastore node token n4 --host 10.0.0.4 --out n4.token\n"
      "    predastore node join --token n4.token    # on the new machine\n"
      "    predastore node maintenance n2 on\n"
      "    predastore node drain n2\n"
      "    predastore node activate n2\n"
      "    predastore node remove n2                # after the drain has finished\n"
      "    predastore node remove n3 --dead\n"
      "    predastore node replace n3 --with n4 --dry-run\n\n"
      "SEE ALSO\n"
      "  predastore ring, predastore job, predastore demo add");
}

// ---- the ring

void print_slots(const api::Ring& ring) {
  for (const api::Slot& slot : ring.slots)
    fmt::print("  slot {:>3}  {:<8}  weight {:>3}  zone {}\n", slot.slot, slot.name, slot.weight,
               slot.zone.empty() ? "-" : slot.zone);
}

void print_preview(const api::RingPreview& preview, bool is_staged) {
  fmt::print("{} chunks; {} {} shards of {} chunks, {}\n", preview.chunks,
             is_staged ? "the change moves" : "still to move:", preview.shards_moving,
             preview.chunks_moving, size_text(preview.bytes_moving));
  for (const auto& [name, shards] : preview.shards)
    fmt::print("  {:<8}  {:>9} shards now, {:>9} after\n", name, shards.before, shards.after);
}

int show_ring(const Parsed& parsed, const Reply<api::RingState>& reply) {
  return reply.print(parsed.cluster, [&parsed](const api::RingState& ring) {
    fmt::print("epoch {}\n", ring.current.epoch);
    print_slots(ring.current);
    if (ring.staged) {
      fmt::print("{} version {}, sum {}\n",
                 parsed.consent.dry_run ? "would be staged as" : "staged as", ring.staged->version,
                 ring.staged->sum);
      print_slots(*ring.staged);
    }
    print_preview(ring.preview, ring.staged.has_value());
    if (ring.staged && !parsed.consent.dry_run)
      fmt::print("next: predastore ring apply --sum {}   or   predastore ring revert\n",
                 ring.staged->sum);
  });
}

int assign(const Parsed& parsed) {
  const api::AssignNode request{.node = parsed.name,
                                .weight = parsed.weight,
                                .zone = parsed.zone,
                                .remove = parsed.is_removed,
                                .dry_run = parsed.consent.dry_run};
  return show_ring(parsed, call_cluster(parsed.cluster, api::kAssignNode, {}, request));
}

int apply(const Parsed& parsed) {
  if (parsed.version == 0 && parsed.sum.empty())
    return fail(kExitUsage,
                "specify the staged change with --sum, as printed by `predastore ring show`");
  const api::ApplyRing request{parsed.consent, parsed.sum, parsed.version};
  const auto reply = call_cluster(parsed.cluster, api::kApplyRing, {}, request);
  return print_topology_change(parsed.cluster, parsed.consent, reply);
}

int rebalance(const Parsed& parsed) {
  return call_cluster(parsed.cluster, api::kStartJob, {}, {.kind = "rebalance"}).print_json();
}

void add_ring(CLI::App& root, const Shared& parsed) {
  CLI::App* ring = add_family(root, "ring", "Stage, review and apply data placement changes");
  add_asking_command(
      *ring, parsed, "show", "Show the ring, staged changes and pending moves",
      [](const Parsed& p) { return show_ring(p, call_cluster(p.cluster, api::kShowRing)); });
  CLI::App* staged =
      add_asking_command(*ring, parsed, "assign",
                         "Stage a change of a node's ring membership, weight or zone", assign);
  staged->add_option("NODE", parsed->name, "Node name or id")->required();
  staged->add_option(
      "--weight", parsed->weight,
      "Set the node's relative share of data (default: unchanged; 100 for a new node)");
  // An empty one is a zone as well: none.
  staged->add_option_function<std::string>(
      "--zone", [parsed](const std::string& zone) { parsed->zone = zone; },
      "Set the node's failure domain; shards are spread across zones (default: unchanged)");
  staged->add_flag("--remove", parsed->is_removed, "Remove the node from the ring");
  staged->add_flag("--dry-run", parsed->consent.dry_run, "Show the change without staging it");
  CLI::App* applied = add_asking_command(*ring, parsed, "apply",
                                         "Apply the staged changes and start a rebalance", apply);
  applied->add_option("--sum", parsed->sum,
                      "Apply only if the staged changes have this checksum from `ring show`");
  applied->add_option("--version", parsed->version,
                      "Identify the staged changes by version instead of --sum");
  add_consent_options(*applied, parsed->consent);
  add_asking_command(*ring, parsed, "revert", "Discard the staged changes", [](const Parsed& p) {
    return show_ring(p, call_cluster(p.cluster, api::kRevertRing));
  });
  add_asking_command(*ring, parsed, "rebalance", "Start a job that moves misplaced shards",
                     rebalance);
  ring->footer(
      "EXAMPLES\n"
      "    predastore ring show\n"
      "    predastore ring assign n4 --weight 200 --zone east\n"
      "    predastore ring apply --sum 5f0c21d9a4be\n"
      "    predastore ring revert\n"
      "    predastore ring rebalance\n\n"
      "SEE ALSO\n"
      "  predastore node, predastore job");
}

}  // namespace

void add_topology_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = make_arguments<Parsed>(command);
  add_nodes(root, parsed);
  add_ring(root, parsed);
}

}  // namespace predastore::cli
