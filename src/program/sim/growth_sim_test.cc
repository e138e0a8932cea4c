// Clusters that grow, shrink, lose machines for good and change their scheme, under load and
// faults.
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "env/testing/seed_sample.h"
#include "sim/scenario.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

class GrowthSimulation : public ::testing::Test {
 protected:
  GrowthSimulation() { telemetry::set_log_level(telemetry::LogLevel::error); }
  static Scenario scenario(std::initializer_list<const char*> steps) {
    Scenario scenario;
    scenario.spare_count = 3;
    scenario.busy = 5s;
    scenario.heals_within = 240s;
    for (const char* step : steps) scenario.steps.push_back(parse_step(step).value());
    scenario.faults = FaultMix{};
    scenario.faults->kill = scenario.faults->power = true;
    scenario.faults->interval = 1500ms;
    scenario.faults->longest = 4s;
    return scenario;
  }
  // Three nodes at least stay, as many as the chunks have shards.
  static std::vector<std::string> random_steps(std::uint64_t seed) {
    std::mt19937_64 random{seed};
    std::vector<std::string> steps;
    std::vector<int> in{1, 2, 3};
    std::vector<int> spare{6, 5, 4};
    const auto take = [](std::vector<int>& from, std::size_t at) {
      const int machine = from[at];
      from.erase(from.begin() + static_cast<std::ptrdiff_t>(at));
      return std::to_string(machine);
    };
    while (steps.size() < 5) {
      const std::size_t at = random() % in.size();
      const std::uint64_t kind = random() % 4;
      if (kind <= 1 && !spare.empty()) {
        const std::string before = kind == 0 ? " " + take(in, at) : "";
        in.push_back(spare.back());
        steps.push_back((kind == 0 ? "replace" : "add") + before + " " +
                        take(spare, spare.size() - 1));
      } else if (in.size() > 3) {
        const std::string machine = take(in, at);
        if (kind == 2) steps.push_back("lose " + machine);
        if (kind != 2) steps.insert(steps.end(), {"drain " + machine, "remove " + machine});
      } else if (spare.empty()) {
        break;
      }
    }
    return steps;
  }
  static void expect_good(const Scenario& scenario, std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t seed = first; seed <= last_seed(first, last); ++seed) {
      const RunResult result = simulate(seed, scenario);
      ASSERT_FALSE(result.failure.has_value()) << *result.failure;
      EXPECT_GT(result.counts.reads, 0U);
    }
  }
};

TEST_F(GrowthSimulation, nodes_are_added_and_drained_while_others_crash) {
  expect_good(scenario({"add 4", "add 5", "drain 4", "remove 4"}), 1, 3);
}

TEST_F(GrowthSimulation, a_node_that_is_lost_is_removed_and_its_shards_are_rebuilt) {
  expect_good(scenario({"add 4", "add 5", "lose 5"}), 11, 13);
}

// Later crashes last long enough to start rebuilds, which the return of their nodes interrupts.
TEST_F(GrowthSimulation, nodes_that_stay_down_are_rebuilt_elsewhere_and_return) {
  Scenario outages = scenario({"add 4", "outage 2", "add 5", "drain 4"});
  outages.faults->longest = 10s;
  expect_good(outages, 91, 92);
}

TEST_F(GrowthSimulation, one_of_three_nodes_is_replaced_by_a_new_machine) {
  expect_good(scenario({"replace 3 4"}), 21, 23);
}

// Nobody who began the cluster is left, and the metadata has lost none of its majority on the way.
TEST_F(GrowthSimulation, all_machines_are_exchanged) {
  expect_good(scenario({"add 4", "add 5", "drain 1", "remove 1", "drain 2", "remove 2", "add 6",
                        "drain 3", "remove 3"}),
              71, 72);
}

// The clients know what was acknowledged, and read it all the time.
TEST_F(GrowthSimulation, changes_in_any_order_lose_nothing) {
  for (std::uint64_t seed = 81; seed <= last_seed(81, 84); ++seed) {
    const std::vector<std::string> steps = random_steps(seed);
    Scenario drawn = scenario({});
    for (const std::string& step : steps) drawn.steps.push_back(parse_step(step).value());
    SCOPED_TRACE(::testing::PrintToString(steps));
    expect_good(drawn, seed, seed);
  }
}

// What was lost is moved, healed and looked for at the same time.
TEST_F(GrowthSimulation, drives_are_replaced_during_a_rebalance) {
  expect_good(scenario({"renew 2 4"}), 51, 54);
  expect_good(scenario({"renew 4 4"}), 61, 62);
}

TEST_F(GrowthSimulation, the_scheme_changes_there_and_back) {
  expect_good(scenario({"add 4", "add 5", "migrate 3+2", "migrate 2+1"}), 31, 32);
}

TEST_F(GrowthSimulation, links_that_fail_do_no_more_harm_than_crashes) {
  Scenario cut = scenario({"add 4", "drain 4"});
  cut.faults = FaultMix{};
  cut.faults->partition = cut.faults->one_way = cut.faults->losses = cut.faults->pause = true;
  cut.faults->interval = 1500ms;
  cut.faults->longest = 4s;
  expect_good(cut, 41, 42);
}

TEST(Steps, are_read_from_words) {
  EXPECT_EQ(parse_step("replace 3 6").value().machines, (std::vector<std::size_t>{2, 5}));
  EXPECT_EQ(parse_step("lose 3 5").value().machines, (std::vector<std::size_t>{2, 4}));
  EXPECT_EQ(parse_step("migrate 3+2").value().rs, (RsConfig{3, 2}));
  EXPECT_EQ(parse_step("renew 2 4").value().machines, (std::vector<std::size_t>{1, 3}));
  for (const char* bad :
       {"", "add", "add x", "add 0", "replace 3", "migrate", "migrate 3", "grow 1"})
    EXPECT_FALSE(parse_step(bad)) << bad;
  EXPECT_TRUE(parse_scenario("spares = 1\nsteps = [\"add 4\"]\n", "x"));
  EXPECT_FALSE(parse_scenario("spares = 1\nsteps = [\"add 5\"]\n", "x"));
  EXPECT_FALSE(parse_scenario("steps = \"add 4\"\n", "x"));
}

}  // namespace
}  // namespace predastore::sim
