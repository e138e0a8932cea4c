// Whole clusters of five or more nodes: their default voters and scheme, and their search for a
// leader.
#include <gtest/gtest.h>

#include "cluster/members/membership.h"
#include "meta/settings.h"
#include "sim/door.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

class CountingTransport final : public net::Transport {
 public:
  CountingTransport(std::unique_ptr<net::Transport> inner, std::size_t& requests)
      : inner_(std::move(inner)), requests_(requests) {}
  void set_address(NodeId node, std::string address) override {
    inner_->set_address(node, std::move(address));
  }
  Task<Result<std::unique_ptr<net::Stream>>> open(NodeId peer, net::Lane lane,
                                                  Instant deadline) override {
    ++requests_;
    return inner_->open(peer, lane, deadline);
  }
  Task<Result<std::unique_ptr<net::Stream>>> accept() override { return inner_->accept(); }
  Task<void> stop() override { return inner_->stop(); }

 private:
  std::unique_ptr<net::Transport> inner_;
  std::size_t& requests_;
};

class LargeCluster : public ::testing::Test {
 protected:
  LargeCluster() {
    telemetry::set_log_level(telemetry::LogLevel::error);
    tunables_.run_repair = false;
    tunables_.is_rs_automatic = true;
    tunables_.heartbeat_interval = 100ms;
  }
  ~LargeCluster() override {
    EXPECT_TRUE(cluster_->shut_down());
    scheduler_.settle();
  }
  void start(std::size_t count, std::size_t founder_count) {
    const auto make = [this, count, founder_count](std::size_t machine, Life& life) {
      life.transport = std::make_unique<CountingTransport>(std::move(life.transport), requests_);
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, count, tunables_,
                                           founder_count);
    };
    cluster_ =
        std::make_unique<Cluster>(scheduler_, 6, count, NetworkOptions{}, DiskOptions{}, make);
    for (std::size_t i = 0; i < count; ++i) cluster_->start(i);
    pass(20s);
  }
  void pass(Duration time) {
    scheduler_.run([] { return false; }, scheduler_.now() + time);
  }
  node::Node& node(std::size_t machine) { return Door{cluster_->life(machine)}.node(); }
  template <class T>
  T run(Task<T> task) {
    return try_run(cluster_->life(0)->host.process, std::move(task), soon() + 60s).value();
  }
  Instant soon() const { return scheduler_.now() + 30s; }
  std::vector<NodeId> voters() {
    std::vector<NodeId> found;
    const cluster::GroupReport group = run(node(0).membership().group(soon())).value();
    for (const cluster::MemberReport& member : group.members) {
      if (member.is_voter) found.push_back(member.node);
    }
    return found;
  }
  bool can_read(std::size_t machine) {
    auto read = node(machine).meta().list_buckets(soon());
    return try_run(cluster_->life(machine)->host.process, std::move(read), soon() + 60s)
        .value()
        .has_value();
  }
  // Separates the three voters from each other. Shuts the cluster down afterwards.
  std::size_t count_requests_per_node_without_quorum(std::size_t node_count) {
    tunables_.is_rs_automatic = false;
    start(node_count, 3);
    const std::vector<NodeId> all = voters();
    for (std::size_t i = 0; i < all.size(); ++i)
      cluster_->network().block(all[i], all[(i + 1) % all.size()]);
    pass(10s);
    requests_ = 0;
    pass(5s);
    const std::size_t count = requests_ / node_count;
    EXPECT_FALSE(can_read(node_count - 1));
    EXPECT_TRUE(cluster_->shut_down());
    scheduler_.settle();
    return count;
  }

  std::size_t requests_ = 0;
  Scheduler scheduler_{6};
  Tunables tunables_;
  std::unique_ptr<Cluster> cluster_;
};

TEST_F(LargeCluster, five_nodes_keep_the_small_defaults) {
  start(5, 1);
  EXPECT_EQ(voters().size(), 3U);
  EXPECT_EQ(node(4).rs(), (RsConfig{2, 1}));
}

TEST_F(LargeCluster, six_nodes_get_five_voters_and_two_parity_shards_for_new_buckets) {
  start(6, 1);
  EXPECT_EQ(voters().size(), 5U);
  for (std::size_t i = 0; i < 6; ++i) EXPECT_EQ(node(i).rs(), (RsConfig{3, 2}));
}

TEST_F(LargeCluster, existing_buckets_keep_their_scheme) {
  start(6, 1);
  BucketRecord bucket;
  bucket.name = "older";
  bucket.rs = RsConfig{2, 1};
  ASSERT_TRUE(run(node(0).meta().create_bucket(bucket, soon())).has_value());
  // A new leader examines all buckets.
  ASSERT_TRUE(
      run(node(0).membership().change(cluster::MemberVerb::transfer, voters().back(), soon())));
  pass(8s);
  EXPECT_EQ(run(node(0).meta().list_buckets(soon())).value().at(0).rs, bucket.rs);
}

TEST_F(LargeCluster, configured_voters_and_a_configured_scheme_stay) {
  tunables_.is_rs_automatic = false;
  start(6, 3);
  EXPECT_EQ(voters().size(), 3U);
  EXPECT_EQ(node(0).rs(), (RsConfig{2, 1}));
}

TEST_F(LargeCluster, an_operator_can_return_to_three_voters) {
  start(6, 1);
  for (int i = 0; i < 2; ++i) {
    Clock& clock = cluster_->life(0)->host.clock;
    const auto demoted = run(node(0).membership().change_by_operator(
        clock, node(0).meta(), cluster::MemberVerb::demote, voters().back()));
    ASSERT_TRUE(demoted.has_value()) << demoted.error().to_string();
  }
  pass(8s);
  EXPECT_EQ(voters().size(), 3U);
}

// The leader also promotes a learner as soon as the higher number of voters is stored.
TEST_F(LargeCluster, a_promotion_succeeds_if_a_concurrent_one_is_faster) {
  start(4, 1);
  const NodeId learner = node(3).config().node_id;
  ASSERT_TRUE(run(node(0).membership().change(cluster::MemberVerb::add, learner, soon())));
  pass(5s);
  auto& host = cluster_->life(0)->host;
  TaskGroup promotions{host.process.executor(), host.clock};
  for (int i = 0; i < 2; ++i) {
    promotions.spawn(node(0).membership().change_by_operator(
        host.clock, node(0).meta(), cluster::MemberVerb::promote, learner));
  }
  const Result<void> promoted = run(promotions.join());
  EXPECT_TRUE(promoted.has_value()) << promoted.error().to_string();
  EXPECT_EQ(voters().size(), 4U);
  EXPECT_EQ(run(meta::settings::kVoterCount.get(node(0).meta(), soon())).value(), 4U);
}

// The average rises with the share of nodes without a replica, which search more than the voters.
TEST_F(LargeCluster, thrice_the_nodes_do_not_double_the_requests_of_each_without_a_leader) {
  const std::size_t small = count_requests_per_node_without_quorum(8);
  const std::size_t large = count_requests_per_node_without_quorum(24);
  EXPECT_LT(large, 2 * small) << small << " with 8 nodes";
}

TEST_F(LargeCluster, a_node_finds_a_new_voter_if_it_reaches_no_other_node) {
  constexpr std::size_t kCutOff = 3;
  constexpr std::size_t kPromoted = 11;
  tunables_.is_rs_automatic = false;
  start(12, 3);
  const NodeId cut_off = cluster_->node_of(kCutOff);
  const NodeId promoted = cluster_->node_of(kPromoted);
  cluster_->network().isolate(cut_off);
  ASSERT_TRUE(run(node(0).membership().change(cluster::MemberVerb::add, promoted, soon())));
  pass(5s);
  const Result<void> changed = run(node(0).membership().change_by_operator(
      cluster_->life(0)->host.clock, node(0).meta(), cluster::MemberVerb::promote, promoted));
  ASSERT_TRUE(changed.has_value()) << changed.error().to_string();
  ASSERT_FALSE(can_read(kCutOff));

  cluster_->network().unblock(cut_off, promoted);
  cluster_->network().unblock(promoted, cut_off);
  pass(30s);
  EXPECT_TRUE(can_read(kCutOff));
}

TEST_F(LargeCluster, wiped_founders_create_no_second_group_while_any_node_has_a_replica) {
  constexpr std::size_t kFounders = 3;
  constexpr std::size_t kLearner = 11;
  tunables_.is_rs_automatic = false;
  start(12, kFounders);
  ASSERT_TRUE(run(
      node(0).membership().change(cluster::MemberVerb::add, cluster_->node_of(kLearner), soon())));
  pass(5s);
  for (std::size_t i = 0; i < kFounders; ++i) {
    cluster_->kill(i, Cluster::Death::power);
    cluster_->disk(i).wipe();
  }
  for (std::size_t i = 0; i < kFounders; ++i) cluster_->start(i);
  pass(20s);
  for (std::size_t i = 0; i < kFounders; ++i) EXPECT_EQ(node(i).members().group_id(), 0U) << i;
}

}  // namespace
}  // namespace predastore::sim
