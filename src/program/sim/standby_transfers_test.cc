// The transfers of a standby under overwrites, backlogs and network faults.
#include "sim/testing/standby_pair.h"

namespace predastore::sim {
namespace {

// One of them leads. The last round needs an earlier node to be used again.
TEST_F(ThreeNodeStandby, no_node_without_a_route_stops_the_copy) {
  start();
  catch_up();
  for (std::size_t node = 0; node < 3; ++node) {
    network_.cut_off(&standby_.machines().life(node)->host.clock);
    const std::string bucket = "/new" + std::to_string(node);
    ASSERT_EQ(source_.request("PUT", bucket).status, 200U);
    put(bucket + "/key");
    for (int i = 0; i < 50; ++i) {
      put("/flat/k" + std::to_string(i));
      standby_.pass(1s);
    }
    EXPECT_GT(status().complete_until_ms, now_ms() - 4000) << node;
    EXPECT_TRUE(has_arrived(bucket + "/key")) << node;
  }
  expect_equal();
}

TEST_F(StandbyPair, an_overwritten_object_never_has_the_tags_of_another_write) {
  start();
  catch_up();
  for (int i = 0; i < 200; ++i) {
    const std::string step = std::to_string(i);
    const http::Headers headers{{"x-amz-tagging", "step=" + step}, {"x-amz-meta-step", step}};
    ASSERT_EQ(source_.request("PUT", "/flat/hot", "same", headers).status, 200U);
    standby_.pass(10ms);
  }
  source_.set_reachable(false);
  standby_.pass(2s);
  const std::string step{standby_.request("HEAD", "/flat/hot").headers.get("x-amz-meta-step")};
  const std::string tags = standby_.request("GET", "/flat/hot?tagging").body;
  EXPECT_NE(tags.find("<Value>" + step + "</Value>"), std::string::npos) << step << tags;
}

TEST_F(StandbyPair, an_outage_holds_new_changes_and_does_not_restart_a_transfer) {
  put("/flat/deleted");
  start(20'000);
  catch_up();
  const std::uint64_t before = status().buckets.at(0).bytes_copied;
  source_.admits = [](const std::string& target) { return !target.starts_with("/flat/deleted"); };
  put("/flat/large", std::string(600'000, 'l'));
  erase("/flat/deleted");
  standby_.pass(3s);
  source_.set_reachable(false);
  standby_.pass(8s);
  source_.admits = [](const std::string& target) { return target.starts_with("/flat/"); };
  source_.set_reachable(true);
  standby_.pass(5s);
  EXPECT_NE(status().error, "");
  EXPECT_TRUE(has_arrived("/flat/deleted"));  // no overview has ruled out a restore
  source_.admits = nullptr;
  expect_equal();
  EXPECT_EQ(status().buckets.at(0).bytes_copied - before, 600'000U);
}

TEST_F(StandbyPair, a_feed_request_that_fails_in_an_outage_does_not_restart_a_transfer) {
  start(20'000);
  catch_up();
  put("/flat/large", std::string(600'000, 'l'));
  standby_.pass(3s);
  bool is_down = false;
  source_.admits = [&is_down](const std::string& target) {
    if (target.find("=changes") != std::string::npos) is_down = true;
    return !is_down;
  };
  put("/flat/small", "s");
  standby_.pass(15s);
  source_.admits = nullptr;
  EXPECT_TRUE(is_down);
  expect_equal();
  EXPECT_EQ(status().buckets.at(0).bytes_copied, 600'001U);
}

TEST_F(StandbyPair, a_backlog_of_larger_objects_does_not_delay_a_small_one) {
  start(50'000);
  catch_up();
  for (int i = 0; i < 12; ++i) {
    put("/flat/k" + std::to_string(i), std::string(300'000, 'k'));
    standby_.pass(500ms);
  }
  put("/old/small");
  EXPECT_TRUE(standby_.holds_within(3s, [this] { return has_arrived("/old/small"); }));
}

TEST_F(StandbyPair, a_rename_transfers_the_data_only_if_the_old_name_is_damaged) {
  const std::string bytes(200'000, 'r');
  put("/flat/a", bytes);
  start();
  catch_up();
  rename("/flat/a", "/flat/b");
  rename("/flat/b", "/flat/c");
  expect_equal();
  EXPECT_EQ(status().buckets.at(0).bytes_copied, bytes.size());
  standby_.machines().kill(0, Cluster::Death::process);
  damage_shards();
  standby_.recover();
  rename("/flat/c", "/flat/d");
  expect_equal();
  EXPECT_TRUE(standby_.request("GET", "/flat/d").body == bytes);
}

}  // namespace
}  // namespace predastore::sim
