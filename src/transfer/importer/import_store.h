#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "importer/records.h"
#include "meta/meta_service.h"

namespace predastore::importer {

struct BucketImport {
  std::string bucket;
  std::optional<ImportSpec> spec;  // absent after the import has ended
  ImportProgress progress;
};

// Reads and writes the state of imports. Errors as of MetaService. Used on one loop.
class ImportStore {
 public:
  explicit ImportStore(meta::MetaService& meta) : meta_(meta) {}

  // By bucket name, including those that have ended.
  Task<Result<std::vector<BucketImport>>> list(Instant deadline);
  Task<Result<std::optional<BucketImport>>> find(std::string bucket, Instant deadline);
  Task<Result<copy::DifferencePage>> differences(std::string bucket, std::uint32_t page,
                                                 Instant deadline);

  // Closes the bucket to clients' writes, and starts or resumes the job. Conflict, with a detail
  // for the operator, if the bucket has objects, uploads or lifecycle rules, or is being imported.
  // InvalidArgument if the encoded spec exceeds 64 KiB.
  Task<Result<void>> begin(BucketRecord bucket, ImportSpec spec, ImportProgress progress,
                           Instant deadline);
  // Conflict unless `expected` is the stored spec. Does not start the job.
  Task<Result<void>> replace_spec(std::string bucket, ImportSpec expected, ImportSpec spec,
                                  Instant deadline);
  // Deletes the spec, aborts staged uploads, and opens the bucket. `bucket` must be current:
  // Conflict with Reason::import_fenced if its import epoch has changed.
  Task<Result<void>> end(BucketRecord bucket, ImportProgress progress, Instant deadline,
                         std::vector<copy::Difference> added = {});

  // For the job. Fails like end() if the import epoch has changed.
  // Stores `added` after the first `progress.difference_pages` pages, and deletes later pages.
  // Returns the new number of pages.
  Task<Result<std::uint32_t>> save(BucketRecord bucket, ImportProgress progress,
                                   std::vector<copy::Difference> added, Instant deadline);

 private:
  // Counts the pages in `progress`, but does not store it.
  Task<Result<void>> store_pages(const BucketRecord& bucket, ImportProgress& progress,
                                 std::vector<copy::Difference> added, Instant deadline);

  meta::MetaService& meta_;
};

}  // namespace predastore::importer
