#include "shard/index/run_history.h"

#include <algorithm>
#include <limits>

#include "shard/index/shard_index.h"

namespace predastore::shard {
namespace {

// After more openings without any contact to the metadata, the node checks all shards.
constexpr std::size_t kEndedRunsMax = 16;
constexpr std::uint64_t kOpenRunEnd = std::numeric_limits<std::uint64_t>::max();

std::vector<std::uint64_t> numbers_of_runs(const std::vector<DriveRun>& runs) {
  std::vector<std::uint64_t> numbers;
  for (const DriveRun& run : runs) {
    numbers.push_back(run.run.value());
    numbers.push_back(run.sequence.value());
  }
  return numbers;
}

}  // namespace

std::vector<DriveRun> get_ended_runs(kv::KeyValueStore& index, Sequence last_decision) {
  const auto value = index.get(kStateFamily, kRunsKey);
  if (!value || !*value) return {};
  const auto numbers = decode_numbers(**value);
  if (!numbers || numbers->size() % 2 != 0) return {};
  std::vector<DriveRun> runs;
  const std::size_t first = numbers->size() - std::min(numbers->size(), 2 * kEndedRunsMax);
  for (std::size_t i = first; i < numbers->size(); i += 2) {
    runs.push_back({.run = RunId{(*numbers)[i]},
                    .sequence = std::min(Sequence{(*numbers)[i + 1]}, last_decision),
                    .has_ended = true});
  }
  return runs;
}

void put_runs(kv::Batch& batch, const std::vector<DriveRun>& ended, RunId open) {
  std::vector<std::uint64_t> numbers = numbers_of_runs(ended);
  numbers.push_back(open.value());
  numbers.push_back(kOpenRunEnd);
  batch.put(kStateFamily, std::string{kRunsKey}, encode_numbers(numbers));
}

void cut_last_run(kv::KeyValueStore& index, Sequence end, kv::Batch& batch) {
  batch.put(kStateFamily, std::string{kRunsKey},
            encode_numbers(numbers_of_runs(get_ended_runs(index, end))));
}

}  // namespace predastore::shard
