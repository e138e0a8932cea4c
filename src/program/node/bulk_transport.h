#pragma once

#include <functional>
#include <string>

#include "cluster/health/lane_status.h"
#include "config/config.h"
#include "env/periodic_task.h"
#include "meta/settings_service.h"
#include "net/dual_transport.h"
#include "node/open_files.h"

namespace predastore::node {

// Applies the cluster's transport to this node, or without one PREDASTORE_BULK_TRANSPORT. The last
// value stays in force while the metadata is unavailable.
class BulkTransportSetting final : public PeriodicTask {
 public:
  using Apply = std::function<void(const net::LaneSettings&)>;

  // `apply` is called with each change, and never after stop(). The task also updates `loss`.
  BulkTransportSetting(Clock& clock, meta::SettingsService& meta, const Config& config,
                       net::LossMeter& loss, Apply apply);

 private:
  Task<Result<void>> run_once() override;

  const Clock& timeouts_;
  meta::SettingsService& meta_;
  net::LossMeter& loss_;
  Apply apply_;
  std::string own_default_;     // never stored, so that no node can downgrade another
  const std::string declared_;  // by `cluster init`
  net::LaneSettings settings_;
};

// Lets the transport of another loop serve shards. A failure only costs throughput, and is logged.
Task<void> share_shard_connections(net::DualTransport* home, net::DualTransport* other);

// Divides the lane's share of open files between the listener and the pools of all loops.
net::TcpOptions tcp_options(const FileShares& files, std::size_t loop_count);

cluster::LaneStatus lane_status(const net::TcpStatus& tcp, const net::LossMeter& loss);

}  // namespace predastore::node
