#include "repair/jobs/copy_order.h"

#include <cstdint>
#include <utility>

#include "base/codec.h"

namespace predastore::repair {
namespace {

constexpr std::uint8_t kPlaceIsMissing = 1;
constexpr std::uint8_t kPlaceIsStored = 2;

// The fields that a ChunkTarget and a ChunkLayout have in common.
template <class Chunk>
void put_chunk(Encoder& out, const Chunk& chunk) {
  out.raw(chunk.object_id.span()).le(chunk.chunk_index.value());
  out.le(chunk.rs.data_shards).le(chunk.rs.parity_shards);
  out.le(chunk.ring_epoch.value()).le(chunk.placement_hash).le(chunk.write_epoch.value());
}

ObjectId take_object_id(Decoder& in) {
  const ByteSpan id = in.raw(sizeof(ObjectId));
  return in.ok() ? ObjectId::from(id) : ObjectId{};
}

template <class Chunk>
void take_chunk(Decoder& in, Chunk& chunk) {
  chunk.object_id = take_object_id(in);
  chunk.chunk_index = ChunkIndex{in.le<std::uint32_t>()};
  chunk.rs.data_shards = in.le<std::uint8_t>();
  chunk.rs.parity_shards = in.le<std::uint8_t>();
  chunk.ring_epoch = RingEpoch{in.le<std::uint32_t>()};
  chunk.placement_hash = in.le<std::uint64_t>();
  chunk.write_epoch = WriteEpoch{in.le<std::uint64_t>()};
}

}  // namespace

std::string encode_copy_order(const CopyOrder& order) {
  const chunk::ChunkTarget& target = order.target;
  Encoder out;
  out.raw(order.source.span());
  put_chunk(out, target);
  out.le(target.incarnation.value()).le(static_cast<std::uint8_t>(target.compression));
  out.le(static_cast<std::uint32_t>(target.candidates.size()));
  for (const NodeId node : target.candidates) out.le(node.value());
  out.string(order.md5.save());
  for (const ring::Zone zone : target.zones) out.le(zone);
  return std::move(out).take();
}

Result<CopyOrder> decode_copy_order(ByteSpan bytes) {
  Decoder in{bytes};
  CopyOrder order;
  chunk::ChunkTarget& target = order.target;
  order.source = take_object_id(in);
  take_chunk(in, target);
  target.incarnation = Incarnation{in.le<std::uint64_t>()};
  target.compression = static_cast<Compression>(in.le<std::uint8_t>());
  const auto count = in.le<std::uint32_t>();
  for (std::uint32_t i = 0; i < count && in.ok(); ++i)
    target.candidates.emplace_back(in.le<std::uint64_t>());
  const bool has_md5 = order.md5.restore(in.string());
  const bool has_zones = in.ok() && !in.finished();
  for (std::uint32_t i = 0; has_zones && i < count && in.ok(); ++i)
    target.zones.push_back(in.le<ring::Zone>());
  if (!in.ok() || !has_md5 || target.compression > Compression::zstd)
    return make_error(ErrorCode::Corruption, "malformed copy request");
  return order;
}

std::string encode_copied_chunk(const CopiedChunk& copied) {
  const ChunkLayout& layout = copied.layout;
  PREDA_ASSERT(layout.places.size() == layout.rs.width());
  Encoder out;
  put_chunk(out, layout);
  out.le(layout.size_bytes).le(layout.generation.value()).le(layout.crc64nvme);
  for (const ShardPlace& place : layout.places) {
    out.le(place.node.value()).le(place.write_id.value()).le(place.drive.value());
    out.le(static_cast<std::uint8_t>((place.is_missing ? kPlaceIsMissing : 0) |
                                     (place.is_stored ? kPlaceIsStored : 0)));
  }
  out.string(copied.md5.save());
  return std::move(out).take();
}

Result<CopiedChunk> decode_copied_chunk(ByteSpan bytes) {
  Decoder in{bytes};
  CopiedChunk copied;
  ChunkLayout& layout = copied.layout;
  take_chunk(in, layout);
  layout.size_bytes = in.le<std::uint64_t>();
  layout.generation = Generation{in.le<std::uint32_t>()};
  layout.crc64nvme = in.le<std::uint64_t>();
  layout.places.resize(layout.rs.width());
  bool has_known_flags = true;
  for (ShardPlace& place : layout.places) {
    place.node = NodeId{in.le<std::uint64_t>()};
    place.write_id = WriteId{in.le<std::uint64_t>()};
    place.drive = ShortDriveId{in.le<std::uint64_t>()};
    const auto flags = in.le<std::uint8_t>();
    place.is_missing = (flags & kPlaceIsMissing) != 0;
    place.is_stored = (flags & kPlaceIsStored) != 0;
    has_known_flags = has_known_flags && flags <= (kPlaceIsMissing | kPlaceIsStored);
  }
  const bool has_md5 = copied.md5.restore(in.string());
  if (!in.ok() || !has_md5 || !has_known_flags)
    return make_error(ErrorCode::Corruption, "malformed copy response");
  return copied;
}

}  // namespace predastore::repair
