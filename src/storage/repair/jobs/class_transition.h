#pragma once

#include <cstdint>
#include <string>

#include "chunk/chunk_service.h"
#include "env/environment.h"
#include "jobs/job_runner.h"
#include "meta/meta_service.h"
#include "repair/jobs/part_copy.h"

namespace predastore::repair {

struct Transition {
  std::string bucket;
  std::string key;
  ObjectRecord version;       // as listed; its parts are not needed
  std::string storage_class;  // must satisfy is_storage_class() of model/storage_class.h
  // If not 0, the transition fails unless this is still the bucket's LifecycleSummary::generation.
  std::uint64_t lifecycle_generation = 0;
};

// Moves one version to a storage class, and returns the number of bytes that were rewritten. The
// data is rewritten only if the class has another scheme, pool or compression. The ETag, id, times,
// tags and lock stay. The class changes last, so an interrupted transition can be repeated.
//
// NotFound or Conflict: the version was deleted or replaced, or the rules have changed.
// Cancelled: from `control`, which also paces the copy. The pointers outlive the call.
Task<Result<std::uint64_t>> transition_version(Environment env, meta::MetaService* meta,
                                               chunk::ChunkService* chunks,
                                               jobs::JobControl* control, Transition transition,
                                               PartCopyOptions copy = {});

}  // namespace predastore::repair
