// What a node remembers about the other nodes across restarts and disk replacements.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "meta/queries/own_nodes.h"
#include "node/node.h"
#include "node/node_parts.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

Task<Result<bool>> was_ever_registered(meta::MetaService* meta, NodeId node, Instant deadline) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta->topology(deadline));
  co_return std::ranges::count(topology.nodes, node, &NodeRecord::node) > 0;
}

}  // namespace

const MembersFile& Node::members_file() const { return *parts_->members_file; }

// A configuration does not name the nodes that joined after it was written. The first node takes
// them from its replica. A node without metadata takes them from the members file.
Task<void> Node::remember_nodes() {
  parts_->members_file = std::make_unique<MembersFile>(env_.files, config());
  std::vector<NodeEntry> known = co_await parts_->members_file->load();
  if (parts_->state_machine->is_initialised()) known.clear();
  if (is_named_alone_) {
    const std::vector<NodeRecord> nodes = co_await meta::nodes_known_to(*parts_->state_machine);
    for (const NodeRecord& node : nodes) {
      known.push_back(
          {node.node, node.name, node.cluster_address, node.s3_address, node.admin_address, false});
    }
  }
  for (NodeEntry& node : known) {
    if (std::ranges::count(config().nodes, node.id, &NodeEntry::id) > 0) continue;
    transport_.set_address(node.id, node.cluster_address);
    options_.config.nodes.push_back(std::move(node));
  }
}

void Node::explain_missing_metadata() const {
  if (!is_voter() || !members_file().exists() || parts_->replica->group_id() != 0) return;
  const std::string advice = fmt::format(
      "If no other node is a metadata voter, mount the data directory, or run `predastore meta "
      "recover` or `predastore meta restore`. To start an empty cluster instead, delete the data "
      "and the members file ({}) of every node",
      members_file().path());
  telemetry::log_warn("found no usable metadata for an existing cluster; waiting for its leader",
                      {{"directory", config().data_dir}, {"advice", advice}});
}

RollbackCheck::Access Node::rollback_access() {
  RollbackCheck::Access access;
  if (!options_.presence) return access;  // commit indexes arrive with presence messages
  access.sole_voter_index = [this]() -> std::optional<std::uint64_t> {
    const raft::GroupStatus group = parts_->replica->group();
    if (count_voters(group) != 1 || !parts_->replica->status().is_voter) return std::nullopt;
    return group.last_index;
  };
  access.is_listed = [this](NodeId node) {
    return std::ranges::count(registry().nodes(), node, &NodeRecord::node) > 0;
  };
  access.was_registered = [this](NodeId node) {
    return was_ever_registered(&meta(), node, env_.clock.now() + 2s);
  };
  access.retire_replica = [this] {
    // The forked log may have any length. The real index is recorded after the node has rejoined.
    parts_->members_file->set_growth(
        {parts_->replica->group_id(), std::numeric_limits<std::uint64_t>::max()});
    return parts_->members_file->store(registry().nodes());
  };
  return access;
}

// Also creates the file on installations of releases that did not write it.
Task<void> Node::keep_members_file() {
  if (members_file().path().empty()) co_return;
  std::size_t marked_voters = 0;
  while (!is_stopping_ && !parts_->groups.is_refused()) {
    const bool is_known = registry().was_read();
    const raft::GroupStatus group = parts_->replica->group();
    const std::size_t voters = count_voters(group);
    if (is_known && std::exchange(marked_voters, voters) != voters && voters > 1)
      parts_->members_file->set_growth({group.group, parts_->replica->status().commit_index});
    if (is_known) co_await parts_->members_file->store(registry().nodes());
    const Duration pause = is_known ? 500ms : 100ms;
    if (!is_stopping_) (void)co_await parts_->stopping.wait_until(env_.clock.now() + pause);
  }
}

}  // namespace predastore::node
