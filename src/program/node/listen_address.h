#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "env/environment.h"

namespace predastore::node {

struct ListenAddress {
  std::string host;  // without brackets
  std::uint16_t port = 0;
};

// Of "host:port" and "[host]:port", whose form the configuration has checked.
ListenAddress split_address(const std::string& address);

// With the number of a name: its first IPv4 address that is one of this machine, else the first of
// IPv6. Waits until the name resolves and the machine has the address, which can be late at boot.
Task<ListenAddress> find_listen_address(Environment env, std::string address);
// The same without waiting, for a port that the node can do without.
Task<Result<ListenAddress>> try_listen_address(Environment env, std::string address);

// Checks the "host:port" at which other nodes will contact this machine. Blocks. InvalidArgument:
// the name resolves to a loopback address. Unavailable: this machine does not have the address at
// present.
Result<void> check_advertised_address(const std::string& address);

enum class PortKind : std::uint8_t { Tcp, Udp };

// A process that was killed keeps its ports until the kernel has closed all its files, which can
// take longer than the start of the next one. Waits for that, for some seconds; whether the port is
// free then is what listening on it tells.
Task<void> wait_for_port(Environment env, ListenAddress at, PortKind kind);

}  // namespace predastore::node
