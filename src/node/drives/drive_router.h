#pragma once

#include <string>

#include "admin/drive_call.h"
#include "env/clock.h"
#include "rpc/rpc.h"

namespace predastore::node {

class DriveManager;
class Node;

// Delivers a drive command to the node that owns the drive. The caller has authorized it.
class DriveRouter {
 public:
  DriveRouter(Clock& clock, Node& node, DriveManager& local, rpc::Client& client)
      : clock_(clock), node_(node), local_(local), client_(client) {}

  Task<Result<admin::api::DriveList>> execute(std::string node_name, admin::DriveCall call);
  Task<void> answer(rpc::Call call);

 private:
  Clock& clock_;
  Node& node_;
  DriveManager& local_;
  rpc::Client& client_;
};

}  // namespace predastore::node
