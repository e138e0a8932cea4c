#include "importer/records.h"

#include <algorithm>

namespace predastore::importer {

// A source that has replaced many versions with others has not shrunk, so the next pass may make
// the removals that this one has held.
void RemovalBudget::renew(const PassCounts& pass) {
  const std::uint64_t versions = pass.versions - pass.gone;
  peak_versions = std::max(peak_versions, versions);
  const std::uint64_t margin = std::max(kMarginMin, peak_versions / 10);
  const std::uint64_t lost = peak_versions - versions;
  has_shrunk = has_shrunk || lost > margin;
  remaining = has_shrunk ? 0 : margin - lost + pass.held;
}

}  // namespace predastore::importer
