#pragma once

#include <cstdint>
#include <vector>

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

}  // namespace predastore::cli
