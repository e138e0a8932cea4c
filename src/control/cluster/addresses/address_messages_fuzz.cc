#include <cstdint>

#include "base/assert.h"
#include "cluster/addresses/address_messages.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace cluster = predastore::cluster;
  const auto input = std::as_bytes(std::span{data, size});
  if (const auto request = cluster::decode_address_request(input))
    PREDA_ASSERT(cluster::encode_address_request(*request).size() <= size);
  if (const auto response = cluster::decode_address_response(input))
    PREDA_ASSERT(cluster::encode_address_response(*response).size() <= size);
  return 0;
}
