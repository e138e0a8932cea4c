#pragma once

#include <functional>

#include "cluster/health/lane_status.h"
#include "env/periodic_task.h"
#include "meta/settings_service.h"
#include "net/dual_transport.h"
#include "node/open_files.h"

namespace predastore::node {

// Applies `cluster set --bulk-transport` to this node. The last value stays in force while the
// metadata is unavailable.
class BulkTransportSetting final : public PeriodicTask {
 public:
  // `apply` is called with each change, and never after stop().
  BulkTransportSetting(Clock& clock, meta::SettingsService& meta,
                       std::function<void(bool is_tcp)> apply)
      : PeriodicTask(clock, {.name = "bulk-transport", .interval = 1s, .runs_at_start = true}),
        timeouts_(clock),
        meta_(meta),
        apply_(std::move(apply)) {}

 private:
  Task<Result<void>> run_once() override;

  const Clock& timeouts_;
  meta::SettingsService& meta_;
  std::function<void(bool is_tcp)> apply_;
  bool is_tcp_ = false;
};

// Divides the lane's share of open files between the listener and the pools of all loops.
net::TcpOptions tcp_options(const FileShares& files, std::size_t loop_count);

cluster::LaneStatus lane_status(const net::TcpStatus& tcp);

}  // namespace predastore::node
