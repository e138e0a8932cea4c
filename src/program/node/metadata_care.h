#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "env/host.h"
#include "env/watchdog.h"
#include "node/node.h"

namespace predastore::node {

// Looks after the file system that the metadata of this process lies on. When it is full, what is
// kept for that is given back, and nothing new is taken. When it does not answer, the process ends,
// and a service manager starts it again.
class MetadataCare {
 public:
  // Another drive may have a copy: `leave` is called on some thread before the end, which comes
  // some seconds later if it does not end the process itself. Empty: there is none.
  using Leave = std::function<void(const std::string& reason)>;

  // `host` outlives this. Before anything is opened in `data_dir`.
  MetadataCare(ProductionHost& host, const std::string& data_dir, Leave leave = {});

  // Gives the node's databases what they need of this machine.
  void equip(NodeOptions& options);

 private:
  void look();

  ProductionHost& host_;
  Leave leave_;
  std::atomic<const raft::Copies*> copies_ = nullptr;  // outlives this
  int looks_ = 0;
  int late_looks_ = 0;
  bool lacked_means_ = false;  // descriptors or memory, at the last look
  Watchdog watchdog_;
};

}  // namespace predastore::node
