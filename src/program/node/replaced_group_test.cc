// A group of replicas that an operator's recovery has replaced comes back (docs/internals/raft.md).
#include <map>

#include "cluster/members/member_replica.h"
#include "cluster/members/recovery.h"
#include "node/local_node.h"
#include "node/testing/test_cluster.h"

namespace predastore::node {
namespace {

namespace fs = std::filesystem;

class ReplacedGroup : public testing::TestCluster {
 public:
  void SetUp() override {
    TestCluster::SetUp();
    adjust_ = [this](NodeOptions& options) {
      const NodeId self = options.config.node_id;
      options.presence = cluster::Presence{++incarnation_, self.value(), "here"};
      options.refuse = [this, self](const std::string& why) { refused_[self] = why; };
    };
  }
  // On a slow machine a proposal may come too late, and is sent again.
  Task<Result<void>> set(std::size_t index, std::string name) {
    const Instant until = now() + 60s;
    for (;;) {
      const auto done = co_await nodes_[index]->meta().put_setting(name, "1", until);
      if (done || now() >= until) co_return done;
    }
  }
  Task<bool> has(std::size_t index, std::string name) {
    const auto value = co_await nodes_[index]->meta().get_setting(std::move(name), now() + 60s);
    co_return value.has_value() && value->has_value();
  }
  // Node 1 alone goes on with what it has.
  Task<void> recover() {
    const auto wall = host_.environment().clock.wall_now().time_since_epoch();
    const meta::JournalCutoff cutoff{.history = static_cast<std::uint64_t>(wall.count()),
                                     .is_loss_accepted = true};
    const auto recovered = co_await cluster::recover_metadata(
        host_.environment(), local_node(config_of(0)), kv::open_rocks, cutoff);
    EXPECT_TRUE(recovered.has_value()) << recovered.error().to_string();
    co_await start(0);
    const auto ready = co_await nodes_[0]->wait_until_ready(now() + 60s);
    EXPECT_TRUE(ready.has_value()) << ready.error().to_string();
  }
  Task<Result<void>> open_only(std::size_t index) {
    NodeOptions options;
    options.config = config_of(index);
    options.direct_io = false;
    const auto transport = network_->endpoint(NodeId{index + 1});
    const auto node = co_await Node::open(host_.environment(), *transport, std::move(options));
    if (!node) co_return node.error();
    co_return Result<void>{};
  }

  std::uint64_t incarnation_ = 0;
  std::map<NodeId, std::string> refused_;
};

TEST_F(ReplacedGroup, hosts_that_come_back_are_refused_and_are_taken_in_without_their_metadata) {
  const auto scenario = [](ReplacedGroup* test) -> Task<void> {
    co_await test->start_all();
    const auto before = co_await test->set(0, "before");
    EXPECT_TRUE(before.has_value());
    const auto has_all = [test] {
      const auto at = test->leader();
      return at && test->nodes_[0]->replica().status().applied_index >=
                       test->nodes_[*at]->replica().status().commit_index;
    };
    const bool is_level = co_await test->await(has_all);
    EXPECT_TRUE(is_level);
    co_await test->stop_all();

    co_await test->recover();
    bool is_there = co_await test->has(0, "before");
    EXPECT_TRUE(is_there);
    const auto after = co_await test->set(0, "after");
    EXPECT_TRUE(after.has_value()) << after.error().to_string();
    // Two of three: a majority of the old group.
    co_await test->start(1);
    co_await test->start(2);
    const auto are_refused = [test] { return test->refused_.size() == 2; };
    const bool refused = co_await test->await(are_refused);
    EXPECT_TRUE(refused);
    EXPECT_NE(test->refused_[NodeId{2}].find("a metadata recovery has replaced"), std::string::npos)
        << test->refused_[NodeId{2}];
    EXPECT_FALSE(test->refused_.contains(NodeId{1}));
    const auto asked = co_await test->nodes_[0]->ping(NodeId{3}, test->now() + 10s);
    EXPECT_FALSE(asked.has_value());
    EXPECT_NE(asked.error().detail.find("predastore recover --yes"), std::string::npos)
        << asked.error().detail;
    co_await test->stop(1);
    co_await test->stop(2);
    is_there = co_await test->has(0, "after");
    EXPECT_TRUE(is_there);

    // It knows that now without asking other nodes.
    const auto opened = co_await test->open_only(1);
    EXPECT_FALSE(opened.has_value());
    EXPECT_EQ(opened.error().code, ErrorCode::InvalidArgument);

    fs::remove_all(test->base_ + "/n2/meta");
    co_await test->start(1);
    is_there = co_await test->has(1, "after");
    EXPECT_TRUE(is_there);
    const auto has_replica = [test] {
      return test->nodes_[1]->members().group_id() == test->nodes_[0]->members().group_id();
    };
    const bool follows = co_await test->await(has_replica);
    EXPECT_TRUE(follows);
    co_await test->stop_all();
  };
  run(scenario(this));
}

}  // namespace
}  // namespace predastore::node
