#include "cluster/health/heal_peers.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "cluster/health/report.h"
#include "rpc/respond.h"
#include "shard/drives/move_room.h"

namespace predastore::cluster {
namespace {

constexpr Duration kLookInterval = 1s;
constexpr Duration kLookTimeout = 1500ms;
constexpr Duration kBelievedFor = 3s;

repair::NodeCapacity capacity_of(const NodeStatus& status, Pool pool,
                                 const HealPeers::Access& access) {
  repair::NodeCapacity capacity;
  std::uint32_t working = 0;
  std::uint32_t open = 0;
  bool has_ample_space = false;
  bool serves = status.drives.empty();
  for (const shard::DriveInfo& drive : status.drives) {
    if (drive.pool == pool && is_offline(drive)) ++capacity.offline_drives;
    if (drive.pool != pool || drive.state == shard::DriveState::failed) continue;
    serves = true;
    if (drive.state == shard::DriveState::rebuilding) continue;
    ++working;
    std::uint64_t& room_bytes = capacity.rooms[shard::short_id(drive.id)];
    if (drive.is_leaving) continue;
    room_bytes += shard::room_for_moves(drive, access.near_full_share, access.full_share);
    if (drive.state != shard::DriveState::full) ++open;
    has_ample_space = has_ample_space || drive.state == shard::DriveState::ok;
  }
  if (!status.drives.empty()) {
    capacity.open_drives = open;
    capacity.is_near_full = !has_ample_space;
  }
  capacity.swept_bytes = status.upkeep.sweep.removed_bytes;
  capacity.drives = serves ? std::max(working, 1U) : 0;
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
  std::set<Pool> pools{Pool{}};
  for (const auto& [node, status] : statuses) {
    for (const shard::DriveInfo& drive : status.drives) pools.insert(drive.pool);
  }
  for (const auto& [node, status] : statuses) {
    load_.in_flight += status.heal.clients.in_flight;
    load_.late += status.heal.clients.late;
    if (has_only_failed_drives(status.drives)) continue;
    up_.insert(node);
    for (const Pool pool : pools) capacities_[pool][node] = capacity_of(status, pool, access_);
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
  PREDA_CO_TRY(const Buffer answer, co_await client_.call(worker, rpc::MessageType::repair_chunk,
                                                          std::move(body), deadline));
  co_return repair::decode_repair_answer(answer);
}

Task<Result<repair::BatchAnswers>> HealPeers::repair_batch(NodeId worker, repair::RepairBatch batch,
                                                           Instant deadline) {
  if (worker == access_.peers.self().id) co_return co_await access_.batch_here(std::move(batch));
  BufferChain body{Buffer::take(repair::encode_repair_batch(batch))};
  PREDA_CO_TRY(const Buffer response, co_await client_.call(worker, rpc::MessageType::repair_batch,
                                                            std::move(body), deadline));
  co_return repair::decode_batch_answers(response);
}

Task<Result<std::uint64_t>> HealPeers::move_chunk(NodeId worker, repair::MoveOrder order,
                                                  Instant deadline) {
  if (worker == access_.peers.self().id) co_return co_await access_.move_here(order);
  BufferChain body{Buffer::take(repair::encode_move_order(order))};
  PREDA_CO_TRY(const Buffer response, co_await client_.call(worker, rpc::MessageType::move_chunk,
                                                            std::move(body), deadline));
  Decoder in{response.bytes()};
  const auto bytes = in.le<std::uint64_t>();
  if (!in.ok()) co_return make_error(ErrorCode::Corruption, "malformed move response");
  co_return bytes;
}

Task<Result<repair::CopiedChunk>> HealPeers::copy_chunk(NodeId worker, repair::CopyOrder order,
                                                        Instant deadline) {
  if (worker == access_.peers.self().id) co_return co_await access_.copy_here(std::move(order));
  BufferChain body{Buffer::take(repair::encode_copy_order(order))};
  PREDA_CO_TRY(const Buffer response, co_await client_.call(worker, rpc::MessageType::copy_chunk,
                                                            std::move(body), deadline));
  co_return repair::decode_copied_chunk(response);
}

// Returns the body of the response.
Task<Result<std::string>> HealPeers::execute(rpc::MessageType type, Buffer request) {
  if (type == rpc::MessageType::repair_chunk) {
    PREDA_CO_TRY(const auto order, repair::decode_repair_order(request));
    PREDA_CO_TRY(const auto answer, co_await access_.repair_here(order));
    co_return encode(answer);
  }
  if (type == rpc::MessageType::repair_batch) {
    PREDA_CO_TRY(auto batch, repair::decode_repair_batch(request));
    PREDA_CO_TRY(const auto answers, co_await access_.batch_here(std::move(batch)));
    co_return repair::encode_batch_answers(answers);
  }
  if (type == rpc::MessageType::copy_chunk) {
    PREDA_CO_TRY(auto order, repair::decode_copy_order(request));
    PREDA_CO_TRY(const auto copied, co_await access_.copy_here(std::move(order)));
    co_return repair::encode_copied_chunk(copied);
  }
  PREDA_CO_TRY(const auto order, repair::decode_move_order(request));
  PREDA_CO_TRY(const std::uint64_t bytes, co_await access_.move_here(order));
  Encoder out;
  out.le(bytes);
  co_return std::move(out).take();
}

Task<void> HealPeers::answer(rpc::Call call) {
  auto response = co_await execute(call.type(), call.body());
  co_await rpc::respond(call, std::move(response));
}

}  // namespace predastore::cluster
