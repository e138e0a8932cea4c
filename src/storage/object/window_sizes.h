#pragma once

#include <algorithm>
#include <cstdint>

#include "model/limits.h"

namespace predastore::object {

// The three sizes of a download's windows, in stripes.
struct WindowSizes {
  // The segments that fit into one fetch response with their headers. More take a second request.
  static constexpr std::uint64_t kFetchStripesMax = kFetchBodyMaxBytes / kSegmentSizeBytes - 1;

  explicit WindowSizes(std::uint64_t normal_stripes)
      : normal(std::max<std::uint64_t>(normal_stripes, 1)),
        small((normal + 1) / 2),
        large(std::max(normal, std::min(2 * normal - 1, kFetchStripesMax))) {}

  std::uint64_t normal;  // fits into the download's reserve
  std::uint64_t small;   // arrives sooner, and stays in the CPU cache until it is sent
  std::uint64_t large;   // needs fewer requests and wake-ups
};

}  // namespace predastore::object
