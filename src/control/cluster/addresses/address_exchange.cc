#include "cluster/addresses/address_exchange.h"

#include <utility>
#include <vector>

namespace predastore::cluster {
namespace {

constexpr Duration kAddressProbeTimeout = 4s;  // longer than a handshake
constexpr Duration kAnnounceTimeout = kAddressProbeTimeout + 1s;

}  // namespace

Task<Result<void>> AddressExchange::run_once() {
  std::erase_if(informed_, [this](NodeId peer) { return !book_.is_connected(peer); });
  std::vector<NodeId> informed;
  std::vector<NodeId> uninformed;
  for (const auto& [node, peer] : book_.peers())
    (informed_.contains(node) ? informed : uninformed).push_back(node);

  AddressRequest request{registry_.own().name, registry_.own().cluster_address};
  TaskGroup calls{env_.executor, env_.clock};
  for (const NodeId peer : uninformed) calls.spawn(announce(peer, request));
  // Only one peer in each round sends its list or probes, so the load is linear in the nodes.
  if (const auto outdated = registry_.outdated_record()) request.stored = outdated->cluster_address;
  request.wants_nodes = !uninformed.empty() || !registry_.was_read();
  if (!informed.empty()) calls.spawn(announce(informed[turn_++ % informed.size()], request));
  co_await book_.locate(env_.clock.now() + kAddressProbeTimeout);
  (void)co_await calls.join();
  co_return Result<void>{};
}

Task<void> AddressExchange::announce(NodeId peer, AddressRequest request) {
  const Instant deadline = env_.clock.now() + kAnnounceTimeout;
  const auto response = co_await exchange_addresses(&client_, &book_, peer, request, deadline);
  if (!response) co_return;
  informed_.insert(peer);
  if (response->is_confirmed) registry_.confirm_move_from(request.stored);
}

Task<void> AddressExchange::answer(rpc::Call call) {
  const auto request = decode_address_request(call.body());
  if (!request) {
    Error error = request.error();
    co_await call.answer(std::move(error));
    co_return;
  }
  book_.add(AddressSource::announced, {call.peer(), request->name, request->address});
  AddressResponse response;
  if (!request->stored.empty()) {
    const AddressBook::Move move{call.peer(), request->stored, request->address};
    response.is_confirmed = co_await book_.confirm(move, env_.clock.now() + kAddressProbeTimeout);
  }
  if (request->wants_nodes) {
    const NodeRecord& own = registry_.own();
    response.nodes = book_.report();
    response.nodes.push_back({own.node, own.name, own.cluster_address});
  }
  BufferChain body{Buffer::take(encode_address_response(response))};
  co_await call.answer(std::move(body));
}

}  // namespace predastore::cluster
