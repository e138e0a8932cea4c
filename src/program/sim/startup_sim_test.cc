// Nodes that start as the server does, with faults of their metadata drives and mounts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "sim/run_plan.h"
#include "sim/scenario.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

class SimulatedStarts : public ::testing::Test {
 protected:
  SimulatedStarts() { telemetry::set_log_level(telemetry::LogLevel::error); }

  // The load is light, because these tests run many seeds.
  static Scenario light(const std::string& text) {
    Scenario scenario = parse_scenario(text, "test").value();
    scenario.clients.client_count = 1;
    scenario.clients.object_size_max_bytes = 50'000;
    scenario.heals_within = 40s;
    return scenario;
  }

  static RunResult first_failure(const Scenario& scenario, std::uint64_t seed_count) {
    RunResult result;
    for (std::uint64_t seed = 1; seed <= seed_count && !result.failure; ++seed)
      result = simulate(seed, scenario);
    return result;
  }
};

TEST_F(SimulatedStarts, seeds_draw_each_layout_and_only_the_faults_that_nodes_survive) {
  std::map<std::string, int> counts;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const RunPlan plan = RunPlan::draw(seed, Scenario{});
    counts["three drives"] += plan.tunables.drive_count >= 3 ? 1 : 0;
    counts["four loops"] += plan.tunables.loop_count == 4 ? 1 : 0;
    counts["pools"] += plan.tunables.drive_pools.empty() ? 0 : 1;
    counts["presence"] += plan.tunables.has_presence ? 1 : 0;
    counts["key files"] += plan.tunables.has_keyring ? 1 : 0;
    for (const FaultMix::Flag& flag : FaultMix::flags())
      counts[flag.name] += plan.faults.*flag.member ? 1 : 0;
  }
  EXPECT_EQ(counts.extract("lone_rollback").mapped(), 0);
  for (const auto& [name, count] : counts) EXPECT_GE(count, 15) << name;
}

TEST_F(SimulatedStarts, a_third_of_the_seeds_have_metadata_copies_in_sync) {
  constexpr std::uint64_t kSeeds = 5;
  std::uint64_t with_copies = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const RunResult result = simulate(seed, light("busy_s = 2"));
    ASSERT_EQ(result.failure.value_or(""), "");
    if (result.copies_max > 1) ++with_copies;
  }
  EXPECT_GE(3 * with_copies, kSeeds);
}

TEST_F(SimulatedStarts, a_single_node_fails_over_and_decrypts_its_objects) {
  for (const std::string fault : {"metadata_loss", "metadata_errors"}) {
    const Scenario scenario = light(
        "nodes = 1\ncopies = true\npools = true\nkey_files = true\nbusy_s = 20\n"
        "[faults]\ninterval_s = 2\nlongest_s = 2\n" +
        fault + " = true");
    const RunResult result = simulate(1, scenario);
    ASSERT_EQ(result.failure.value_or(""), "");
    EXPECT_GT(result.failovers, 0U) << fault;
    EXPECT_GT(result.counts.decrypted, 0U) << fault;
    EXPECT_EQ(result.history_hash, simulate(1, scenario).history_hash) << fault;
  }
}

TEST_F(SimulatedStarts, a_voter_returns_after_io_errors_without_a_restart) {
  const RunResult result =
      first_failure(light("copies = false\nbusy_s = 5\nfaults.bad_sector = true"), 3);
  EXPECT_EQ(result.failure.value_or(""), "");
}

TEST_F(SimulatedStarts, one_of_three_voters_returns_after_a_rollback) {
  const RunResult result =
      simulate(1, light("copies = false\nbusy_s = 10\nfaults.lone_rollback = true"));
  ASSERT_EQ(result.failure.value_or(""), "");
  EXPECT_GT(result.fault_count, 0U);
}

TEST_F(SimulatedStarts, the_newest_log_wins_a_start_with_two_outdated_voters) {
  const Scenario scenario = light(R"(
      copies = false
      busy_s = 15
      faults = { voter_rollback = true, partition = true, interval_s = 0.5, longest_s = 3 })");
  EXPECT_EQ(first_failure(scenario, 4).failure.value_or(""), "");
}

TEST_F(SimulatedStarts, a_node_rejoins_after_a_loss_just_after_the_third_promotion) {
  // Most seeds hit that moment: the replacement of each lost replica promotes a third voter again.
  const Scenario scenario = light(R"(
      copies = true
      pools = false
      presence = false
      key_files = false
      busy_s = 4
      steps = ["wait 30"]
      clients.pause_max_s = 5
      faults = { metadata_loss = true, late_records = true, interval_s = 0.5, longest_s = 1 })");
  EXPECT_EQ(first_failure(scenario, 3).failure.value_or(""), "");
}

TEST_F(SimulatedStarts, a_drive_that_is_mounted_late_is_used_without_a_restart) {
  const Scenario scenario =
      light("nodes = 1\ncopies = true\nbusy_s = 10\nfaults.late_mount = true");
  std::uint64_t late_mounts = 0;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    const RunResult result = simulate(seed, scenario);
    ASSERT_EQ(result.failure.value_or(""), "") << seed;
    late_mounts += result.fault_count;
  }
  EXPECT_GT(late_mounts, 0U);
}

}  // namespace
}  // namespace predastore::sim
