#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <vector>

#include "env/clock.h"
#include "model/layout.h"
#include "repair/healing/heal_options.h"
#include "repair/healing/heal_status.h"
#include "repair/healing/loss_log.h"
#include "repair/healing/repair_order.h"

namespace predastore::repair {

// The queued chunks in which repair has found too few shards. They are examined again when a node
// or drive returns, and otherwise at growing intervals. Their number has no limit, because each
// takes only 16 bytes in a hash table. On one loop.
class LostChunks {
 public:
  enum class Standing : std::uint8_t { unknown, resting, due };

  // All outlive this. Maintains the counts and the list of lost chunks in `progress`.
  LostChunks(Clock& clock, const HealOptions& options, HealProgress& progress, LossLog& log)
      : clock_(clock), options_(options), progress_(progress), log_(log) {}

  // For a chunk that was read from the queue. One whose layout has changed is forgotten, and so is
  // one without a result that `seems_readable` now.
  Standing observe(const ChunkLayout& layout, bool seems_readable);
  // `awaits_drive`: an offline drive or node may have the shards, so the chunk counts as waiting.
  void record(const ChunkLayout& layout, const RepairAnswer& answer, bool awaits_drive);
  // After an attempt without a result. True if the previous result still holds.
  bool keep(const ChunkLayout& layout);
  void forget(const ChunkLayout& layout);

  // Makes all chunks due, and their loss unconfirmed.
  void doubt_all();
  // True if the interval has passed, and all chunks have become due.
  bool start_periodic_retry();
  // Chunks that are not observed between these two calls have left the queue. The caller resets
  // the count of waiting chunks first.
  void begin_survey();
  void end_survey();
  void clear();

 private:
  struct Entry {
    Generation generation;
    std::uint8_t shards_good = 0;
    bool is_observed : 1 = true;
    bool is_due : 1 = false;
    bool is_unconfirmed : 1 = false;
    bool awaits_drive : 1 = false;
    bool is_logged : 1 = false;
    bool has_result : 1 = true;
  };

  void count(const Entry& entry, int change);
  void publish(const ChunkLayout& layout, Entry& entry, std::vector<DamagedChunk>& list);
  void postpone_retry();

  Clock& clock_;
  const HealOptions& options_;
  HealProgress& progress_;
  LossLog& log_;
  boost::unordered_flat_map<std::uint64_t, Entry> entries_;  // by a hash of the chunk's key
  std::uint64_t awaiting_drive_count_ = 0;
  std::vector<DamagedChunk> surveyed_;  // replaces the list of `progress_` after the survey
  bool are_all_doubted_ = false;
  Duration retry_interval_{};
  Instant retry_at_ = kNever;
};

}  // namespace predastore::repair
