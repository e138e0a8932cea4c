#include <gtest/gtest.h>

#include <set>

#include "net/testing/tcp_cluster.h"
#include "rpc/rpc.h"

namespace predastore::rpc {
namespace {

Task<void> record_type(Call call, std::set<MessageType>* handled) {
  handled->insert(call.type());
  BufferChain empty;
  co_await call.answer(std::move(empty));
}

TEST(ShardConnection, the_receiver_accepts_only_fetches_and_stores_without_encryption) {
  namespace nodes = net::testing;
  constexpr std::uint16_t kTypes = 100;
  nodes::ContractCase common{std::make_unique<nodes::TcpCluster>(nodes::kUnencryptedShards)};
  auto& cluster = static_cast<nodes::TcpCluster&>(*common.world);
  Server server{cluster.env(), common.bert()};
  std::set<MessageType> handled;
  for (std::uint16_t type = 0; type < kTypes; ++type)
    server.handle(MessageType{type},
                  [&handled](Call call) { return record_type(std::move(call), &handled); });
  common.tasks.spawn(server.run());
  Client client{cluster.env(), common.anna()};
  const auto send = [&](MessageType type, net::Lane lane) {
    return run_until_done(cluster.loop(), client.call(nodes::kBert, type, {}, common.soon(), lane));
  };
  for (std::uint16_t type = 0; type < kTypes; ++type) {
    const auto response = send(MessageType{type}, net::Lane::shard);
    EXPECT_TRUE(response || response.error().code == ErrorCode::Unauthorized) << type;
  }
  EXPECT_EQ(handled, (std::set{MessageType::fetch_shard, MessageType::store_shard,
                               MessageType::store_shard_apart}));
  EXPECT_TRUE(send(MessageType::delete_shards, net::Lane::bulk));
  cluster.run(nodes::ContractCase::stop_all(common));
}

}  // namespace
}  // namespace predastore::rpc
