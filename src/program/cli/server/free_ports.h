#pragma once

#include <cstdint>
#include <vector>

#include "base/host_port.h"
#include "env/open_path.h"

namespace predastore::cli {

// Keeps the kernel from assigning loopback ports to other programs, for TCP and UDP. A socket with
// SO_REUSEADDR can still bind such a port, and receives all its traffic.
class PortReservations {
 public:
  Result<std::uint16_t> add();

 private:
  std::vector<Descriptor> sockets_;
};

// On loopback, for TCP or UDP.
bool is_port_in_use(std::uint16_t port);

// Fails if the port is in use or needs a privilege. `socket_type` is SOCK_STREAM or SOCK_DGRAM. An
// address that the machine lacks passes, because a server waits for it. Blocks for some seconds,
// because a killed process releases its ports late.
Result<void> check_can_listen(const HostPort& address, int socket_type);

}  // namespace predastore::cli
