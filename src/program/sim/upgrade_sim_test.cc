// A cluster comes to the next feature level when all of its nodes know it, and refuses those that
// do not from then on.
#include <gtest/gtest.h>

#include "cluster/upgrades/upgrades.h"
#include "meta/service/upgrade.h"
#include "sim/cluster.h"
#include "sim/node_program.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

class UpgradeSim : public ::testing::Test {
 protected:
  UpgradeSim() {
    telemetry::set_log_level(telemetry::LogLevel::error);
    tunables_.write_epoch_interval = 1s;
    tunables_.first_level = kLowestServedLevel;
    tunables_.upgrade_wait = 20s;
    cluster_ =
        std::make_unique<Cluster>(scheduler_, 41, 3, NetworkOptions{}, DiskOptions{},
                                  [this](std::size_t machine, Life& life) {
                                    return std::make_unique<NodeProgram>(
                                        cluster_->disk(machine), life, machine, 3, tunables_);
                                  });
  }
  ~UpgradeSim() override {
    EXPECT_TRUE(cluster_->shut_down());
    EXPECT_FALSE(cluster_->problem().has_value()) << *cluster_->problem();
    scheduler_.settle();
    telemetry::set_log_level(telemetry::LogLevel::error);
  }
  void start_all() {
    for (std::size_t i = 0; i < 3; ++i) cluster_->start(i);
    pass(5s);
  }
  void restart(std::size_t machine, FeatureLevel known) {
    tunables_.known_levels[machine] = known;
    cluster_->kill(machine, Cluster::Death::process);
    cluster_->start(machine);
    pass(5s);
  }
  void pass(Duration time) {
    scheduler_.run([] { return false; }, scheduler_.now() + time);
  }
  node::Node& node(std::size_t machine) {
    return static_cast<NodeProgram*>(cluster_->life(machine)->program.get())->node();
  }
  FeatureLevel level(std::size_t machine) { return node(machine).state().feature_level(); }
  Instant soon() const { return scheduler_.now() + 30s; }
  template <class T>
  T run(Task<T> task, std::size_t machine = 0) {
    auto done =
        try_run(cluster_->life(machine)->host.process, std::move(task), scheduler_.now() + 300s);
    PREDA_ASSERT(done.has_value());
    return std::move(*done);
  }

  Scheduler scheduler_{41};
  Tunables tunables_;
  std::unique_ptr<Cluster> cluster_;
};

TEST_F(UpgradeSim, nodes_are_replaced_one_by_one_with_a_way_back_until_the_level_rises) {
  constexpr FeatureLevel kOld = kLowestServedLevel;
  constexpr FeatureLevel kNew = kBuildFeatureLevel;
  tunables_.known_levels = {kNew, kOld, kOld};
  start_all();
  restart(1, kNew);
  pass(40s);
  EXPECT_EQ(level(0), kOld);  // one node does not know it
  restart(2, kNew);
  pass(5s);
  restart(0, kOld);  // a way back; the wait begins anew after it
  pass(30s);
  EXPECT_EQ(level(0), kOld);
  restart(0, kNew);
  cluster_->kill(2, Cluster::Death::process);  // counts as it last reported
  pass(40s);
  EXPECT_EQ(level(0), kNew);
  cluster_->start(2);
  pass(5s);
  EXPECT_EQ(level(2), kNew);
  EXPECT_TRUE(node(0).upgrades().admit(NodeId{2}, rpc::MessageType::propose));
  restart(1, kOld);  // too late
  const auto refused = node(0).upgrades().admit(NodeId{2}, rpc::MessageType::propose);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::Unavailable);
  EXPECT_TRUE(node(0).upgrades().admit(NodeId{2}, rpc::MessageType::ping));
  restart(1, kNew);
  EXPECT_TRUE(node(0).upgrades().admit(NodeId{2}, rpc::MessageType::propose));
}

TEST_F(UpgradeSim, an_operator_holds_the_level_or_has_it_rise_at_once) {
  start_all();
  ASSERT_TRUE(run(meta::wish_upgrade(&node(0).meta(), meta::UpgradeWish::hold, soon())));
  pass(60s);
  EXPECT_EQ(level(0), kLowestServedLevel);
  ASSERT_TRUE(run(meta::wish_upgrade(&node(0).meta(), meta::UpgradeWish::now, soon())));
  pass(5s);
  for (std::size_t machine = 0; machine < 3; ++machine)
    EXPECT_EQ(level(machine), kBuildFeatureLevel);
}

}  // namespace
}  // namespace predastore::sim
