#pragma once

#include <functional>
#include <memory>

#include "copy/orders/order_sender.h"
#include "env/backoff.h"
#include "env/periodic_task.h"
#include "standby/control/snapshot.h"

namespace predastore::standby {

// On the leader: reports to this cluster's source, and checks the reports of its own standbys. It
// is not part of the standby's job, so it also reports that the job has stopped.
class Reporter final : public PeriodicTask {
 public:
  Reporter(Environment env, copy::OrderSender::Parts workers, std::function<bool()> is_leader);

  void stop();
  bool is_enabled() const override { return is_leader_(); }

 private:
  Task<Result<void>> run_once() override;

  Environment env_;
  meta::MetaService& meta_;
  copy::OrderSender sender_;  // only as a relay
  std::function<bool()> is_leader_;
  SilenceDetector detector_;
  std::unique_ptr<Origin> origin_;  // during a report
  Condition reported_{};
  std::uint64_t reported_rollback_ = 0;  // Spec::rollback_generation
  Instant due_{};
  Backoff backoff_{1s, 30s};
};

// Notifies the source that the standby ends. Returns within seconds, even without a source.
Task<Result<void>> report_end(Environment env, meta::MetaService* meta, const Snapshot* snapshot);

}  // namespace predastore::standby
