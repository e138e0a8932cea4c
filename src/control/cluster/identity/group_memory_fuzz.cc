#include "base/assert.h"
#include "cluster/identity/group_memory.h"
#include "cluster/identity/presence.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace cluster = predastore::cluster;
  const predastore::ByteSpan bytes(reinterpret_cast<const std::byte*>(data), size);
  const auto memory = cluster::decode_group_memory(bytes);
  if (memory.has_value())
    PREDA_ASSERT(cluster::encode_group_memory(*memory) == predastore::as_text(bytes));
  // The same input as the GroupNews at the end of a presence response.
  std::string message = cluster::encode_presence_answer({});
  message.append(predastore::as_text(bytes));
  if (const auto answer = cluster::decode_presence_answer(predastore::as_bytes(message)))
    PREDA_ASSERT(message.starts_with(cluster::encode_presence_answer(*answer)));
  return 0;
}
