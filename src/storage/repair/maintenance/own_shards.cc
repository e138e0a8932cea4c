#include "repair/maintenance/own_shards.h"

#include <limits>

#include "base/codec.h"

namespace predastore::repair {

std::optional<ShardKey> key_before(ShardKey key) {
  if (key.role.value() > 0) {
    key.role = ShardRole{static_cast<std::uint8_t>(key.role.value() - 1)};
    return key;
  }
  key.role = ShardRole{std::numeric_limits<std::uint8_t>::max()};
  if (key.chunk_index.value() > 0) {
    key.chunk_index = ChunkIndex{key.chunk_index.value() - 1};
    return key;
  }
  key.chunk_index = ChunkIndex{std::numeric_limits<std::uint32_t>::max()};
  for (std::size_t i = key.object_id.bytes.size(); i-- > 0;) {
    std::byte& byte = key.object_id.bytes[i];
    const bool is_zero = byte == std::byte{0};
    byte = static_cast<std::byte>(std::to_integer<unsigned>(byte) - 1U);
    if (!is_zero) return key;
  }
  return std::nullopt;
}

// Ignores the pool: a shard that a layout references is kept on whichever drive it is.
bool is_named(const ChunkLayout& layout, NodeId node, const shard::ShardInfo& info) {
  if (info.key.role.value() >= layout.places.size()) return false;
  const ShardPlace& place = layout.places[info.key.role.value()];
  return place.is_stored && !place.is_missing && place.node == node &&
         place.write_id == info.stamp.write_id;
}

std::optional<ShardKey> last_shard_of(std::string_view chunk) {
  Decoder in{as_bytes(chunk)};
  const ByteSpan id = in.raw(sizeof(ObjectId));
  const ChunkIndex index{in.be<std::uint32_t>()};
  if (!in.finished()) return std::nullopt;
  return ShardKey{ObjectId::from(id), index, ShardRole{std::numeric_limits<std::uint8_t>::max()}};
}

std::string shard_cursor(const ShardKey& key) {
  return chunk_key(key.object_id, key.chunk_index) + static_cast<char>(key.role.value());
}

std::optional<ShardKey> shard_key_of(std::string_view cursor) {
  std::optional<ShardKey> key = last_shard_of(cursor.substr(0, cursor.size() - 1));
  if (key) key->role = ShardRole{static_cast<std::uint8_t>(cursor.back())};
  return key;
}

}  // namespace predastore::repair
