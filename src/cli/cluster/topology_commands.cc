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

struct Parsed {
  ClusterChoice cluster;
  std::function<int()>* command = nullptr;
  std::string name;
  std::string with;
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
  constexpr const char* kLine = "{:<8}  {:<16}  {:<9}  {:<5}  {:>6}  {:<21}  {:<21}  {}\n";
  fmt::print(kLine, "NAME", "ID", "STATE", "UP", "WEIGHT", "CLUSTER", "S3", "VOTER");
  for (const api::RegisteredNode& node : list.nodes)
    fmt::print(kLine, node.name, node.id, node.state, node.up.value_or(false) ? "yes" : "no",
               node.weight, node.cluster_address, node.s3_address, node.voter ? "yes" : "no");
}

int node_ls(const Parsed& parsed) {
  return call_cluster(parsed.cluster, api::kListNodes).print(parsed.cluster, print_node_list);
}

int change_node(const Parsed& parsed, const std::string& verb) {
  const api::ChangeNode request{parsed.consent, parsed.is_dead, parsed.with};
  const auto reply = call_cluster(parsed.cluster, api::kChangeNode, {parsed.name, verb}, request);
  return print_topology_change(parsed.cluster, parsed.consent, reply);
}

// A local cluster does not start the node again.
void note_departed(const Parsed& parsed) {
  if (!parsed.cluster.config_file.empty()) return;
  const auto layout = load_demo(parsed.cluster.directory);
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

// The three ways into the cluster.
void add_joining(CLI::App& node, const Shared& parsed) {
  CLI::App* added = add_asking_command(
      node, parsed, "add", "Make a new node's files here and register it", [](const Parsed& p) {
        NodeAddOptions options = p.added;
        options.name = p.name;
        return node_add(p.cluster, options);
      });
  added->add_option("NAME", parsed->name, "What it is to be called")->required();
  added->add_option("--ca", parsed->added.ca_directory, "Where ca.pem and ca.key are")->required();
  add_address_options(*added, parsed->added.address);
  added->add_option("--out", parsed->added.out, "The directory to make, for that host")->required();
  CLI::App* token = add_asking_command(
      node, parsed, "token", "Register a new node and make its join token", [](const Parsed& p) {
        NodeTokenOptions options = p.token;
        options.name = p.name;
        return node_token(p.cluster, options);
      });
  token->add_option("NAME", parsed->name, "What it is to be called")->required();
  token->add_option("--ca", parsed->token.ca_directory,
                    "Where ca.pem and ca.key are (default: where the configuration has ca.pem)");
  add_address_options(*token, parsed->token.address);
  token->add_option("--valid-hours", parsed->token.valid_hours, "In which it can be used")
      ->check(CLI::Range(1, 24 * 365))
      ->capture_default_str();
  token->add_option("--out", parsed->token.out,
                    "The file to make, for its owner only (default: standard output)");
  CLI::App* joined = node.add_subcommand("join", "Make this machine the node of a token");
  joined
      ->add_option("--token", parsed->joined.token_file, "The file of the token; -: standard input")
      ->required();
  joined
      ->add_option("--data", parsed->joined.directory,
                   "The directory to make: configuration, certificates and data. By default the "
                   "data go to /var/lib/predastore, and the service of the package is started")
      ->capture_default_str();
  add_start_option(*joined, parsed->joined.is_started);
  joined->add_option("--drives-of", parsed->joined.drives_of,
                     "The configuration of a removed node on this machine: its data comes back");
  joined->callback([parsed] { *parsed->command = [parsed] { return node_join(parsed->joined); }; });
}

void add_nodes(CLI::App& root, const Shared& parsed) {
  CLI::App* node = root.add_subcommand("node", "The nodes of the cluster");
  node->require_subcommand(1);
  add_asking_command(*node, parsed, "ls", "List them", node_ls);
  const auto named = [&](CLI::App* app) {
    app->add_option("NAME", parsed->name, "Its name, or its id")->required();
    return app;
  };
  add_joining(*node, parsed);
  const auto consent = [&](CLI::App* app) { add_consent_options(*app, parsed->consent); };
  const auto dead = [&](CLI::App* app, const char* help) {
    app->add_flag("--dead", parsed->is_dead, help);
    app->add_flag("--lose-data", parsed->consent.lose_data,
                  "Even if chunks have too few shards without it");
  };
  consent(named(add_asking_command(*node, parsed, "drain",
                                   "Move everything off a node, and place nothing there any more",
                                   [](const Parsed& p) { return change_node(p, "drain"); })));
  consent(named(add_asking_command(*node, parsed, "activate",
                                   "Take a drain back: the node gets its place again",
                                   [](const Parsed& p) { return change_node(p, "activate"); })));
  CLI::App* removed = named(
      add_asking_command(*node, parsed, "remove",
                         "Take a drained node, or one that is dead, out for good", remove_node));
  dead(removed, "It is down and will not come back");
  consent(removed);
  CLI::App* replaced = named(
      add_asking_command(*node, parsed, "replace",
                         "Give the place of a node to another one, and drain it", replace_node));
  replaced->add_option("--with", parsed->with, "The new node")->required();
  dead(replaced, "It is down and will not come back: remove it as well");
  consent(replaced);
  node->footer(
      "EXAMPLES\n"
      "    predastore node ls\n"
      "    predastore node add n4 --ca ca --host 10.0.0.4 --out n4 --config n1/predastore.toml\n"
      "    predastore node token n4 --host 10.0.0.4 --out n4.token\n"
      "    predastore node join --token n4.token                               on 10.0.0.4\n"
      "    predastore node drain n2 && predastore job ls && predastore node remove n2\n"
      "    predastore node remove n3 --dead\n"
      "    predastore node replace n3 --with n4 --dry-run\n\n"
      "SEE ALSO\n  predastore ring, predastore job, predastore demo add");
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
    return fail(kExitUsage, "say what is to be applied: --sum, as `ring show` prints it");
  const api::ApplyRing request{parsed.consent, parsed.sum, parsed.version};
  const auto reply = call_cluster(parsed.cluster, api::kApplyRing, {}, request);
  return print_topology_change(parsed.cluster, parsed.consent, reply);
}

int rebalance(const Parsed& parsed) {
  return call_cluster(parsed.cluster, api::kStartJob, {}, {.kind = "rebalance"}).print_json();
}

void add_ring(CLI::App& root, const Shared& parsed) {
  CLI::App* ring = root.add_subcommand("ring", "Which nodes hold what");
  ring->require_subcommand(1);
  add_asking_command(
      *ring, parsed, "show", "The ring, a change that is staged, and what moves",
      [](const Parsed& p) { return show_ring(p, call_cluster(p.cluster, api::kShowRing)); });
  CLI::App* staged = add_asking_command(
      *ring, parsed, "assign", "Stage a change: a node in, out, or of another weight", assign);
  staged->add_option("NODE", parsed->name, "Its name, or its id")->required();
  staged->add_option("--weight", parsed->weight,
                     "Per cent of what a usual node holds (default: as it is; 100 for a new one)");
  // An empty one is a zone as well: none.
  staged->add_option_function<std::string>(
      "--zone", [parsed](const std::string& zone) { parsed->zone = zone; },
      "No zone holds more shards of a chunk than it must (default: as it is)");
  staged->add_flag("--remove", parsed->is_removed, "Take it out of the ring");
  staged->add_flag("--dry-run", parsed->consent.dry_run, "Show it, and stage nothing");
  CLI::App* applied = add_asking_command(
      *ring, parsed, "apply", "Make the staged change the ring, and move what it moves", apply);
  applied->add_option("--sum", parsed->sum, "Of the change that you mean, as `ring show` says");
  applied->add_option("--version", parsed->version, "Instead of the sum: the version alone");
  add_consent_options(*applied, parsed->consent);
  add_asking_command(*ring, parsed, "revert", "Forget what is staged", [](const Parsed& p) {
    return show_ring(p, call_cluster(p.cluster, api::kRevertRing));
  });
  add_asking_command(*ring, parsed, "rebalance",
                     "Start the job that moves what is not where it belongs", rebalance);
  ring->footer(
      "EXAMPLES\n"
      "    predastore ring show\n"
      "    predastore ring assign n4 --weight 200 --zone east\n"
      "    predastore ring apply --sum 5f0c21d9a4be\n\n"
      "SEE ALSO\n  predastore node, predastore job");
}

}  // namespace

void add_topology_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = std::make_shared<Parsed>();
  parsed->command = command;
  parsed->cluster.directory = "predastore-demo";
  add_nodes(root, parsed);
  add_ring(root, parsed);
}

}  // namespace predastore::cli
