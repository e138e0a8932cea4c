#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "drives/copies/metadata_copies.h"
#include "node/node.h"

namespace predastore::node {

enum class ExitCause : std::uint8_t {
  failover,  // the next start uses a passive metadata copy
  diverged,  // a drive has appeared that knows newer metadata
  rejected,  // the cluster rejected the node's identity or metadata
  data_disk_failed,
};
const char* exit_message(ExitCause cause);

// The parts of a start that differ between a server process and the simulator. Outlives the node.
class Platform {
 public:
  struct Endpoint {
    net::Transport* transport = nullptr;
    net::Prober* prober = nullptr;
    std::optional<cluster::Presence> presence{};  // without an incarnation
  };

  virtual ~Platform() = default;
  // Empty: all drives use the files and threads of the environment.
  virtual drives::MakeDrive drive_factory() = 0;
  virtual raft::CopiesOptions copy_limits() const { return {}; }
  // Called when the metadata has been found. `config` names its directory.
  virtual Task<Result<Endpoint>> open_endpoint(Config config) = 0;
  // Adds the machine's resources to the options that follow from the configuration.
  virtual Result<void> equip(NodeOptions& options) = 0;
  // Ends the process without a shutdown. Returns only in the simulator.
  virtual void exit_process(ExitCause cause, const std::string& reason) = 0;
};

// Finds the newest metadata on the node's drives, and opens the node with it.
Task<Result<std::unique_ptr<Node>>> start_node(Environment env, Config config, Platform* platform);

// The second half of start_node(), for test fixtures that place the metadata themselves.
Task<Result<std::unique_ptr<Node>>> open_node_at(Environment env, drives::MetadataPlace place,
                                                 Platform* platform);

}  // namespace predastore::node
