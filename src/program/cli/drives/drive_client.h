#pragma once

#include <string>
#include <utility>

#include "admin/drive_call.h"
#include "config/config.h"
#include "env/host.h"

namespace predastore::cli {

// Sends drive commands to a node. On the node's own machine, it edits the configuration file for a
// server that is down, cannot write that file, or runs a release without the drive routes.
class DriveClient {
 public:
  // An empty `node` selects the node of `config`, on this machine.
  DriveClient(node::Config config, std::string node);

  Result<admin::api::DriveList> execute(const admin::DriveCall& call);
  void wait(Duration duration);

 private:
  Result<admin::api::DriveList> send(const admin::DriveCall& call);
  Result<admin::api::DriveList> edit_locally(const admin::DriveCall& call);

  ProductionHost host_{1};
  node::Config config_;
  bool is_local_;
  std::string node_;
};

}  // namespace predastore::cli
