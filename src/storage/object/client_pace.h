#pragma once

#include <cstdint>

#include "env/clock.h"

namespace predastore::object {

// Whether a client that transferred `size_bytes` in `elapsed` is fast enough for large steps. Below
// 4 MB/s they save no noticeable CPU time, and would hold their memory for long.
inline bool keeps_up(std::uint64_t size_bytes, Duration elapsed) {
  constexpr std::uint64_t kBytesPerMicrosecond = 4;
  return elapsed <=
         std::chrono::microseconds{static_cast<std::int64_t>(size_bytes / kBytesPerMicrosecond)};
}

}  // namespace predastore::object
