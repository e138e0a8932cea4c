#include "kv/compaction_space.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <algorithm>
#include <string>

namespace predastore::kv {

// The first attempt is never postponed: after deletes, the output is much smaller than the input.
void CompactionSpace::OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) {
  rocksdb::Env& env = *db->GetEnv();
  input_bytes_ = 0;
  for (const std::string& path : job.input_files) {
    std::uint64_t size_bytes = 0;
    if (env.GetFileSize(path, &size_bytes).ok()) input_bytes_ += size_bytes;
  }
  std::uint64_t free_bytes = 0;
  if (!env.GetFreeSpace(db->GetName(), &free_bytes).ok() || free_bytes >= failed_input_bytes_)
    failed_input_bytes_ = 0;
  is_postponed_ = failed_input_bytes_ > 0 && free_bytes < input_bytes_;
}

void CompactionSpace::OnBackgroundError(rocksdb::BackgroundErrorReason reason,
                                        rocksdb::Status* error) {
  if (reason != rocksdb::BackgroundErrorReason::kCompaction || !error->IsNoSpace()) return;
  failed_input_bytes_ = std::max(failed_input_bytes_.load(), input_bytes_.load());
  *error = rocksdb::Status::OK();
}

}  // namespace predastore::kv
