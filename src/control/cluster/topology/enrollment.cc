#include "cluster/topology/enrollment.h"

#include <algorithm>
#include <charconv>

#include "cluster/identity/waiting_identities.h"
#include "meta/settings.h"
#include "repair/jobs/ring_change.h"
#include "repair/maintenance/adopter.h"

namespace predastore::cluster {
namespace {

using meta::settings::id_of;

constexpr Duration kStepTimeout = 10s;

// Recorded before the node has the drives, so that it adopts their shards instead of sweeping them.
Task<Result<void>> take_drives(meta::MetaService& meta, NodeId node, std::string removed,
                               Instant deadline) {
  PREDA_CO_TRY(const NodeId id, parse_node_id(removed));
  PREDA_CO_TRY(const meta::Topology topology, co_await meta.topology(deadline));
  const auto found = std::ranges::find(topology.nodes, id, &NodeRecord::node);
  if (found == topology.nodes.end())
    co_return make_error(ErrorCode::NotFound, "the cluster never had a node " + removed);
  if (!found->is_departed)
    co_return make_error(
        ErrorCode::Conflict,
        "node " + found->name + " was not removed: start it unchanged to use its drives");
  co_return co_await repair::kReturnedNode.put(meta, removed, deadline, id_of(node));
}

// Order of writes: the token expires, by compare and swap so that a concurrent join either wins
// or fails; then its node is removed, which invalidates the token's certificate.
Task<Result<void>> retire_unused_token(meta::MetaService& meta, NodeRecord successor,
                                       Instant deadline) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta.topology(deadline));
  const auto old = find_node(topology, successor.name);
  if (!old || old->name != successor.name || old->node == successor.node || old->is_departed ||
      old->is_voter || repair::names(topology.ring, old->node))
    co_return Result<void>{};
  const std::string id = id_of(old->node);
  PREDA_CO_TRY(const auto stored, co_await kJoinRecord.get(meta, deadline, id));
  if (!stored || !stored->machine.empty()) co_return Result<void>{};
  const JoinRecord expired{stored->token, 0, {}};
  meta::SettingChange swap{kJoinRecord.key(id), stored->encode(), expired.encode()};
  PREDA_CO_CHECK(co_await meta.change_setting(std::move(swap), deadline));
  co_return co_await meta.set_node_state(old->node, meta::NodeState::departed, deadline);
}

}  // namespace

Result<NodeId> parse_node_id(std::string_view hex) {
  std::uint64_t value = 0;
  const char* end = hex.data() + hex.size();
  if (hex.size() != 16 || std::from_chars(hex.data(), end, value, 16).ptr != end)
    return make_error(ErrorCode::InvalidArgument, "\"id\" must be 16 hexadecimal digits");
  return NodeId{value};
}

Result<NodeRecord> find_node(const meta::Topology& topology, const std::string& name) {
  const NodeRecord* found = nullptr;
  for (const NodeRecord& node : topology.nodes) {
    if (node.name != name && id_of(node.node) != name) continue;
    if (found == nullptr || found->is_departed) found = &node;
  }
  if (found != nullptr) return *found;
  return make_error(ErrorCode::NotFound, "the cluster has no node \"" + name + "\"");
}

// The node is written last, so that a registered node can always join with its token.
Task<Result<void>> register_node(Clock& clock, meta::MetaService& meta, Registration registration) {
  const NodeId id = registration.node.node;
  if (registration.token) {
    const std::int64_t now_ms = clock.wall_now().time_since_epoch().count();
    PREDA_CO_TRY(const JoinRecord record,
                 issued_token(*registration.token, registration.token_expires_ms, now_ms));
    meta::SettingChange create{kJoinRecord.key(id_of(id)), std::nullopt, record.encode()};
    PREDA_CO_CHECK(co_await meta.change_setting(std::move(create), clock.now() + kStepTimeout));
  }
  if (registration.sealed_identity) {
    WaitingIdentities identities{meta};
    PREDA_CO_CHECK(co_await identities.put(
        id, registration.token_serial, *registration.sealed_identity, clock.now() + kStepTimeout));
  }
  if (registration.token) {
    PREDA_CO_CHECK(
        co_await retire_unused_token(meta, registration.node, clock.now() + kStepTimeout));
  }
  co_return co_await meta.put_node(registration.node, clock.now() + kStepTimeout);
}

Task<Result<std::string>> join_node(Clock& clock, meta::MetaService& meta, JoinRequest request) {
  const auto deadline = [&clock] { return clock.now() + kStepTimeout; };
  const std::string id = id_of(request.node);
  PREDA_CO_TRY(const auto stored, co_await kJoinRecord.get(meta, deadline(), id));
  const std::int64_t now_ms = clock.wall_now().time_since_epoch().count();
  PREDA_CO_TRY(const JoinRecord record, claim_join(stored, request.claim, now_ms));
  if (!request.drives_of.empty()) {
    PREDA_CO_CHECK(co_await take_drives(meta, request.node, request.drives_of, deadline()));
  }
  if (record != *stored) {
    // Compare and swap, so that only one of two concurrent machines joins.
    meta::SettingChange swap{kJoinRecord.key(id), stored->encode(), record.encode()};
    PREDA_CO_CHECK(co_await meta.change_setting(std::move(swap), deadline()));
  }
  WaitingIdentities identities{meta};
  if (!request.is_done) co_return co_await identities.find(request.node, deadline());
  PREDA_CO_CHECK(co_await identities.hand_over(request.node, deadline()));
  co_return std::string{};
}

}  // namespace predastore::cluster
