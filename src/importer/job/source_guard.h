#pragma once

#include <optional>
#include <string>
#include <vector>

#include "importer/job/listings.h"

namespace predastore::importer {

// Tells a source bucket that clients have changed from one that was emptied or created again. The
// second has none of the imported versions, and following it would remove their only copy.
class SourceGuard {
 public:
  // The references outlive this.
  SourceGuard(meta::MetaService& meta, Clock& clock, Source& source, const OrderContext& context)
      : meta_(meta), clock_(clock), source_(source), context_(context) {}

  // Succeeds if the source still has an imported version, or if it has only overwritten them.
  Task<Result<void>> check();

 private:
  Task<Result<bool>> find_shared_version(std::string after_key);

  meta::MetaService& meta_;
  Clock& clock_;
  Source& source_;
  const OrderContext& context_;
  std::string before_shared_key_;        // where the next search starts
  std::vector<SourceVersion> unlisted_;  // a sample from the last search
};

}  // namespace predastore::importer
