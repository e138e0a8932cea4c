#include "cluster/health/heal_peers.h"

#include <algorithm>
#include <utility>

#include "shard/drives/move_room.h"

namespace predastore::cluster {
namespace {

constexpr Duration kLookInterval = 1s;
constexpr Duration kLookTimeout = 1500ms;
constexpr Duration kBelievedFor = 3s;

repair::NodeCapacity capacity_of(const NodeStatus& status, const HealPeers::Access& access) {
  repair::NodeCapacity capacity;
  std::uint32_t working = 0;
  for (const shard::DriveInfo& drive : status.drives) {
    if (drive.state == shard::DriveState::failed || drive.state == shard::DriveState::rebuilding)
      continue;
    ++working;
    capacity.live_bytes += drive.status.live_bytes;
    if (!drive.is_leaving)
      capacity.room_bytes +=
          shard::room_for_moves(drive, access.near_full_share, access.full_share);
  }
  capacity.drives = std::max(working, 1U);
  return capacity;
}

}  // namespace

HealPeers::HealPeers(Environment env, rpc::Client& client, Access access)
    : PeriodicTask(env.clock,
                   {.name = "peer-load", .interval = kLookInterval, .runs_at_start = true}),
      env_(env),
      client_(client),
      access_(std::move(access)) {}

Task<Result<void>> HealPeers::run_once() {
  co_await look(env_.clock.now() + kLookTimeout);
  co_return Result<void>{};
}

Task<void> HealPeers::look(Instant deadline) {
  const NodeStatuses statuses =
      co_await access_.peers.ping_all(member_ids(access_.registry.nodes()), deadline);
  up_.clear();
  capacities_.clear();
  load_ = {};
  for (const auto& [node, status] : statuses) {
    up_.insert(node);
    capacities_[node] = capacity_of(status, access_);
    load_.in_flight += status.heal.clients.in_flight;
    load_.late += status.heal.clients.late;
  }
  looked_ = env_.clock.now();
}

Task<std::set<NodeId>> HealPeers::up(Instant deadline) {
  if (looked_ == Instant{} || env_.clock.now() - looked_ > kBelievedFor)
    co_await look(std::min(deadline, env_.clock.now() + kLookTimeout));
  co_return up_;
}

Task<Result<repair::RepairAnswer>> HealPeers::repair(NodeId worker, repair::RepairOrder order,
                                                     Instant deadline) {
  if (worker == access_.peers.self().id) co_return co_await access_.repair_here(order);
  BufferChain body{Buffer::take(encode(order))};
  PREDA_CO_TRY(const Buffer answer,
               co_await client_.call(worker, kRepairChunk, std::move(body), deadline));
  co_return repair::decode_repair_answer(answer);
}

Task<void> HealPeers::answer(rpc::Call call) {
  const auto order = repair::decode_repair_order(call.body());
  if (!order) {
    co_await call.answer(order.error());
    co_return;
  }
  const auto answer = co_await access_.repair_here(*order);
  if (!answer) {
    co_await call.answer(answer.error());
    co_return;
  }
  BufferChain body{Buffer::take(encode(*answer))};
  co_await call.answer(std::move(body));
}

}  // namespace predastore::cluster
