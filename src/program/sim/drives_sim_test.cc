// Clusters with fewer nodes than a chunk has shards, whose drives fail, hang and fill up.
// build/release/predasim with tests/sim/drives.toml runs any number of them.
#include <gtest/gtest.h>

#include "env/testing/seed_sample.h"
#include "sim/simulation.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

class DriveSimulation : public ::testing::Test {
 protected:
  DriveSimulation() { telemetry::set_log_level(telemetry::LogLevel::error); }

  static Scenario scenario_of(std::size_t node_count, std::uint32_t drive_count, RsConfig rs) {
    Scenario scenario;
    scenario.node_count = node_count;
    scenario.busy = 20s;
    scenario.faults = FaultMix{};
    scenario.tunables.emplace();
    scenario.tunables->rs = rs;
    scenario.tunables->drive_count = drive_count;
    scenario.tunables->write_epoch_interval = 2s;
    scenario.drive_faults = rs.parity_shards;
    return scenario;
  }
};

TEST_F(DriveSimulation, one_node_keeps_its_promises_while_a_drive_is_impaired) {
  std::uint64_t puts = 0;
  for (std::uint64_t seed = 1; seed <= last_seed(1, 4); ++seed) {
    const RunResult result = simulate(seed, scenario_of(1, 3 + seed % 2, {2, 1}));
    ASSERT_FALSE(result.failure.has_value()) << *result.failure;
    EXPECT_GT(result.fault_count, 0U);
    puts += result.counts.puts;
  }
  EXPECT_GT(puts, for_seeds_run(100U));
}

TEST_F(DriveSimulation, with_two_parity_shards_two_drives_may_be_impaired) {
  for (std::uint64_t seed = 11; seed <= last_seed(11, 12); ++seed) {
    const RunResult result = simulate(seed, scenario_of(1, 5, {3, 2}));
    ASSERT_FALSE(result.failure.has_value()) << *result.failure;
  }
}

TEST_F(DriveSimulation, without_faults_everything_succeeds_on_one_node) {
  Scenario scenario = scenario_of(1, 3, {2, 1});
  scenario.drive_faults = 0;
  scenario.busy = 5s;
  const RunResult result = simulate(21, scenario);
  ASSERT_FALSE(result.failure.has_value()) << *result.failure;
  EXPECT_EQ(result.counts.unknown, 0U);
  EXPECT_EQ(result.counts.failed_reads, 0U);
}

}  // namespace
}  // namespace predastore::sim
