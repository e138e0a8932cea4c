#include "cluster/upgrades/level_gate.h"

#include <utility>

#include "meta/service/upgrade.h"

namespace predastore::cluster {
namespace {

constexpr Duration kAskTimeout = 5s;
constexpr Duration kPauseWithoutLeader = 20ms;
constexpr Duration kPauseBelow = 400ms;

}  // namespace

Task<bool> LevelGate::open(StopSignal* stopping, std::function<void()> on_below) {
  while (!is_open()) {
    const Instant deadline = env_.clock.now() + kAskTimeout;
    const Result<bool> is_reached = co_await meta_.has_reached(lowest_, deadline);
    if (is_reached && *is_reached) break;
    if (is_reached && !std::exchange(is_below_, true)) on_below();
    if (!co_await stopping->sleep_for(is_reached ? kPauseBelow : kPauseWithoutLeader))
      co_return false;
  }
  is_open_ = true;
  co_return !stopping->is_stopping();
}

Result<void> LevelGate::admit(rpc::MessageType type) const {
  if (is_open()) return {};
  switch (type) {
    case rpc::MessageType::ping:
    case rpc::MessageType::presence:
    case rpc::MessageType::clock:
    case rpc::MessageType::raft:
    case rpc::MessageType::read_index:
    case rpc::MessageType::snapshot:
    case rpc::MessageType::members:
    case rpc::MessageType::fetch_keys:
    case rpc::MessageType::fetch_sealing_keys:
    case rpc::MessageType::query:
    case rpc::MessageType::propose:
    case rpc::MessageType::pass_proposal: return {};
    case rpc::MessageType::health_report:
      if (!is_probably_below()) return {};
      break;
    default: break;
  }
  if (is_probably_below()) return meta::upgrade_pending_error();
  return make_error(ErrorCode::Unavailable, "the node has not reached the metadata leader yet");
}

}  // namespace predastore::cluster
