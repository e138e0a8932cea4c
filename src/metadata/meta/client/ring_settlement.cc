#include "meta/ring_settlement.h"

#include <utility>

#include "meta/client/requests.h"

namespace predastore::meta {

Task<Result<RingSettlement>> fetch_ring_settlement(Client* client, Instant deadline) {
  pb::GetRingSettlement request;
  PREDA_CO_TRY(const auto found, co_await client->fetch(std::move(request), deadline));
  RingSettlement settlement;
  settlement.ring_epoch = RingEpoch{found.ring_epoch()};
  settlement.change_count = found.change_count();
  for (const std::uint64_t id : found.empty_nodes()) settlement.empty_nodes.insert(NodeId{id});
  co_return settlement;
}

Task<Result<void>> settle_ring(Client* client, RingSettlement settlement, Instant deadline) {
  pb::SettleRing request;
  pb::RingSettlement* message = request.mutable_settlement();
  message->set_ring_epoch(settlement.ring_epoch.value());
  message->set_change_count(settlement.change_count);
  for (const NodeId node : settlement.empty_nodes) message->add_empty_nodes(node.value());
  co_return co_await client->submit(std::move(request), deadline);
}

}  // namespace predastore::meta
