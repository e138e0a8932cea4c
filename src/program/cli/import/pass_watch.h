#pragma once

#include <map>
#include <optional>
#include <string>

#include "cli/import/import_client.h"

namespace predastore::cli {

// Fails when the job will not run without the operator. A failed job is retried automatically,
// so a stopped one gets some time.
class ImportJobWatch {
 public:
  CommandResult<void> observe(const api::ImportList& list, Instant now);

 private:
  std::optional<Instant> stopped_since_;
};

// Decides when --wait ends.
class PassWatch {
 public:
  // Only passes that start after `before` count.
  explicit PassWatch(const api::ImportList& before);

  // Empty while the wait continues.
  std::optional<CommandResult<void>> observe(const api::ImportList& list, Instant now);

 private:
  bool has_new_pass(const api::BucketImport& import) const;

  std::int64_t since_ms_;
  std::map<std::string, std::int64_t> old_passes_ms_;  // by bucket
  std::map<std::string, Instant> failing_since_;
  ImportJobWatch job_;
};

}  // namespace predastore::cli
