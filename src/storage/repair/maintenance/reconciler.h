#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "repair/maintenance/own_shards.h"
#include "repair/maintenance/upkeep_status.h"

namespace predastore::repair {

struct ReconcileOptions {
  NodeId self;
  Duration interval = 7 * 24h;  // between the ends and beginnings of passes
  // After a pass that was requested. A drive may have lost shards that no layout named yet: of a
  // repair or a move that was under way, and of an upload, which may take G write epochs.
  std::vector<Duration> again_after = {15min, 25h};
  Duration retry_interval = 2s;  // after a pass that could not come to its end
  Duration look_interval = 2s;   // whether an operator wants a pass
  // Layouts that a scheduled pass scans; 0: without a limit. Requested passes are not limited.
  std::uint64_t chunks_per_second = 20'000;
  Duration call_timeout = 10s;
  std::uint32_t page_size = 1000;  // layouts scanned at a time
};

// Compares the layouts that name this node with what is on its drives. What is named and is not
// there, or is there as another try, goes to the repair queue; what is there and not named is the
// sweep's. Finds what no read has met: drives that were lost, replaced, or put back to an earlier
// state. On one loop.
class Reconciler final : public PeriodicTask {
 public:
  // `meta` and `shards` outlive this.
  Reconciler(Environment env, ReconcileOptions options, meta::MetaService& meta, OwnShards& shards);

  // Has a pass begin as soon as it can, anew when one is under way.
  void request(std::string reason);
  // One pass; how many shards it queued for repair. An error: it did not come to the end.
  Task<Result<std::size_t>> reconcile_once();

  // On the loop, after a pass that began after everything requested so far.
  std::function<void()> on_done;
  const ReconcileStatus& status() const { return status_; }

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<Result<std::size_t>> reconcile_pages();
  Task<Result<std::size_t>> compare(std::vector<ChunkLayout> layouts, InventoryWalk* walk);
  Task<Result<std::size_t>> queue_missing(std::vector<ShardKey> suspects);
  Task<void> look_for_request();
  Task<void> pace(Duration page_time);

  Environment env_;
  ReconcileOptions options_;
  meta::MetaService& meta_;
  OwnShards& shards_;
  bool is_requested_ = false;
  bool is_urgent_ = false;  // the current pass was requested
  Instant next_pass_;
  std::size_t next_again_;  // of again_after; behind its end: none
  std::optional<std::uint64_t> seen_requests_;
  ReconcileStatus status_;
};

// Has every node reconcile once. Conflict: somebody else asked at the same moment.
Task<Result<void>> request_reconcile(meta::SettingsService& meta, Instant deadline);

}  // namespace predastore::repair
