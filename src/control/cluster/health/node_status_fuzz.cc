#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "cluster/health/node_status.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace cluster = predastore::cluster;
  const predastore::ByteSpan bytes(reinterpret_cast<const std::byte*>(data), size);
  const auto status = cluster::decode_node_status(bytes);
  if (!status) return 0;
  const std::string encoded = cluster::encode_node_status(*status);
  const auto again = cluster::decode_node_status(predastore::as_bytes(encoded));
  PREDA_ASSERT(again && cluster::encode_node_status(*again) == encoded);
  return 0;
}
