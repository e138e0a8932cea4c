// The object stores of a node: one on each loop that serves clients.
#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "env/call_on.h"
#include "node/node.h"
#include "node/node_parts.h"

namespace predastore::node {
namespace {

// With no more loops than this, the home loop has time to read the metadata for all of them. It
// takes less of the processor, as what that needs stays in the caches of one core.
constexpr std::uint32_t kLoopsReadAtHome = 4;

// Larger windows need less CPU time, but only a large machine has the memory for many of them.
// Large windows use the read-ahead budget, so only that part of the default grows with the machine.
void set_download_memory(object::ObjectOptions& options, std::uint64_t configured_bytes,
                         std::uint64_t memory_limit_bytes) {
  constexpr std::uint64_t kMinBytes = std::uint64_t{64} << 20U;
  const bool is_default = configured_bytes == 0;
  const std::uint64_t total_bytes =
      is_default ? std::clamp(memory_limit_bytes / 128, kMinBytes, 4 * kMinBytes)
                 : configured_bytes;
  options.get_reserve_bytes = (is_default ? kMinBytes : total_bytes) / 2;
  options.get_ahead_bytes = total_bytes - options.get_reserve_bytes;
}

}  // namespace

chunk::ChunkOptions Node::chunk_options() const {
  chunk::ChunkOptions options;
  options.self = config().node_id;
  options.write_window_stripes = config().tunables.stripes_in_flight;
  options.rebuild_window_stripes = 15;  // fits into a short fetch, which takes one seek
  return options;
}

object::ObjectOptions Node::object_options() const {
  object::ObjectOptions options;
  options.chunk_size_bytes = options_.chunk_size_bytes;
  options.put_budget_bytes = config().limits.put_memory_bytes;
  options.hash_batches_max = options_.hash_batches_max;
  options.hash_backlog_max = config().tunables.stripes_in_flight;
  set_download_memory(options, config().limits.get_memory_bytes, options_.memory_limit_bytes);
  options.read_watch_interval = options_.write_epoch_interval / 3;
  options.may_store_inline = [this] { return parts_->metadata_space.may_store_inline(); };
  return options;
}

Task<Result<LoopStore*>> Node::open_store(Environment env, Connect connect) {
  const auto may_call = [this] { return parts_->groups.is_undivided(); };
  LoopStore::Node node{
      *parts_->meta,
      *parts_->identities,
      config().threads > kLoopsReadAtHome ? parts_->state_machine.get() : nullptr,
      {config().node_id, env_.executor, *parts_->shards, *parts_->drives, may_call},
      chunk_options(),
      object_options(),
      *parts_->shared_objects,
      parts_->meter,
      options_.has_room,
      [this](const ShardKey& key) { note_damage(key); }};
  node.chunk_options.health = &parts_->chunks->pool_health();
  node.shards.health = node.chunk_options.health;
  node.shards.peer_streams_max = config().tunables.peer_streams_max;
  const auto make = [](Environment there, LoopStore::Node* parts, Connect* own,
                       rpc::Server* home) -> Task<Result<std::unique_ptr<LoopStore>>> {
    std::unique_ptr<net::Transport> transport;
    if (*own) {
      PREDA_CO_TRY(transport, co_await (*own)());
    }
    auto made = std::make_unique<LoopStore>(there, std::move(*parts), std::move(transport));
    made->shards().serve_peers(*home);
    co_return std::move(made);
  };
  auto call = [&] { return make(env, &node, &connect, &parts_->server); };
  PREDA_CO_TRY(auto store, co_await call_on(env.executor, std::move(call)));
  LoopStore* const opened = store.get();
  parts_->other_loops.push_back({env.executor, std::move(store)});
  const features::LoopParts loop{env, opened->unmetered_objects(), opened->metadata()};
  co_await parts_->attached->add_loop(loop);
  co_return opened;
}

// What another loop has to know of a node.
void Node::tell_loops(const NodeRecord& node) {
  for (const Parts::OtherLoop& loop : parts_->other_loops) {
    boost::asio::post(loop.executor,
                      [store = loop.store.get(), id = node.node, address = node.cluster_address] {
                        store->shards().set_address(id, address);
                      });
  }
}

// None goes before all have stopped, for they hash for each other.
Task<void> Node::stop_stores() {
  std::vector<Parts::OtherLoop> loops = std::move(parts_->other_loops);
  parts_->other_loops.clear();
  TaskGroup stopping{env_.executor, env_.clock};  // each transport may wait for a stalled peer
  for (Parts::OtherLoop& loop : loops) {
    auto call = [store = loop.store.get()] { return store->stop(); };
    stopping.spawn(call_on(loop.executor, call));
  }
  (void)co_await stopping.join();
  co_await parts_->objects->stop();
  co_await parts_->chunks->stop();
  const auto destroy = [](std::unique_ptr<LoopStore>* store) -> Task<void> {
    store->reset();
    co_return;
  };
  for (Parts::OtherLoop& loop : loops) {
    auto call = [&] { return destroy(&loop.store); };
    co_await call_on(loop.executor, std::move(call));
  }
}

}  // namespace predastore::node
