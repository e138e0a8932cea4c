#pragma once

#include "model/job.h"

namespace predastore::meta {

// Older metadata can hold an import that has since finished. If its source was emptied after that,
// the job would remove the only copy of the objects. Returns whether it has changed `job`.
inline bool pause_import_after_recovery(JobRecord& job) {
  if (job.kind != JobKind::bucket_import || job.state != JobState::running) return false;
  job.state = JobState::paused;
  return true;
}

}  // namespace predastore::meta
