#include "sim/run_plan.h"

#include <utility>
#include <vector>

namespace predastore::sim {
namespace {

bool has_operator(const Scenario& scenario) {
  return !scenario.steps.empty() || scenario.spare_count > 0 || scenario.shape_commands > 0;
}

Step step_on(Step::Kind kind, std::vector<std::size_t> machines) {
  Step step;
  step.kind = kind;
  step.machines = std::move(machines);
  return step;
}

// Every fourth run adds a node, and meanwhile replaces the drives of an old node or of the new one.
void draw_renewal(std::uint64_t seed, Scenario& scenario) {
  SimRandom random{SimRandom::derive(seed, "operator")};
  if (random.below(4) != 0 || scenario.node_count < 3) return;
  scenario.spare_count = 1;
  scenario.steps = {
      step_on(Step::Kind::renew, {random.below(scenario.node_count + 1), scenario.node_count})};
}

// Only a cluster with fewer than three voters has metadata copies, so it starts with one node.
void draw_growth(SimRandom& random, RunPlan& plan) {
  Scenario& scenario = plan.scenario;
  std::vector<Step> steps;
  const auto wait = [&] {
    steps.push_back(step_on(Step::Kind::wait, {}));
    steps.back().duration = random.between(Duration{0}, scenario.busy / 4);
  };
  if (plan.faults.metadata_loss && scenario.drive_faults == 0 && random.chance(0.5)) {
    wait();
    steps.push_back(step_on(Step::Kind::lose_disk, {0}));
  }
  for (std::size_t machine = 1; machine < scenario.node_count; ++machine) {
    wait();
    steps.push_back(step_on(Step::Kind::add, {machine}));
  }
  scenario.steps.insert(scenario.steps.begin(), steps.begin(), steps.end());
  plan.founder_count = 1;
}

void draw_machines(SimRandom& random, bool may_draw_pools, RunPlan& plan) {
  const Layout& fixed = plan.scenario.layout;
  Tunables& tunables = plan.tunables;
  const bool starts_alone = plan.founder_count == 1;
  if (starts_alone || random.below(4) == 0)
    tunables.drive_count = static_cast<std::uint32_t>(random.between(3, 4));
  if (random.below(3) == 0) {
    tunables.loop_count = static_cast<std::uint32_t>(random.between(2, 4));
    tunables.loops_call_others = random.below(3) != 0;
  }
  tunables.has_presence = fixed.has_presence.value_or(random.chance(0.75));
  tunables.has_keyring = fixed.has_key_files.value_or(random.chance(0.5));
  plan.scenario.clients.encrypts = tunables.has_keyring;
  if (!fixed.has_pools.value_or(random.below(4) == 0 && may_draw_pools)) return;
  std::vector<Pool> pools(starts_alone ? 3 : 1);
  pools.resize(2 * pools.size(), hdd_pool());
  tunables.drive_count = static_cast<std::uint32_t>(pools.size());
  tunables.drive_pools = {std::move(pools)};
  if (may_draw_pools) plan.scenario.clients.pool = hdd_pool();  // no step would move the bucket
}

}  // namespace

RunPlan RunPlan::draw(std::uint64_t seed, const Scenario& scenario) {
  SimRandom random{SimRandom::derive(seed, "simulation")};
  RunPlan plan{scenario, scenario.node_count,
               scenario.tunables ? *scenario.tunables : Tunables::draw(random),
               scenario.faults ? *scenario.faults : FaultMix::draw_for_nodes(random)};
  const bool is_topology_open =
      !has_operator(scenario) && !scenario.tunables && scenario.node_count == 3;
  // Not random, so that every five consecutive seeds include two such runs.
  const bool has_copies =
      scenario.layout.has_copies.value_or(is_topology_open && (seed % 5 == 2 || seed % 5 == 4));
  if (!has_operator(scenario) && !scenario.faults) {
    if (!scenario.tunables && SimRandom{SimRandom::derive(seed, "versions")}.below(4) == 0)
      plan.scenario.has_versions = true;
    if (has_copies && is_topology_open && !plan.scenario.has_versions && random.chance(0.4))
      plan.scenario.node_count = random.between(1, 2);
    draw_renewal(seed, plan.scenario);
  }
  // Locks rely on a majority of correct clocks.
  if (plan.scenario.has_versions) plan.faults.wrong_clock = false;
  if (has_copies) draw_growth(random, plan);
  // An operator or a drive fault could stop the newest voter during the start.
  if (!scenario.faults && (has_operator(plan.scenario) || scenario.drive_faults > 0))
    plan.faults.voter_rollback = false;
  if (!scenario.tunables) draw_machines(random, !has_operator(scenario), plan);
  plan.tunables.is_installed = true;
  // Servers always run this check. Without it, the drive marks alone must find lost shards.
  if (!scenario.tunables) plan.tunables.checks_new_shards = seed % 3 != 0;
  return plan;
}

}  // namespace predastore::sim
