#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/periodic_task.h"
#include "meta/repair_service.h"
#include "repair/healing/heal_options.h"
#include "repair/healing/heal_status.h"
#include "repair/healing/lost_chunks.h"
#include "repair/healing/repair_planner.h"

namespace predastore::repair {

struct PendingChunk {
  meta::RepairItem item;
  int redundancy = 0;
  bool is_queued = true;     // false: found by Evacuation or Misplacements
  bool is_hopeless = false;  // probably lost, so all other work comes first
  bool may_return = false;   // a shard may be on an offline drive
};

// The leader's view of the repair queue: the most urgent chunks that can be repaired now, the retry
// schedule of those that failed, and counts of the rest.
//
// A survey reads the whole queue. Surveys of a long queue are limited to a fixed average rate, so
// chunks that wait for a node cost the same however many they are. Between surveys, new work comes
// from the RepairFeed, and work that did not fit into memory is read with a cursor, in one pass for
// each level of redundancy. On one loop.
class RepairBacklog {
 public:
  // All outlive this. The counts of remaining chunks are kept in `progress`.
  RepairBacklog(Clock& clock, const HealOptions& options, meta::MetaService& meta,
                const PoolPlanners& planners, const StopSignal& stop, HealProgress& progress)
      : clock_(clock),
        options_(options),
        meta_(meta),
        planners_(planners),
        stop_(stop),
        progress_(progress),
        loss_log_(clock, meta),
        lost_(clock, options, progress, loss_log_) {}

  // Collects the work for a round. No chunk may be in flight.
  Task<Result<void>> update(std::uint64_t queue_length);
  // After a change of the planners: the next update is a survey, and retries the failed chunks.
  void invalidate();
  // The same, including the lost chunks.
  void doubt_losses();
  Task<void> log_losses() { return loss_log_.advance(); }
  // When this node stops leading.
  void clear();

  // The chunk with the least redundancy. Hopeless ones come last.
  std::optional<PendingChunk> pop();
  // None if any other work is more urgent than the next chunk.
  std::optional<int> next_redundancy() const;
  void note(PendingChunk chunk, NodeId worker, const Result<RepairAnswer>& answer);
  // Instead of note(), for a chunk whose destination has run out of space since the update.
  void defer() { ++progress_.chunks_waiting; }
  // The node that failed to run the last attempt, if any.
  NodeId failed_worker(const ChunkLayout& layout) const;

  std::uint64_t entries_read() const { return entries_read_; }

 private:
  struct Trial {
    Duration delay{};
    Instant next_try{};
    std::uint64_t survey = 0;    // the last one that saw the chunk
    bool is_counted = false;     // its retry is scheduled
    std::uint32_t attempts = 0;  // since invalidate()
    NodeId failed_worker;
  };
  struct Cursor {
    std::size_t level = 0;
    std::string after;
  };

  bool is_survey_due(std::uint64_t queue_length) const;
  Task<Result<void>> survey();
  Task<Result<void>> refill();
  Task<Result<std::vector<meta::RepairItem>>> read_page(std::string after);
  void admit(meta::RepairItem item, bool is_new);
  bool is_hopeless(const PendingChunk& chunk, const std::string& key) const;
  void add_ready(PendingChunk chunk);
  void drop(std::size_t level);
  void schedule_retry(PendingChunk chunk, Trial& trial);
  void uncount(Trial& trial);
  std::size_t ready_count() const;

  Clock& clock_;
  const HealOptions& options_;
  meta::RepairService& meta_;
  const PoolPlanners& planners_;
  const StopSignal& stop_;
  HealProgress& progress_;
  LossLog loss_log_;
  LostChunks lost_;
  // By level_of() the redundancy, and by chunk key.
  std::array<std::map<std::string, PendingChunk>, kRedundancyLevels> ready_;
  std::optional<std::size_t> dropped_level_;  // the most urgent that `ready_` had no room for
  std::optional<Cursor> cursor_;
  std::map<std::string, Trial> trials_;  // by chunk key
  std::multimap<Instant, PendingChunk> retries_;
  bool is_invalid_ = true;
  bool has_missed_work_ = false;  // which only a survey finds
  std::uint64_t survey_count_ = 0;
  Instant surveyed_at_{};
  std::uint64_t entries_read_ = 0;
};

}  // namespace predastore::repair
