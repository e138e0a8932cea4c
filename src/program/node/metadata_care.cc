#include "node/metadata_care.h"

#include <unistd.h>

#include <memory>
#include <utility>

#include "raft/copies/copies.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kLookInterval = 1s;
constexpr int kLooksBetweenTending = 3;
constexpr int kLooksToLeave = 15;

// Some room is free when this returns, even on a full file system.
ProductionHost& prepare(ProductionHost& host, const std::string& data_dir) {
  host.metadata.set_reserve(std::make_unique<SpaceReserve>(data_dir));
  host.metadata.monitor()->reserve()->tend();
  return host;
}

}  // namespace

MetadataCare::MetadataCare(ProductionHost& host, const std::string& data_dir, Leave leave)
    : host_(prepare(host, data_dir)),
      leave_(std::move(leave)),
      watchdog_(kLookInterval, [this] { look(); }) {}

void MetadataCare::equip(NodeOptions& options) {
  const std::shared_ptr<IoMonitor> monitor = host_.metadata.monitor();
  copies_ = options.copies.get();
  options.open_kv = [monitor](kv::RocksOptions rocks) {
    if (rocks.monitor == nullptr) rocks.monitor = monitor;
    return kv::open_rocks(std::move(rocks));
  };
  options.has_room = [monitor] { return monitor->reserve()->is_whole(); };
}

void MetadataCare::look() {
  const auto late = host_.metadata.monitor()->late();
  const raft::Copies* const copies = copies_;
  const bool can_fail_over = leave_ && copies != nullptr && copies->has_standby();
  if (late && can_fail_over && late_looks_ < kLooksToLeave) {
    if (late_looks_++ == 0) leave_("the metadata drive is not responding");
    return;
  }
  if (late) {
    telemetry::log_error(
        "stopped because the metadata drive is not responding",
        {{"call", late->what}, {"seconds", late->taken / std::chrono::seconds{1}}});
    telemetry::flush_log();
    ::_exit(1);
  }
  const bool lacks_means = host_.metadata.monitor()->lacks_means();
  if (lacks_means && !lacked_means_)
    telemetry::log_error("failed to use a metadata file; waiting for descriptors, memory or space");
  lacked_means_ = lacks_means;
  if (++looks_ % kLooksBetweenTending == 0) host_.metadata.tend_soon();
}

}  // namespace predastore::node
