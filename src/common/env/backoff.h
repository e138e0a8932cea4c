#pragma once

#include <algorithm>

#include "env/clock.h"
#include "env/random.h"

namespace predastore {

// The delays between attempts. They double from `first` up to `max`.
struct Backoff {
  Duration first;
  Duration max;
  Duration current{};  // zero before the first failure

  Duration next() { return current = std::clamp(2 * current, first, max); }
  // Between half of next() and all of it, so that callers do not retry in step.
  Duration next(Random& random) {
    const auto half = static_cast<std::uint64_t>(next().count()) / 2;
    return Duration{static_cast<Duration::rep>(half + random.below(half + 1))};
  }
  void reset() { current = {}; }
};

}  // namespace predastore
