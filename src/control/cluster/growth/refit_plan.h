#pragma once

#include <map>
#include <vector>

#include "env/clock.h"
#include "model/job.h"
#include "ring/fit.h"

// The decisions of an automatic refit. Pure.
namespace predastore::cluster {

// Decides when the fit of one ring is worth computing.
class RefitTimer {
 public:
  // Call it regularly. True after a change of the ring, after changed sizes have settled, and
  // hourly, because the main scheme may change. An urgent fit uses added space immediately.
  bool is_due(RingEpoch epoch, const ring::Rooms& sizes, bool is_urgent, Instant now);
  void note_fit(Instant now) { fit_again_at_ = now + 1h; }
  void note_new_scheme() { fit_again_at_ = {}; }

 private:
  RingEpoch epoch_{};
  bool was_urgent_ = false;
  std::map<NodeId, double> sizes_;
  Instant growth_settled_at_{};
  Instant loss_settled_at_{};
  Instant fit_again_at_{};
};

bool has_nearly_full_holder(const RingRecord& ring, const ring::Rooms& free);

// A new ring would restart a rebalance that an operator has paused or cancelled. `jobs` is in
// order of ids.
bool jobs_allow_refit(const std::vector<JobRecord>& jobs, bool is_urgent);

// Fits `ring` for the first scheme, unless that harms another. Otherwise two schemes with similar
// amounts of data could move it back and forth.
RingRecord refitted(const RingRecord& ring, const ring::Rooms& sizes,
                    const std::vector<RsConfig>& schemes);

}  // namespace predastore::cluster
