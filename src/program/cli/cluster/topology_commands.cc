#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>

#include "admin/api/jobs.h"
#include "admin/api/topology.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/counted.h"
#include "cli/demo/demo_layout.h"
#include "cli/table.h"
#include "env/config_files.h"

namespace predastore::cli {

namespace {

void print_moves(const api::Moves& moves) {
  fmt::print("moves {}{} of {}, {}", moves.estimated ? "about " : "",
             counted(moves.shards, "shard"), counted(moves.chunks, "chunk"),
             size_text(moves.bytes));
  if (moves.seconds) fmt::print(", in {} at the current rate", duration_text(*moves.seconds));
  fmt::print("\n");
  Table table;
  for (const auto& [name, incoming] : moves.into)
    table.add("", name,
              fmt::format("receives {}, has {} free", size_text(incoming.bytes),
                          size_text(incoming.room_bytes)));
  table.print();
}

void print_notes(const api::TopologyChange& result) {
  if (!result.notes) return;
  for (const std::string& note : *result.notes) fmt::print("note: {}\n", note);
}

void print_plan(const api::TopologyChange& plan) {
  if (plan.moves) print_moves(*plan.moves);
  fmt::print("nodes that may fail: {} during the change, {} afterwards\n",
             plan.failures_during.value_or(0), plan.failures_after.value_or(0));
  for (const api::Objection& objection : plan.objections.value_or(std::vector<api::Objection>{}))
    fmt::print("rejected without {}: {}\n",
               objection.consent == "lose_data" ? "--lose-data" : "--force", objection.reason);
  print_notes(plan);
  fmt::print("nothing was changed\n");
}

void print_completed(const api::TopologyChange& result) {
  if (result.node && result.state == "departed")
    fmt::print("node {} was removed\n", *result.node);
  else if (result.node)
    fmt::print("node {} is {}\n", *result.node, result.state.value_or(""));
  else
    fmt::print("the ring is at epoch {}\n", result.epoch.value_or(0));
  print_notes(result);
  if (result.job) fmt::print("next: predastore job wait {}\n", *result.job);
}

void add_consent_options(Command& command, api::Consent& consent) {
  command.flag("--dry-run", consent.dry_run,
               "Show the planned moves and their impact without changing anything");
  command.flag("--force", consent.force,
               "Proceed even if writes would stop or a node would run out of space");
}

// The exit code is nonzero for a plan that would be rejected.
int print_topology_change(const ClusterChoice& cluster, const api::Consent& consent,
                          const Reply<api::TopologyChange>& reply) {
  const int exit_code = reply.print(cluster, consent.dry_run ? print_plan : print_completed);
  return reply.body.refused.value_or(false) ? kExitFailed : exit_code;
}

// ---- nodes

std::string node_state_text(const api::RegisteredNode& node) {
  if (node.drain && node.drain->state == "done") return "drained";
  if (node.drain && node.drain->state != "running") return "drain-" + node.drain->state;
  return node.maintenance == true && node.state == "active" ? "maintenance" : node.state;
}

void print_node_list(const api::NodeList& list) {
  Table table{"NAME", "ID", "STATE", "UP", numeric("WEIGHT"), "CLUSTER", "S3", "VOTER"};
  for (const api::RegisteredNode& node : list.nodes)
    table.add(node.name, node.id, node_state_text(node), node.up.value_or(false) ? "yes" : "no",
              node.weight, node.cluster_address, node.s3_address, node.voter ? "yes" : "no");
  table.print();
}

// A local cluster does not start the node again.
void note_departed(const ClusterChoice& cluster, const std::string& name) {
  const auto location = locate_cluster(cluster.config_file, cluster.directory);
  if (!location || location->demo_directory.empty()) return;
  const auto layout = load_demo(location->demo_directory);
  if (!layout) return;
  for (std::uint32_t number = 1; number <= layout->nodes.size(); ++number) {
    if (layout->nodes[number - 1].node_name == name)
      (void)host_files().create(layout->departed_file(number), {}, kPublicFile);
  }
}

int change_node(const ClusterChoice& cluster, const std::string& name,
                const api::ChangeNode& request, const std::string& verb) {
  const auto reply = call_cluster(cluster, api::kChangeNode, {name, verb}, request);
  const int exit_code = print_topology_change(cluster, request, reply);
  if (verb == "remove" && exit_code == kExitOk && !request.dry_run) note_departed(cluster, name);
  return exit_code;
}

void add_node_changes(Command& node) {
  auto& request = node.state<api::ChangeNode>();
  const auto add = [&](const char* verb, const char* help) {
    ClusterCommand change{node, verb, help};
    change.runs(change_node, change.argument("NAME", "Node name or id"), request,
                change.state<std::string>(change.name() == "rm" ? "remove" : verb));
    return change;
  };
  const auto add_dead_flags = [&](Command& change, const char* help) {
    change.flag("--dead", request.dead, help);
    change.flag("--lose-data", request.lose_data,
                "With --dead: proceed even if chunks would have too few shards");
  };
  ClusterCommand drain = add("drain", "Move all data off a node and stop placing data on it");
  ClusterCommand activate = add("activate", "Cancel a drain and return the node to the ring");
  ClusterCommand remove = add("rm", "Remove a node that is drained, has failed or never joined");
  add_dead_flags(remove, "Confirm that the node has failed permanently");
  ClusterCommand replace =
      add("replace", "Assign a node's ring slot to another node, and drain the old node");
  replace.option("--with", request.with, "Use this node as the replacement").required();
  add_dead_flags(replace, "Confirm that the old node has failed permanently, and remove it");
  for (ClusterCommand change : {drain, activate, remove, replace})
    add_consent_options(change, request);
}

void add_nodes(Command& root) {
  Command node = root.group("node", "Add, replace and decommission nodes");
  ClusterCommand{node, "ls", "List the nodes"}.sends(api::kListNodes, print_node_list);
  add_node_show_command(node);
  add_node_add_command(node);
  add_joining_commands(node);

  ClusterCommand maintenance{node, "maintenance",
                             "Suspend or resume the automatic rebuild of a node that is down"};
  const auto& name = maintenance.argument("NAME", "Node name or id");
  auto& request = maintenance.state<api::Maintenance>();
  maintenance
      .on_off("MODE", request.enabled, "With on, the node's shards are not rebuilt elsewhere")
      .required();
  maintenance.runs([&](const ClusterChoice& cluster) {
    return call_cluster(cluster, api::kSetMaintenance, {name}, request).print(cluster, [&](auto&) {
      fmt::print("maintenance mode of node {} is {}\n", name, *request.enabled ? "on" : "off");
    });
  });
  add_node_changes(node);
  node.footer(
      "EXAMPLES\n"
      "    predastore node ls\n"
      "    predastore node token n4 --host 10.0.0.4 --out n4.token\n"
      "    predastore node join --token n4.token    # on the new machine\n"
      "    predastore node add n4 --ca ca --host 10.0.0.4 --out n4\n"
      "    predastore node maintenance n2 on\n"
      "    predastore node drain n2\n"
      "    predastore node activate n2\n"
      "    predastore node rm n2                    # after the drain has finished\n"
      "    predastore node rm n3 --dead\n"
      "    predastore node replace n3 --with n4 --dry-run\n\n"
      "SEE ALSO\n"
      "  predastore ring, predastore job, predastore demo add");
}

// ---- the ring

void print_slots(const api::Ring& ring) {
  Table table;
  for (const api::Slot& slot : ring.slots)
    table.add("", fmt::format("slot {}", slot.slot), slot.name,
              fmt::format("weight {}{}", slot.weight, slot.pinned == true ? " (pinned)" : ""),
              "zone " + (slot.zone.empty() ? "-" : slot.zone));
  table.print();
}

void print_preview(const api::RingPreview& preview, bool is_staged) {
  fmt::print(
      "{}; {} {} of {}, {}\n", counted(preview.chunks, "chunk"),
      is_staged ? "the change moves" : "still to move:", counted(preview.shards_moving, "shard"),
      counted(preview.chunks_moving, "chunk"), size_text(preview.bytes_moving));
  Table table{"", "", numeric(), numeric()};
  for (const auto& [name, shards] : preview.shards)
    table.add("", name, counted(shards.before, "shard") + " now,",
              fmt::format("{} after", shards.after));
  table.print();
}

// The server also stages a ring that equals the current one, for scripts that apply its sum.
bool has_staged_change(const api::RingState& ring) {
  const auto is_same = [](const api::Slot& left, const api::Slot& right) {
    return encode_json(left) == encode_json(right);
  };
  return ring.staged && (ring.staged->algorithm != ring.current.algorithm ||
                         !std::ranges::equal(ring.staged->slots, ring.current.slots, is_same));
}

void print_ring(bool is_dry_run, api::RingState ring) {
  if (!has_staged_change(ring)) ring.staged.reset();
  fmt::print("{}epoch {}\n", ring.pools ? "pool default, " : "", ring.current.epoch);
  print_slots(ring.current);
  if (ring.staged) {
    fmt::print("{} version {}, sum {}\n", is_dry_run ? "would be staged as" : "staged as",
               ring.staged->version, ring.staged->sum);
    print_slots(*ring.staged);
  }
  if (ring.pools) {
    for (const auto& [name, each] : *ring.pools) {
      fmt::print("pool {}, {}\n", name,
                 ring.staged ? "after the change" : fmt::format("epoch {}", each.epoch));
      print_slots(each);
    }
  }
  print_preview(ring.preview, ring.staged.has_value());
  if (ring.staged && !is_dry_run)
    fmt::print("next: predastore ring apply --sum {}   or   predastore ring revert\n",
               ring.staged->sum);
}

void print_reverted_ring(const api::RingState& ring) {
  fmt::print("discarded any staged changes\n");
  print_ring(false, ring);
}

int assign_node(const ClusterChoice& cluster, const api::AssignNode& request) {
  const auto print = [&request](const api::RingState& ring) {
    print_ring(request.dry_run, ring);
    if (has_staged_change(ring)) return;
    fmt::print(
        "nothing to apply: node {} is {}\n", request.node,
        request.remove ? "not in the ring" : "already in the ring with this weight and zone");
  };
  return call_cluster(cluster, api::kAssignNode, {}, request).print(cluster, print);
}

int apply_ring(const ClusterChoice& cluster, const api::ApplyRing& request) {
  if (request.version == 0 && request.sum.empty()) {
    const auto ring = call_cluster(cluster, api::kShowRing);
    if (ring.exit_code != kExitOk) return ring.exit_code;
    return fail(kExitUsage,
                has_staged_change(ring.body)
                    ? "specify the staged change with --sum, as printed by `predastore ring show`"
                    : "no ring change is staged; stage one with `predastore ring assign`");
  }
  return print_topology_change(cluster, request,
                               call_cluster(cluster, api::kApplyRing, {}, request));
}

int rebalance(const ClusterChoice& cluster) {
  return call_cluster(cluster, api::kStartJob, {}, {.kind = "rebalance"}).print_json();
}

void add_ring(Command& root) {
  Command ring = root.group("ring", "Stage, review and apply data placement changes");
  const auto print_state = std::bind_front(print_ring, false);
  ClusterCommand{ring, "show", "Show the ring, staged changes and pending moves"}.sends(
      api::kShowRing, print_state);

  ClusterCommand assign{ring, "assign",
                        "Stage a change of a node's ring membership, weight or zone"};
  auto& change = assign.state<api::AssignNode>();
  assign.runs(assign_node, change);
  assign.option("NODE", change.node, "Node name or id").required();
  assign.option_as<std::optional<std::uint32_t>>(
      "--weight", change.weight,
      "Pin the node's relative weight, from 1 to 1000 (default: fitted to its capacity)");
  assign.flag("--auto-weight", change.auto_weight, "Unpin the weight, and fit it to the capacity");
  // An empty value removes the zone.
  assign.option_as<std::string>(
      "--zone", change.zone,
      "Set the node's failure domain; shards are spread across zones (default: unchanged)");
  assign.flag("--remove", change.remove, "Remove the node from the ring");
  assign.flag("--dry-run", change.dry_run, "Show the change without staging it");

  ClusterCommand apply{ring, "apply", "Apply the staged changes and start a rebalance"};
  auto& request = apply.state<api::ApplyRing>();
  apply.runs(apply_ring, request);
  apply.option("--sum", request.sum,
               "Apply only if the staged changes have this checksum from `ring show`");
  apply.option_as<std::uint32_t>("--version", request.version, "")
      .hidden();  // released before --sum
  add_consent_options(apply, request);

  ClusterCommand{ring, "revert", "Discard the staged changes"}.sends(api::kRevertRing,
                                                                     print_reverted_ring);
  ClusterCommand{ring, "rebalance", "Start a job that moves misplaced shards"}.runs(rebalance);
  ring.footer(
      "EXAMPLES\n"
      "    predastore ring show\n"
      "    predastore ring assign n4 --zone east\n"
      "    predastore ring apply --sum 5f0c21d9a4be\n"
      "    predastore ring revert\n"
      "    predastore ring rebalance\n\n"
      "SEE ALSO\n"
      "  predastore node, predastore job");
}

}  // namespace

void add_topology_commands(Command& root) {
  add_nodes(root);
  add_ring(root);
}

}  // namespace predastore::cli
