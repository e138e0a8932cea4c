#pragma once

#include <optional>
#include <string>
#include <vector>

#include "meta/repair_service.h"
#include "meta/shard_references.h"
#include "repair/maintenance/audit_state.h"
#include "repair/maintenance/inventory_merge.h"
#include "repair/maintenance/upkeep_status.h"

namespace predastore::repair {

// Compares the layouts with this node's drive indexes, one page at a time. The two are read at
// different times, so each difference is confirmed before anything is done about it:
//
// - A shard is missing if the drives lack it after a second read of its layout.
// - A shard is an orphan if a linearizable read, started after the shard was seen, finds no
//   reference to it and finds it G write epochs old (rule 4). It is deleted by its write id.
//
// Used on one loop.
class AuditScan {
 public:
  // All references outlive this. The totals are counted in `status`.
  AuditScan(Clock& clock, NodeId self, std::uint32_t page_size, meta::RepairService& meta,
            OwnShards& shards, UpkeepStatus& status)
      : clock_(clock),
        self_(self),
        page_size_(page_size),
        meta_(meta),
        shards_(shards),
        status_(status) {}

  // Returns the pass after its next page. `after` is empty if that was the last one.
  Task<Result<AuditPass>> advance(AuditPass pass);
  // Discards the index entries that were read ahead. Required before another pass continues.
  void reset() { merge_.reset(); }

 private:
  Task<Result<AuditPass>> compare_page(AuditPass pass);
  Task<Result<std::size_t>> queue_missing(std::vector<meta::ShardReference> suspects);
  Task<Result<void>> delete_orphans(std::vector<shard::ShardInfo> suspects);
  Result<void> check_drives() const;
  Instant call_deadline() const;

  Clock& clock_;
  NodeId self_;
  std::uint32_t page_size_;
  meta::RepairService& meta_;
  OwnShards& shards_;
  UpkeepStatus& status_;
  std::optional<InventoryMerge> merge_;
};

}  // namespace predastore::repair
