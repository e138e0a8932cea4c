#include "shard/store/run_collector.h"

#include <utility>

namespace predastore::shard {
namespace {

constexpr Duration kSlowRunAge = 1s;

}  // namespace

std::uint64_t RunCollector::add(QueuedRecord record, Instant now) {
  if (now - copied_at_ >= kSlowRunAge) copy_slow_runs(now);
  const auto [found, is_new] = run_of_.try_emplace(record.attempt.get());
  if (is_new) found->second = runs_.insert(runs_.end(), Run{now, {}, 0, 0});
  Run& run = *found->second;
  run.size_bytes += record.header.record_size_bytes();
  size_bytes_ += record.header.record_size_bytes();
  ++record_count_;
  run.records.push_back(std::move(record));
  return run.size_bytes;
}

void RunCollector::release(const ShardTry* attempt, Queue& queue) {
  const auto found = run_of_.find(attempt);
  if (found == run_of_.end()) return;
  Run& run = *found->second;
  size_bytes_ -= run.size_bytes;
  record_count_ -= run.records.size();
  for (QueuedRecord& record : run.records) queue.push_back(std::move(record));
  runs_.erase(found->second);
  run_of_.erase(found);
}

void RunCollector::release_oldest(std::uint64_t remaining_bytes_max, Queue& queue) {
  while (size_bytes_ > remaining_bytes_max)
    release(runs_.front().records.front().attempt.get(), queue);
}

// A payload keeps its whole stripe or receive buffer alive, which no budget counts. Slow clients
// could pin several times the write budget that way.
void RunCollector::copy_slow_runs(Instant now) {
  copied_at_ = now;
  for (Run& run : runs_) {
    if (now - run.started_at < kSlowRunAge) return;
    for (; run.copied_count < run.records.size(); ++run.copied_count) {
      Buffer& payload = run.records[run.copied_count].payload;
      payload = Buffer::copy_of(payload.bytes());
    }
  }
}

}  // namespace predastore::shard
