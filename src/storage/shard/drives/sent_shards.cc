#include "shard/drives/sent_shards.h"

#include <algorithm>

namespace predastore::shard {

SentShards::Hold SentShards::take(const ShardKey& key, RoleSet apart, const DriveId& drive) {
  const Chunk chunk{key.object_id, key.chunk_index};
  std::list<Sent>& all = (*chunks_)[chunk];
  const bool is_taken = std::ranges::any_of(all, [&](const Sent& other) {
    return other.drive == drive && (apart.contains(other.role) || other.apart.contains(key.role));
  });
  if (is_taken) return nullptr;
  all.push_back({key.role, apart, drive});
  const auto sent = std::prev(all.end());
  // The list is never empty while one of its shards is held, so the references stay valid.
  const auto let_go = [chunks = chunks_, chunk, sent](void*) {
    const auto found = chunks->find(chunk);
    found->second.erase(sent);
    if (found->second.empty()) chunks->erase(found);
  };
  return {&*sent, let_go};
}

bool SentShards::is_any_sent_to(const DriveId& drive) const {
  return std::ranges::any_of(*chunks_, [&drive](const auto& chunk) {
    return std::ranges::find(chunk.second, drive, &Sent::drive) != chunk.second.end();
  });
}

}  // namespace predastore::shard
