#pragma once

#include <cstdint>

#include "sim/simulation.h"

namespace predastore::sim {

// A scenario, completed by the choices of a seed.
struct RunPlan {
  Scenario scenario;
  std::size_t founder_count = 0;  // the first steps add the other nodes
  Tunables tunables;
  FaultMix faults;

  static RunPlan draw(std::uint64_t seed, const Scenario& scenario);
};

}  // namespace predastore::sim
