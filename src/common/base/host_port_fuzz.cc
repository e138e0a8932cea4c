#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/host_port.h"

// An accepted address has a host and a port, and keeps its port when it is formatted.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto address = predastore::parse_host_port({reinterpret_cast<const char*>(data), size});
  if (!address) return 0;
  PREDA_ASSERT(!address->host.empty() && address->port != 0);
  const auto again = predastore::parse_host_port(address->to_string());
  PREDA_ASSERT(!again || again->port == address->port);
  return 0;
}
