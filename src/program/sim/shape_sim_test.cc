// Changes of a cluster's shape in any order, by operators in a hurry, while machines fail.
#include <gtest/gtest.h>

#include "sim/shape_model.h"
#include "sim/simulation.h"
#include "sim/testing/seeds.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

TEST(ShapeModel, one_failure_is_survived_and_after_two_all_is_back_with_the_machines) {
  const Instant begin{};
  ShapeModel model{1, begin};
  model.fail(0, true, begin + 1s);
  EXPECT_EQ(model.serves_since(), begin);
  model.fail(1, false, begin + 2s);
  EXPECT_FALSE(model.serves_since());
  model.end_failure(0, begin + 3s);
  EXPECT_FALSE(model.serves_since());  // what was written meanwhile may lack a shard there
  model.end_failure(1, begin + 4s);
  EXPECT_EQ(model.serves_since(), begin + 4s);
  model.fail(2, false, begin + 5s);  // before all was whole again
  EXPECT_FALSE(model.serves_since());
}

TEST(ShapeSimulation, operators_in_a_hurry_lose_nothing) {
  telemetry::set_log_level(telemetry::LogLevel::error);
  Scenario scenario;
  scenario.spare_count = 6;
  scenario.shape_commands = 8;
  scenario.busy = 5s;
  scenario.heals_within = 300s;
  scenario.steps_within = 1800s;
  scenario.faults = FaultMix{};
  for (const std::uint64_t seed : seeds_to_run(4)) {
    const RunResult result = simulate(seed, scenario);
    ASSERT_FALSE(result.failure.has_value()) << *result.failure;
  }
}

}  // namespace
}  // namespace predastore::sim
