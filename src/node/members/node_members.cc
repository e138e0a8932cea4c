// What a node remembers about the other nodes across restarts and disk replacements.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "meta/queries/own_nodes.h"
#include "node/node.h"
#include "node/node_parts.h"
#include "telemetry/log.h"

namespace predastore::node {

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

// Also creates the file on installations of releases that did not write it.
Task<void> Node::keep_members_file() {
  if (members_file().path().empty()) co_return;
  std::size_t marked_voters = 0;
  while (!is_stopping_) {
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
