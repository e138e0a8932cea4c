#pragma once

#include <cstdint>

#include "sim/random.h"

namespace predastore::sim {

// Replaces OpenSSL's random generator while it exists. Keys determine checksums and compressed
// sizes, so a run with unpredictable keys could not be repeated. One instance at a time.
class SeededKeys {
 public:
  explicit SeededKeys(std::uint64_t seed);
  ~SeededKeys();
  SeededKeys(const SeededKeys&) = delete;
  SeededKeys& operator=(const SeededKeys&) = delete;

 private:
  SimRandom random_;
};

}  // namespace predastore::sim
