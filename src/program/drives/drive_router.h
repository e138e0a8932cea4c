#pragma once

#include <string>

#include "admin/drive_call.h"
#include "cluster/health/peers.h"
#include "cluster/members/registry.h"
#include "env/clock.h"
#include "rpc/rpc.h"

namespace predastore::drives {

class DriveManager;

// Delivers a drive command to the node that owns the drive. The caller has authorized it.
class DriveRouter {
 public:
  struct Parts {
    std::string node_name;
    const cluster::Registry& registry;
    cluster::Peers& peers;
    DriveManager& local;
    rpc::Client& client;
  };
  DriveRouter(Clock& clock, Parts parts) : clock_(clock), parts_(std::move(parts)) {}

  Task<Result<admin::api::DriveList>> execute(std::string node_name, admin::DriveCall call);
  Task<void> answer(rpc::Call call);

 private:
  Clock& clock_;
  Parts parts_;
};

}  // namespace predastore::drives
