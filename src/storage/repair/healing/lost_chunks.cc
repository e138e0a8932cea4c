#include "repair/healing/lost_chunks.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

namespace predastore::repair {
namespace {

// An examination costs about 1 ms of CPU time, so periodic retries use at most 2 % of a core.
constexpr Duration kRestPerLostChunk = 50ms;
constexpr Duration kLostRetryIntervalMax = 24h;

std::uint64_t hash_of_chunk(const ChunkLayout& layout) {
  return std::hash<std::string>{}(chunk_key(layout.object_id, layout.chunk_index));
}

auto is_chunk_of(const ChunkLayout& layout) {
  return [&layout](const DamagedChunk& chunk) {
    return chunk.object_id == layout.object_id && chunk.chunk_index == layout.chunk_index;
  };
}

}  // namespace

LostChunks::Standing LostChunks::observe(const ChunkLayout& layout, bool seems_readable) {
  if (entries_.empty()) return Standing::unknown;
  const auto found = entries_.find(hash_of_chunk(layout));
  if (found == entries_.end()) return Standing::unknown;
  Entry& entry = found->second;
  // After a restore, the Adopter adds shards to chunks that seemed lost.
  if (entry.generation != layout.generation || (seems_readable && !entry.has_result)) {
    forget(layout);
    return Standing::unknown;
  }
  if (!entry.is_observed) publish(layout, entry, surveyed_);
  entry.is_observed = true;
  return entry.is_due ? Standing::due : Standing::resting;
}

void LostChunks::record(const ChunkLayout& layout, const RepairAnswer& answer, bool awaits_drive) {
  const std::uint64_t hash = hash_of_chunk(layout);
  const auto last = entries_.find(hash);
  const bool is_known = last != entries_.end();
  if (!is_known || last->second.is_unconfirmed) retry_interval_ = options_.retry_min;
  Entry entry{.generation = layout.generation,
              .shards_good = answer.shards_good,
              .awaits_drive = awaits_drive,
              .is_logged = is_known && last->second.is_logged,
              .has_result = answer.outcome == RepairOutcome::unrepairable};
  forget(layout);
  count(entry, 1);
  publish(layout, entry, progress_.damaged);
  entries_.emplace(hash, entry);
  are_all_doubted_ = false;
  postpone_retry();
}

bool LostChunks::keep(const ChunkLayout& layout) {
  const auto found = entries_.find(hash_of_chunk(layout));
  if (found == entries_.end() || found->second.is_unconfirmed) return false;
  found->second.is_due = false;
  return true;
}

void LostChunks::forget(const ChunkLayout& layout) {
  if (entries_.empty()) return;
  const auto found = entries_.find(hash_of_chunk(layout));
  if (found == entries_.end()) return;
  count(found->second, -1);
  entries_.erase(found);
  std::erase_if(progress_.damaged, is_chunk_of(layout));
}

void LostChunks::doubt_all() {
  if (std::exchange(are_all_doubted_, true)) return;
  for (auto& [hash, entry] : entries_) entry.is_due = entry.is_unconfirmed = true;
  progress_.chunks_unconfirmed = progress_.chunks_unrepairable;
}

bool LostChunks::start_periodic_retry() {
  if (entries_.empty() || clock_.now() < retry_at_) return false;
  for (auto& [hash, entry] : entries_) entry.is_due = true;
  retry_interval_ = std::min(kLostRetryIntervalMax, 2 * retry_interval_);
  postpone_retry();
  return true;
}

void LostChunks::postpone_retry() {
  retry_interval_ = std::max(retry_interval_, kRestPerLostChunk * std::ssize(entries_));
  retry_at_ = clock_.now() + retry_interval_;
}

void LostChunks::begin_survey() {
  for (auto& [hash, entry] : entries_) entry.is_observed = false;
  progress_.chunks_waiting += awaiting_drive_count_;
  surveyed_.clear();
}

void LostChunks::end_survey() {
  erase_if(entries_, [this](const auto& each) {
    if (!each.second.is_observed) count(each.second, -1);
    return !each.second.is_observed;
  });
  if (entries_.empty()) clear();
  progress_.damaged = std::exchange(surveyed_, {});
}

void LostChunks::clear() {
  entries_ = decltype(entries_){};  // releases the memory
  awaiting_drive_count_ = 0;
}

void LostChunks::count(const Entry& entry, int change) {
  const auto apply = [change](std::uint64_t& number) {
    number = change > 0 ? number + 1 : number - std::min<std::uint64_t>(number, 1);
  };
  if (entry.awaits_drive) apply(awaiting_drive_count_);
  apply(entry.awaits_drive ? progress_.chunks_waiting : progress_.chunks_unrepairable);
  if (!entry.awaits_drive && entry.is_unconfirmed) apply(progress_.chunks_unconfirmed);
}

// A loss that the log has no room for is offered again by the next survey.
void LostChunks::publish(const ChunkLayout& layout, Entry& entry, std::vector<DamagedChunk>& list) {
  if (entry.awaits_drive) return;
  if (list.size() < kDamagedChunksMax)
    list.push_back(
        {layout.object_id, layout.chunk_index, entry.shards_good, layout.rs.data_shards});
  if (!entry.is_logged) entry.is_logged = log_.add(layout.object_id);
}

}  // namespace predastore::repair
