#include "admin/api/metadata.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/route.h"
#include "base/reason.h"
#include "cluster/members/leader_wait.h"
#include "env/sync.h"
#include "meta/settings.h"

namespace predastore::admin {
namespace {

using cluster::MemberVerb;
using meta::settings::id_of;

constexpr Duration kMetadataTimeout = 20s;
constexpr Duration kSettleTimeout = 2s;

Task<Result<api::Members>> list_members(const Call& call) {
  PREDA_CO_TRY(const auto group, co_await cluster::fetch_group(call.env.clock, call.membership));
  const auto topology = co_await call.meta.topology(call.deadline(kMetadataTimeout));
  api::Members body{.group = fmt::format("{:016x}", group.group), .last_index = group.last_index};
  for (const cluster::MemberReport& member : group.members) {
    body.members.push_back({.node = id_of(member.node),
                            .name = id_of(member.node),
                            .replica = fmt::format("{:016x}", member.replica),
                            .votes = member.is_voter,
                            .leads = member.is_leader,
                            .heard = member.is_heard,
                            .needs_snapshot = member.needs_snapshot,
                            .stored_index = member.stored_index});
    if (!topology) continue;
    const auto node = std::ranges::find(topology->nodes, member.node, &NodeRecord::node);
    if (node != topology->nodes.end()) body.members.back().name = node->name;
  }
  co_return body;
}

MemberVerb member_verb(std::string_view verb) {
  if (verb == "add") return MemberVerb::add;
  if (verb == "promote") return MemberVerb::promote;
  if (verb == "demote") return MemberVerb::demote;
  return verb == "remove" ? MemberVerb::remove : MemberVerb::transfer;
}

// A new leader needs a moment to hear from every replica that is up.
Task<Result<api::Members>> list_settled_members(const Call& call) {
  const Instant deadline = call.deadline(kSettleTimeout);
  for (;;) {
    auto group = co_await list_members(call);
    if (!group || std::ranges::all_of(group->members, &api::Member::heard) ||
        call.env.clock.now() >= deadline)
      co_return group;
    co_await sleep_for(call.env.clock, 50ms);
  }
}

// After Unavailable, the client would try every node, and report each as failing.
Task<Error> explain_failed_transfer(const Call& call, NodeId target, Error error) {
  if (error.code != ErrorCode::Unavailable) co_return error;
  const auto group = co_await list_settled_members(call);
  if (!group) co_return error;
  const auto member = std::ranges::find(group->members, id_of(target), &api::Member::node);
  if (member == group->members.end() || (member->heard && !member->needs_snapshot)) co_return error;
  const char* reason =
      member->heard ? "its replica has not caught up" : "it is down, or the leader cannot reach it";
  co_return make_error(ErrorCode::Conflict,
                       fmt::format("cannot transfer leadership to node {}: {}. Choose another "
                                   "voter from `predastore meta ls`",
                                   member->name, reason));
}

Task<Result<api::Members>> change_member(const Call& call) {
  const std::string& name = call.parameters[0];
  const MemberVerb verb = member_verb(call.parameters[1]);
  PREDA_CO_TRY(const auto topology, co_await call.meta.topology(call.deadline(kMetadataTimeout)));
  const auto node = std::ranges::find_if(topology.nodes, [&](const NodeRecord& each) {
    return each.name == name || id_of(each.node) == name;
  });
  if (node == topology.nodes.end())
    co_return make_error(ErrorCode::NotFound, "the cluster has no node \"" + name + "\"");
  if (node->is_departed && verb != MemberVerb::remove) co_return make_error(Reason::node_removed);
  const Result<void> changed =
      co_await call.membership.change_by_operator(call.env.clock, call.meta, verb, node->node);
  const bool is_transfer = verb == MemberVerb::transfer;
  if (!changed && is_transfer)
    co_return co_await explain_failed_transfer(call, node->node, changed.error());
  if (!changed) co_return changed.error();
  auto listing = is_transfer ? list_settled_members(call) : list_members(call);
  auto members = co_await std::move(listing);
  if (members) co_return members;
  // After Unavailable, the client would repeat the change.
  co_return make_error(
      ErrorCode::Internal,
      "applied the change, but failed to list the replicas: " + members.error().detail);
}

}  // namespace

std::span<const Route> metadata_routes() {
  static constexpr std::array kRoutes{
      route<list_members>(api::kListMembers, Audience::nodes, "predastore:ListMembers",
                          "List the metadata replicas, as the leader sees them."),
      route<change_member>(api::kChangeMember, Audience::operators, "predastore:ChangeMember",
                           "Change the metadata replica of a node, by name or id. Changes are "
                           "committed one at a time, and rejected if they would lose the quorum."),
  };
  return kRoutes;
}

}  // namespace predastore::admin
