#include "journal/restore/recorded_members.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "meta/commands.pb.h"
#include "meta/state/records.h"
#include "meta/topology_service.h"

namespace predastore::journal {
namespace {

// As in the state machine, neither a removed id nor the name of a member can be reused.
void put_recorded_node(const NodeRecord& node, std::vector<NodeRecord>& nodes) {
  const auto conflicts = [&node](const NodeRecord& other) {
    if (other.node == node.node) return other.is_departed;
    return !other.is_departed && other.name == node.name;
  };
  if (std::ranges::any_of(nodes, conflicts)) return;
  std::erase_if(nodes, [&node](const NodeRecord& other) { return other.node == node.node; });
  nodes.push_back(node);
}

void set_recorded_state(NodeId id, std::uint32_t state, std::vector<NodeRecord>& nodes) {
  if (state != static_cast<std::uint32_t>(meta::NodeState::departed)) return;
  const auto node = std::ranges::find(nodes, id, &NodeRecord::node);
  if (node != nodes.end()) node->is_departed = true;
}

}  // namespace

void follow_members(const std::string& entry_bytes, std::vector<NodeRecord>& nodes) {
  meta::pb::Entry entry;
  if (!entry.ParseFromString(entry_bytes)) return;  // the replay reports it
  for (const meta::pb::Proposal& proposal : entry.proposals()) {
    const meta::pb::Command& command = proposal.command();
    if (command.has_put_node()) {
      if (const auto node = meta::from_message(command.put_node().node()))
        put_recorded_node(*node, nodes);
    }
    const meta::pb::SetNodeState& single = command.set_node_state();
    set_recorded_state(NodeId{single.node()}, single.state(), nodes);
    for (const meta::pb::NodeChange& change : command.change_shape().nodes())
      set_recorded_state(NodeId{change.node()}, change.to(), nodes);
  }
}

Result<void> check_members_searched(const std::vector<NodeRecord>& nodes, const ScanOptions& scan,
                                    const std::vector<std::string>& lost_nodes) {
  std::set<std::string> unknown{lost_nodes.begin(), lost_nodes.end()};
  for (const auto& [id, name] : scan.nodes) unknown.erase(name);
  std::set<std::string> missing;
  for (const NodeRecord& node : nodes) {
    unknown.erase(node.name);
    const bool is_covered =
        scan.nodes.contains(node.node) || scan.optional_nodes.contains(node.node);
    if (!is_covered && !node.is_departed && std::ranges::count(lost_nodes, node.name) == 0)
      missing.insert(fmt::format("{} at {}", node.name, node.cluster_address));
  }
  if (!unknown.empty())
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("--without-node {}: no other node has this name", *unknown.begin()));
  if (missing.empty()) return {};
  return make_error(
      ErrorCode::Unavailable,
      fmt::format("failed to reach {}, which only the metadata on the drives names. Any node may "
                  "hold the newest changes. Start the other nodes, and repeat the command with "
                  "their hosts in PREDASTORE_PEERS. For each node that is permanently lost or was "
                  "removed, pass --without-node NAME",
                  fmt::join(missing, ", ")));
}

}  // namespace predastore::journal
