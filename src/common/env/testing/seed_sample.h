#pragma once

#include <cstdint>
#include <cstdlib>

// With PREDASTORE_FEW_SEEDS, long random tests run only the first third of their seeds. The
// required jobs set it, and extended jobs run all seeds.
namespace predastore {

inline bool runs_few_seeds() { return std::getenv("PREDASTORE_FEW_SEEDS") != nullptr; }

inline std::uint64_t last_seed(std::uint64_t first, std::uint64_t last) {
  return runs_few_seeds() ? first + (last - first) / 3 : last;
}

// Scales the number of events that all seeds together must exceed. A sample varies more.
template <class Count>
Count for_seeds_run(Count minimum) {
  return runs_few_seeds() ? minimum / 6 : minimum;
}

}  // namespace predastore
