#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cli/bench/latency_histogram.h"
#include "cli/bench/options.h"

namespace predastore::cli::bench {

// Of one kind of request within the measured time. A request that lay partly in it counts by its
// share, so that long requests neither vanish nor come twice.
struct OperationResult {
  double requests = 0;
  double bytes = 0;
  double items = 0;
  std::uint64_t errors = 0;
  LatencyHistogram latency;     // of requests that were due within it
  LatencyHistogram first_byte;  // from when the request was sent
};

// What became of requests within one second of the run, the warm-up included.
struct Second {
  std::uint64_t done = 0;
  std::uint64_t refused = 0;  // 503
  std::uint64_t failed = 0;   // without an answer in time, or with another error
};

struct Results {
  std::map<std::string, OperationResult> operations;
  std::map<std::string, std::uint64_t> errors;  // by what was answered
  std::vector<Second> seconds;
  Duration measured{};
};

std::string results_text(const Options& options, const Results& results);
std::string results_json(const Options& options, const Results& results);

}  // namespace predastore::cli::bench
