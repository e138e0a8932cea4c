#include "node/members/votes.h"

#include <algorithm>
#include <charconv>

#include "admin/member_api.h"
#include "env/beat.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::node {
namespace {

constexpr Duration kInterval = 1s;
constexpr Duration kAskTimeout = 1s;
constexpr Duration kTimeout = 10s;

std::string_view name_of(raft::MemberChange::Kind kind) {
  switch (kind) {
    case raft::MemberChange::Kind::add_learner: return "learns";
    case raft::MemberChange::Kind::promote: return "votes";
    case raft::MemberChange::Kind::demote: return "votes no more";
    case raft::MemberChange::Kind::remove: break;
  }
  return "has no replica any more";
}

std::vector<VoteNode> nodes_of(const meta::Topology& topology, const raft::GroupStatus& group) {
  std::vector<VoteNode> nodes;
  for (const NodeRecord& record : topology.nodes) {
    VoteNode node;
    node.node = record.node;
    node.is_draining = topology.draining.contains(record.node);
    node.has_departed = record.is_departed;
    const auto slot = std::ranges::find(topology.ring.slots, record.node, &RingSlot::node);
    if (slot != topology.ring.slots.end()) node.zone = slot->zone;
    for (const raft::MemberStatus& each : group.members) {
      if (each.member.node != record.node) continue;
      node.is_replaced = node.has_replica;
      node.has_replica = true;
      node.votes = node.votes || each.member.is_voter;
      node.is_up = node.is_up || each.is_heard;
    }
    nodes.push_back(std::move(node));
  }
  return nodes;
}

}  // namespace

Votes::Votes(Environment env, meta::MetaService& meta, MemberReplica& members,
             RemoteReplica::Ask ask)
    : env_(env), meta_(meta), members_(members), ask_(std::move(ask)), stopped_(env.clock) {}

Task<void> Votes::run() {
  while (!is_stopping_) {
    const Instant until = next_beat(env_.clock.now(), kInterval);
    while (!is_stopping_ && env_.clock.now() < until) (void)co_await stopped_.wait_until(until);
    const bool leads = members_.status().role == raft::ReplicaRole::leader;
    if (!is_stopping_ && leads) co_await look();
  }
}

void Votes::stop() {
  is_stopping_ = true;
  stopped_.notify_all();
}

Task<void> Votes::look() {
  const Instant deadline = env_.clock.now() + kTimeout;
  const auto topology = co_await meta_.topology(deadline);
  if (!topology || is_stopping_) co_return;
  std::vector<VoteNode> nodes = nodes_of(*topology, members_.group());
  const auto voters = static_cast<std::size_t>(std::ranges::count_if(nodes, &VoteNode::votes));
  if (voters == 0) co_return;  // it leads no more
  const std::size_t aim = co_await wanted(voters, deadline);
  if (aim == 0 || is_stopping_) co_return;
  if (staying_voters(nodes) < aim) co_await ask_nodes(&nodes, env_.clock.now() + kAskTimeout);
  const auto step = next_vote_step(nodes, aim);
  if (!step || is_stopping_) co_return;
  const auto done = co_await members_.change_node(step->kind, step->node, deadline);
  if (done)
    telemetry::log_info("hand on a vote for the metadata",
                        {{"node", telemetry::node_name(step->node)},
                         {"now", name_of(step->kind)},
                         {"voters_wanted", aim}});
}

// What nobody has said yet is written down once, so that it stays when voters go. 0: not known.
Task<std::size_t> Votes::wanted(std::size_t voters, Instant deadline) {
  const auto setting = co_await meta_.get_setting(admin::kVoterCount, deadline);
  if (!setting) co_return 0;
  if (setting->has_value()) {
    std::size_t count = 0;
    const std::string& text = **setting;
    (void)std::from_chars(text.data(), text.data() + text.size(), count);
    co_return count;
  }
  const std::size_t count = std::max(voters, kVotersMin);
  meta::SettingChange first;
  first.name = admin::kVoterCount;
  first.value = std::to_string(count);
  const auto stored = co_await meta_.change_setting(std::move(first), deadline);
  co_return stored ? count : 0;
}

// Of those without a replica the group says nothing.
Task<void> Votes::ask_nodes(std::vector<VoteNode>* nodes, Instant deadline) {
  TaskGroup questions{env_.executor, env_.clock};
  for (VoteNode& node : *nodes) {
    if (!node.has_replica && !node.is_draining && !node.has_departed)
      questions.spawn(ask_one(&node, deadline));
  }
  (void)co_await questions.join();
}

// `node` is the caller's, which waits for this.
Task<void> Votes::ask_one(VoteNode* node, Instant deadline) {
  const auto status = co_await ask_(node->node, deadline);
  node->is_up = status.has_value() && status->drive.is_available;
}

}  // namespace predastore::node
