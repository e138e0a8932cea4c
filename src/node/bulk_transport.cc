#include "node/bulk_transport.h"

#include <algorithm>

#include "meta/settings.h"
#include "model/bulk_transport.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kSettingTimeout = 5s;

}  // namespace

Task<Result<void>> BulkTransportSetting::run_once() {
  const Instant deadline = timeouts_.now() + kSettingTimeout;
  PREDA_CO_TRY(const auto value, co_await meta::settings::kBulkTransport.get(meta_, deadline));
  const bool is_tcp = value == kBulkOverTcp;
  if (is_stopping() || is_tcp == is_tcp_) co_return Result<void>{};
  is_tcp_ = is_tcp;
  apply_(is_tcp);
  telemetry::log_info("changed the transport of shard data", {{"to", is_tcp ? "tcp" : "quic"}});
  co_return Result<void>{};
}

net::TcpOptions tcp_options(const FileShares& files, std::size_t loop_count) {
  net::TcpOptions options;
  options.dialled_max = files.lane_connections / 2 / loop_count;
  options.accepted_max = options.dialled_max * loop_count;
  // The margin is for connections whose end the peer has not noticed yet.
  const std::size_t per_peer = options.accepted_per_peer_max * 4 / 5;
  options.dialled_per_peer_max =
      std::clamp<std::size_t>(per_peer / loop_count, 1, options.dialled_per_peer_max);
  return options;
}

cluster::LaneStatus lane_status(const net::TcpStatus& tcp) {
  cluster::LaneStatus status;
  status.is_tcp_enabled = tcp.is_enabled;
  status.problem = tcp.problem;
  status.fallback_count = static_cast<std::uint32_t>(tcp.fallbacks.size());
  if (!tcp.fallbacks.empty()) {
    status.fallback_peer = tcp.fallbacks.begin()->first;
    status.fallback_reason = tcp.fallbacks.begin()->second;
  }
  return status;
}

}  // namespace predastore::node
