#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chunk/chunk_service.h"
#include "env/environment.h"
#include "jobs/job_runner.h"
#include "meta/meta_service.h"
#include "repair/jobs/part_mover.h"

namespace predastore::repair {

struct RsMigrationOptions {
  // Both grow with the slots of `moves.copy.workers`.
  std::uint32_t page_objects = 64;  // of one page of a listing: the step of the cursor
  std::size_t at_once = 4;          // objects that are copied at the same time
  PartMoverOptions moves;
  Duration call_timeout = 10s;
  jobs::JobPassOptions passes{.failure = "objects could not be migrated"};
};

// Brings all versions and uploads of a bucket (or of all buckets) to the scheme and pool of their
// storage class, by default those of the bucket. Nothing that clients see changes. Passes are
// repeated until one finds nothing to do, which covers changes behind the cursor.
class RsMigration {
 public:
  // All outlive this.
  RsMigration(Environment env, RsMigrationOptions options, meta::MetaService& meta,
              chunk::ChunkService& chunks)
      : env_(env), options_(options), meta_(meta), chunks_(chunks) {}

  // The work of a JobKind::rs_migrate. `control` outlives the call.
  Task<Result<void>> run(jobs::JobControl* control);

 private:
  Task<Result<jobs::JobPass>> one_pass(jobs::JobControl* control);
  Task<Result<void>> run_pass(jobs::JobControl* control, jobs::JobPass* pass);
  Task<Result<void>> run_objects(jobs::JobControl* control, jobs::JobPass* pass, std::string bucket,
                                 std::string after);
  Task<Result<void>> run_uploads(jobs::JobControl* control, jobs::JobPass* pass,
                                 std::string bucket);
  Task<void> move_object(jobs::JobControl* control, jobs::JobPass* pass, SemaphoreHold slots,
                         std::string bucket, meta::ListedVersion version);
  Task<Result<std::size_t>> fetch_worker_slots() const;
  Task<Result<void>> count(jobs::JobControl* control);
  Task<void> move_upload(jobs::JobControl* control, jobs::JobPass* pass, meta::UploadRecord upload);
  void note(jobs::JobControl* control, jobs::JobPass* pass, const std::string& name,
            const Result<std::uint64_t>& moved);
  Instant call_deadline() const { return env_.clock.now() + options_.call_timeout; }

  Environment env_;
  RsMigrationOptions options_;
  meta::MetaService& meta_;
  chunk::ChunkService& chunks_;
};

}  // namespace predastore::repair
