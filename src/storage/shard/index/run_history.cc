#include "shard/index/run_history.h"

#include <algorithm>
#include <limits>

#include "shard/index/shard_index.h"

namespace predastore::shard {
namespace {

// After more openings without any contact to the metadata, the node checks all shards.
constexpr std::size_t kEndedRunsMax = 16;
constexpr std::uint64_t kOpenRunEnd = std::numeric_limits<std::uint64_t>::max();

// (run end)* start. Empty if the row is missing or unreadable.
std::vector<std::uint64_t> get_run_numbers(kv::KeyValueStore& index) {
  const auto value = index.get(kStateFamily, kRunsKey);
  if (!value) return {};
  auto numbers = decode_numbers(value->value_or(""));
  if (!numbers || numbers->size() < 3 || numbers->size() % 2 == 0) return {};
  return *std::move(numbers);
}

}  // namespace

std::vector<DriveRun> get_ended_runs(kv::KeyValueStore& index, Sequence last_decision) {
  const std::vector<std::uint64_t> numbers = get_run_numbers(index);
  const std::size_t count = numbers.size() / 2;
  std::vector<DriveRun> runs;
  for (std::size_t i = count - std::min(count, kEndedRunsMax); i < count; ++i) {
    runs.push_back({.run = RunId{numbers[2 * i]},
                    .sequence = std::min(Sequence{numbers[(2 * i) + 1]}, last_decision),
                    .has_ended = true});
  }
  return runs;
}

void put_runs(kv::Batch& batch, const std::vector<DriveRun>& ended, const ShardReceipt& open) {
  std::vector<std::uint64_t> numbers;
  for (const DriveRun& run : ended) {
    numbers.push_back(run.run.value());
    numbers.push_back(run.sequence.value());
  }
  numbers.push_back(open.run.value());
  numbers.push_back(kOpenRunEnd);
  numbers.push_back(open.sequence.value());
  batch.put(kStateFamily, std::string{kRunsKey}, encode_numbers(numbers));
}

Sequence get_run_start(kv::KeyValueStore& index) {
  const std::vector<std::uint64_t> numbers = get_run_numbers(index);
  return Sequence{numbers.empty() ? 0 : numbers.back()};
}

void cut_last_run(kv::KeyValueStore& index, Sequence end, kv::Batch& batch) {
  std::vector<std::uint64_t> numbers = get_run_numbers(index);
  if (!numbers.empty()) {
    std::uint64_t& stored = numbers[numbers.size() - 2];
    stored = std::min(stored, end.value());
  }
  batch.put(kStateFamily, std::string{kRunsKey}, encode_numbers(numbers));
}

}  // namespace predastore::shard
