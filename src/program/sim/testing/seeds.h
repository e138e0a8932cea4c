#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>
#include <vector>

#include "env/testing/seed_sample.h"

namespace predastore::sim {

// The seeds of a random test: 1 to `sample`, unless PREDASTORE_SEEDS is LAST or FIRST..LAST.
inline std::vector<std::uint64_t> seeds_to_run(std::uint64_t sample) {
  const char* const setting = std::getenv("PREDASTORE_SEEDS");
  const std::string range = setting != nullptr ? setting : std::to_string(last_seed(1, sample));
  const std::size_t dots = range.find("..");
  const bool has_first = dots != std::string::npos;
  const std::uint64_t last = std::stoull(has_first ? range.substr(dots + 2) : range);
  std::vector<std::uint64_t> seeds;
  for (std::uint64_t seed = has_first ? std::stoull(range) : 1; seed <= last; ++seed)
    seeds.push_back(seed);
  return seeds;
}

}  // namespace predastore::sim
