#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "cluster/health/shard_locator.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace cluster = predastore::cluster;
  const predastore::ByteSpan bytes(reinterpret_cast<const std::byte*>(data), size);
  const std::string_view input = predastore::as_text(bytes);
  if (const auto shards = cluster::decode_locate_request(bytes))
    PREDA_ASSERT(input.starts_with(cluster::encode_locate_request(*shards)));
  if (const auto drives = cluster::decode_locate_response(bytes))
    PREDA_ASSERT(input.starts_with(cluster::encode_locate_response(*drives)));
  return 0;
}
