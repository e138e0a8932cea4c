#include <algorithm>

#include "base/reason.h"
#include "meta/state/transaction.h"

namespace predastore::meta {
namespace {

Result<void> take_staged(Transaction& txn, const std::string& staged) {
  const std::string key = keys::setting(kStagedRing);
  const auto current = txn.state.view().get(kTopology, key);
  if (!current || *current != staged) return make_error(Reason::staged_ring_changed);
  txn.state.view().put(kTopology, key, {});
  return {};
}

Result<void> change_node(Transaction& txn, const pb::NodeChange& change) {
  const NodeId id{change.node()};
  const auto from = static_cast<NodeState>(change.from());
  const NodeState current = is_closed(txn, id) ? NodeState::draining : NodeState::active;
  if (from != current) return make_error(Reason::node_state_changed);
  pb::SetNodeState command;
  command.set_node(change.node());
  command.set_state(change.to());
  return apply_set_node_state(txn, command);
}

// A change of only `pool_rings` is automatic, so it must not override an operator's pause.
Result<pb::Job> ensure_rebalance(Transaction& txn, const pb::ChangeShape& command) {
  const bool is_automatic =
      !command.pool_rings().empty() && !command.has_ring() && command.nodes().empty();
  const bool is_paused = std::ranges::any_of(txn.state.jobs(), [](const JobRecord& job) {
    return job.kind == JobKind::rebalance && job.argument.empty() && job.state == JobState::paused;
  });
  PREDA_TRY(pb::Job ensured, ensure_job(txn, JobKind::rebalance));
  if (!is_automatic || !is_paused) return ensured;
  pb::SetJobState pause;
  pause.set_id(ensured.id());
  pause.set_state(static_cast<std::uint32_t>(JobState::paused));
  return apply_set_job_state(txn, pause);
}

}  // namespace

// All of it or nothing. Nodes that come are open before the ring names them, and those that go are
// closed when it does not any more. The job is there from the same entry on, so that no failure
// leaves a ring, or a node that is gone, without the work that follows from it.
Result<pb::Job> apply_change_shape(Transaction& txn, pb::ChangeShape& command) {
  if (!txn.has_reached(feature::kAtomicTopology))
    return make_error(ErrorCode::Conflict, "the cluster is below feature level 3");
  if (command.from() != txn.system.ring_epoch()) return make_error(Reason::ring_changed);
  const auto departed = std::ranges::count_if(
      txn.state.nodes(), [](const NodeRecord& node) { return node.is_departed; });
  if (departed != static_cast<std::ptrdiff_t>(command.departed_count()))
    return make_error(Reason::node_set_changed);
  if (!command.staged().empty()) {
    PREDA_CHECK(take_staged(txn, command.staged()));
  }
  const auto opens = [](const pb::NodeChange& change) {
    return static_cast<NodeState>(change.to()) == NodeState::active;
  };
  for (const pb::NodeChange& change : command.nodes()) {
    if (!opens(change)) continue;
    PREDA_CHECK(change_node(txn, change));
  }
  if (command.has_ring()) {
    PREDA_CHECK(replace_ring(txn, RingEpoch{command.from()}, command.ring()));
  }
  for (const pb::Ring& ring : command.pool_rings()) {
    PREDA_CHECK(replace_ring(txn, RingEpoch{ring.epoch()}, ring));
  }
  PREDA_CHECK(check_pool_members(txn));
  for (const pb::NodeChange& change : command.nodes()) {
    if (opens(change)) continue;
    PREDA_CHECK(change_node(txn, change));
  }
  return ensure_rebalance(txn, command);
}

}  // namespace predastore::meta
