#include "base/assert.h"
#include "cluster/identity/group_memory.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace cluster = predastore::cluster;
  const predastore::ByteSpan bytes(reinterpret_cast<const std::byte*>(data), size);
  const auto memory = cluster::decode_group_memory(bytes);
  if (memory.has_value())
    PREDA_ASSERT(cluster::encode_group_memory(*memory) == predastore::as_text(bytes));
  predastore::Decoder in{bytes};
  const auto news = cluster::decode_group_news(in);
  if (news && in.finished()) {
    predastore::Encoder out;
    cluster::encode_group_news(out, *news);
    // The encoder omits a commit index of zero.
    if (out.str().size() < size) out.le(std::uint64_t{0});
    PREDA_ASSERT(out.str() == predastore::as_text(bytes));
  }
  return 0;
}
