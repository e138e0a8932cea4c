#include "repair/jobs/copy_order.h"

#include <algorithm>

#include "model/wire.h"

namespace predastore::repair {
namespace {

// The fields that a ChunkTarget and a ChunkLayout have in common.
void chunk_fields(auto& io, auto& chunk) {
  io(chunk.object_id, chunk.chunk_index, chunk.rs.data_shards, chunk.rs.parity_shards,
     chunk.ring_epoch, chunk.placement_hash, chunk.write_epoch);
}

void md5_field(wire::Writer& out, const digest::Md5Stream& md5) { out(md5.save()); }

void md5_field(wire::Reader& in, digest::Md5Stream& md5) {
  std::string saved;
  in(saved);
  in.check(md5.restore(saved));
}

}  // namespace

constexpr auto kCopyOrderFields = [](auto& io, auto& order) {
  auto& target = order.target;
  io(order.source);
  chunk_fields(io, target);
  io(target.incarnation, target.compression);
  io.check(target.compression <= Compression::zstd);
  io.list(target.candidates, wire::Count32{}, io);
  md5_field(io, order.md5);
  if (io.has_more(!target.zones.empty())) io.items(target.zones, target.candidates.size(), io);
};

std::string encode_copy_order(const CopyOrder& order) {
  return wire::encode(kCopyOrderFields, order);
}

Result<CopyOrder> decode_copy_order(ByteSpan bytes) {
  return wire::decode<CopyOrder>(kCopyOrderFields, bytes, "malformed copy request");
}

constexpr auto kCopiedChunkFields = [](auto& io, auto& copied) {
  auto& layout = copied.layout;
  chunk_fields(io, layout);
  io(layout.size_bytes, layout.generation, layout.crc64nvme);
  io.items(layout.places, layout.rs.width(), [&](auto& place) {
    io(place.node, place.write_id, place.drive);
    io.flags(place.is_missing, place.is_stored);
  });
  md5_field(io, copied.md5);
  const auto has_receipt = [](const ShardPlace& place) { return !place.receipt.is_empty(); };
  if (!io.has_more(std::ranges::any_of(layout.places, has_receipt))) return;
  for (auto& place : layout.places) io(place.receipt.run, place.receipt.sequence);
};

std::string encode_copied_chunk(const CopiedChunk& copied) {
  PREDA_ASSERT(copied.layout.places.size() == copied.layout.rs.width());
  return wire::encode(kCopiedChunkFields, copied);
}

Result<CopiedChunk> decode_copied_chunk(ByteSpan bytes) {
  return wire::decode<CopiedChunk>(kCopiedChunkFields, bytes, "malformed copy response");
}

}  // namespace predastore::repair
