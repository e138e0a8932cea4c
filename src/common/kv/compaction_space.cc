#include "kv/compaction_space.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <string>

namespace predastore::kv {
namespace {

// Deletes can shrink a compaction's output until it fits, so more space is not always necessary.
constexpr std::chrono::minutes kRetryInterval{5};
constexpr std::uint64_t kRetryExtraBytes = 1U << 20;
constexpr int kManyTables = 12;  // RocksDB delays writes at 20, and blocks them at 36
constexpr int kNoLimit = 1'000'000;

std::chrono::nanoseconds now(const rocksdb::DB& db) {
  return std::chrono::nanoseconds{db.GetEnv()->NowNanos()};
}

}  // namespace

bool CompactionSpace::has_failed(std::uint32_t family_id) const {
  const std::lock_guard lock(mutex_);
  return retries_.contains(family_id);
}

rocksdb::Status CompactionSpace::adjust_write_stalls(rocksdb::DB& db,
                                                     rocksdb::ColumnFamilyHandle* family,
                                                     bool is_opening) const {
  const bool is_lifted = db.Level0StopWriteTrigger(family) == kNoLimit;
  if (!is_opening && !is_lifted && !has_failed(family->GetID())) return rocksdb::Status::OK();
  rocksdb::ColumnFamilyMetaData tables;
  db.GetColumnFamilyMetaData(family, &tables);
  const bool has_many = std::ssize(tables.levels.front().files) >= kManyTables;
  if (has_many == is_lifted) return rocksdb::Status::OK();
  const rocksdb::ColumnFamilyOptions defaults;
  const auto limit = [has_many](int usual) { return std::to_string(has_many ? kNoLimit : usual); };
  return db.SetOptions(
      family, {{"level0_slowdown_writes_trigger", limit(defaults.level0_slowdown_writes_trigger)},
               {"level0_stop_writes_trigger", limit(defaults.level0_stop_writes_trigger)}});
}

void CompactionSpace::OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) {
  std::uint64_t free_bytes = 0;
  (void)db->GetEnv()->GetFreeSpace(db->GetName(), &free_bytes);
  const std::lock_guard lock(mutex_);
  free_at_begin_bytes_ = free_bytes;
  const auto retry = retries_.find(job.cf_id);
  is_postponed_ = retry != retries_.end() && free_bytes < retry->second.free_bytes &&
                  now(*db) < retry->second.at;
}

void CompactionSpace::OnCompactionCompleted(rocksdb::DB* db,
                                            const rocksdb::CompactionJobInfo& job) {
  if (is_postponed_) return;
  const std::lock_guard lock(mutex_);
  retries_.erase(job.cf_id);
  if (!job.status.IsNoSpace()) return;
  retries_[job.cf_id] = {.free_bytes = 2 * free_at_begin_bytes_ + kRetryExtraBytes,
                         .at = now(*db) + kRetryInterval};
}

void CompactionSpace::OnBackgroundError(rocksdb::BackgroundErrorReason reason,
                                        rocksdb::Status* error) {
  if (reason == rocksdb::BackgroundErrorReason::kCompaction && error->IsNoSpace())
    *error = rocksdb::Status::OK();
}

}  // namespace predastore::kv
