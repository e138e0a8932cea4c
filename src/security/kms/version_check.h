#pragma once

#include <map>
#include <string>
#include <vector>

#include "env/periodic_task.h"
#include "kms/key_manager.h"

namespace predastore::kms {

// Verifies that the external provider can still decrypt with each master key version in use. A
// provider that was restored from an old snapshot accepts the token but lacks newer versions, and
// the cache would hide that. Used on the home loop.
class VersionCheck final : public PeriodicTask {
 public:
  // `manager` outlives this.
  VersionCheck(Clock& clock, KeyManager& manager);

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<Result<void>> check_versions();
  Task<Result<void>> load_samples(std::vector<MasterKey> keys);
  Task<Result<void>> rewrap_cached_keys(VersionName lost);
  Instant deadline() const;

  Clock& node_clock_;
  KeyManager& manager_;
  std::map<VersionName, std::string> samples_;  // the id of one bucket key that a version wraps
  std::string sampled_keys_;                    // the records of the master keys at that time
  Instant resample_at_{};
  bool is_verified_ = false;  // the last run found no problem
};

}  // namespace predastore::kms
