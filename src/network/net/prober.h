#pragma once

#include <string>

#include "base/result.h"
#include "env/clock.h"
#include "env/task.h"
#include "model/ids.h"

namespace predastore::net {

struct Listener {
  NodeId node;         // proved by its certificate
  std::string socket;  // the IP address and port that responded
};

// Finds out which node listens at an address. Used on the loop of its transport.
class Prober {
 public:
  virtual ~Prober() = default;
  // Completes a handshake with any admitted peer at "host:port", and sends no request.
  virtual Task<Result<Listener>> identify(std::string address, Instant deadline) = 0;
  // Whether the data connection that this side dialled is established.
  virtual bool is_connected(NodeId peer) const = 0;
};

}  // namespace predastore::net
