#include <benchmark/benchmark.h>

#include "ring/ring.h"
#include "ring/testing/sized_ring.h"

namespace predastore::ring {
namespace {

// Where the chunks of an object go, hash and look-up, in rings of so many nodes with 256 vnodes.
void place(benchmark::State& state) {
  RingRecord record{.epoch = RingEpoch{1}, .vnodes_per_slot = 256, .slots = {}};
  for (std::uint32_t i = 0; i < static_cast<std::uint32_t>(state.range(0)); ++i)
    record.slots.push_back({.slot = SlotId{i}, .node = NodeId{101 + i}, .zone = {}});
  const Ring ring = Ring::make(record).value();
  std::uint32_t index = 0;
  for (auto _ : state) {
    const std::uint64_t hash = placement_hash("photos", "2026/cat.jpg", ChunkIndex{index++});
    benchmark::DoNotOptimize(ring.candidates(hash, 5));
  }
  state.SetItemsProcessed(state.iterations());
}
BENCHMARK(place)->Arg(3)->Arg(6)->Arg(32)->Arg(256);

using testing::repeated;
using testing::SizedRing;

// The first fit of `ring`, or the fit after nodes are added to the fitted ring. Reports the
// writable share of the possible bytes, and the moved bytes per necessary byte.
void fit(benchmark::State& state, const SizedRing& ring, const std::vector<double>& added = {}) {
  const SizedRing before = added.empty() ? ring : ring.fitted();
  const SizedRing changed = before.with(added);
  SizedRing fitted;
  for (auto _ : state) fitted = changed.fitted_after(before);
  state.counters["fill_unfitted"] = changed.fill();
  state.counters["fill"] = fitted.fill();
  state.counters["moved"] = fitted.moves_since(before);
}
const SizedRing kHundred = SizedRing{{3, 2}}.with(repeated({4, 8, 12, 16, 20}, 100));
BENCHMARK_CAPTURE(fit, 111_plus_44, SizedRing{}.with({1, 1, 1}), {4, 4});
BENCHMARK_CAPTURE(fit, 11144, SizedRing{}.with({1, 1, 1, 4, 4}));
BENCHMARK_CAPTURE(fit, 2211, SizedRing{}.with({2, 2, 1, 1}));
BENCHMARK_CAPTURE(fit, three_zones,
                  SizedRing{{4, 2}}.with({1, 1, 4, 2, 2, 2, 1, 2, 3}, "aaabbbccc"));
BENCHMARK_CAPTURE(fit, four_zones, SizedRing{}.with({4, 4, 2, 2, 1, 1, 1, 1}, "aabbccdd"));
BENCHMARK_CAPTURE(fit, hundred, kHundred);
BENCHMARK_CAPTURE(fit, hundred_plus_one, kHundred, {24});

}  // namespace
}  // namespace predastore::ring

BENCHMARK_MAIN();
