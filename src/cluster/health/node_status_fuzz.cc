#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "node/status/node_status.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace node = predastore::node;
  const predastore::ByteSpan bytes(reinterpret_cast<const std::byte*>(data), size);
  const auto status = node::decode_node_status(bytes);
  if (!status) return 0;
  const std::string encoded = node::encode_node_status(*status);
  const auto again = node::decode_node_status(predastore::as_bytes(encoded));
  PREDA_ASSERT(again && node::encode_node_status(*again) == encoded);
  return 0;
}
