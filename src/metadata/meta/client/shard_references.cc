#include "meta/shard_references.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "meta/client/requests.h"
#include "meta/service/answers.h"

namespace predastore::meta {
namespace {

Result<ReferencePage> reference_page_of(const pb::LayoutPage& response) {
  ReferencePage page;
  page.next_after = response.next_after();
  for (const pb::PoolShards& list : response.shards()) {
    PREDA_TRY(const Pool pool, Pool::from_stored(list.pool()));
    Decoder keys{as_bytes(list.keys())};
    for (const std::uint64_t write_id : list.write_ids()) {
      const ByteSpan id = keys.raw(sizeof(ObjectId));
      const ChunkIndex chunk{keys.be<std::uint32_t>()};
      const ShardRole role{keys.be<std::uint8_t>()};
      if (!keys.ok()) return broken_answer();
      page.shards.push_back({{ObjectId::from(id), chunk, role}, WriteId{write_id}, pool});
    }
    if (!keys.finished()) return broken_answer();
  }
  if (response.shards_size() > 1) std::ranges::sort(page.shards, {}, &ShardReference::key);
  return page;
}

}  // namespace

void append_references(const ChunkLayout& layout, NodeId node,
                       std::vector<ShardReference>& shards) {
  for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
    const ShardPlace& place = layout.places.at(role);
    if (!place.is_stored || place.is_missing || place.node != node) continue;
    shards.push_back(
        {{layout.object_id, layout.chunk_index, ShardRole{role}}, place.write_id, layout.pool});
  }
}

Task<Result<ReferencePage>> fetch_references(Client* client, NodeId node, std::string after,
                                             std::uint32_t scanned_max, Instant deadline) {
  pb::LayoutsOn request;
  request.set_node(node.value());
  request.set_after(std::move(after));
  request.set_scanned_max(scanned_max);
  request.set_only_shards(true);
  PREDA_CO_TRY(const auto response, co_await client->fetch(std::move(request), deadline));
  co_return reference_page_of(response);
}

}  // namespace predastore::meta
