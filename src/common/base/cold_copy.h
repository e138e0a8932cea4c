#pragma once

#include <cstddef>
#include <cstring>

#include "base/buffer.h"

namespace predastore {

// A memcpy for a source or target that is not in the CPU cache. The hardware prefetcher restarts at
// every page, so explicit prefetches save a third of the time. Fills the start of `target`, and
// prefetches into the rest for the next call.
inline void copy_cold(MutableByteSpan target, ByteSpan source) {
  constexpr std::size_t kLineBytes = 64;
  constexpr std::size_t kAheadBytes = 2048;
  PREDA_ASSERT(source.size() <= target.size());
  std::size_t at = 0;
  for (; at + kLineBytes <= source.size() && at + kAheadBytes < target.size(); at += kLineBytes) {
    if (at + kAheadBytes < source.size()) __builtin_prefetch(&source[at + kAheadBytes]);
    __builtin_prefetch(&target[at + kAheadBytes], 1);
    std::memcpy(&target[at], &source[at], kLineBytes);
  }
  if (at < source.size()) std::memcpy(&target[at], &source[at], source.size() - at);
}

}  // namespace predastore
