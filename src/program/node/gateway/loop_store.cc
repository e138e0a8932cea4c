#include "node/gateway/loop_store.h"

#include <boost/asio/post.hpp>
#include <utility>

namespace predastore::node {
namespace {

chunk::ChunkService::OnDamage at_home(const LoopStore::Node& node) {
  return [home = node.shards.home, note = node.note_damage](const ShardKey& key) {
    boost::asio::post(home, [note, key] { note(key); });
  };
}

}  // namespace

LoopStore::LoopStore(Environment env, Node node, std::unique_ptr<net::Transport> transport)
    : meta_(env, node.shards.home, node.meta, node.state),
      shards_(env, node.shards, std::move(transport)),
      chunks_(env, shards_, node.chunk_options, at_home(node)),
      objects_(env, meta_, chunks_, node.object_options, node.shared),
      metered_(node.meter, objects_, node.has_room),
      access_(env, node.identities) {}

Task<void> LoopStore::stop() {
  co_await shards_.stop();
  co_await objects_.stop();
  co_await chunks_.stop();
  co_await shards_.join_writes();
}

}  // namespace predastore::node
