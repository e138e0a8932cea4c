#include "repair/healing/repair_order.h"

#include "base/codec.h"

namespace predastore::repair {

std::string encode(const RepairOrder& order) {
  Encoder out;
  out.raw(order.object_id.span()).le(order.chunk_index.value());
  out.le(order.buildable_roles).le(order.bytes_per_second);
  out.le(static_cast<std::uint8_t>(order.is_damaged ? 1 : 0));
  if (!order.relocations.empty()) out.le(static_cast<std::uint8_t>(order.relocations.size()));
  for (const Relocation& each : order.relocations)
    out.le(each.role.value()).le(each.from.value()).le(each.to.value());
  return std::move(out).take();
}

Result<RepairOrder> decode_repair_order(ByteSpan bytes) {
  Decoder in{bytes};
  RepairOrder order;
  const ByteSpan id = in.raw(sizeof(ObjectId));
  order.chunk_index = ChunkIndex{in.le<std::uint32_t>()};
  order.buildable_roles = in.le<std::uint32_t>();
  order.bytes_per_second = in.le<std::uint64_t>();
  const auto damaged = in.le<std::uint8_t>();
  order.is_damaged = damaged == 1;
  const std::size_t count = in.ok() && !in.finished() ? in.le<std::uint8_t>() : std::size_t{0};
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    Relocation& each = order.relocations.emplace_back();
    each.role = ShardRole{in.le<std::uint8_t>()};
    each.from = NodeId{in.le<std::uint64_t>()};
    each.to = NodeId{in.le<std::uint64_t>()};
  }
  if (!in.ok() || damaged > 1) return make_error(ErrorCode::Corruption, "malformed repair request");
  order.object_id = ObjectId::from(id);
  return order;
}

std::string encode(const RepairAnswer& answer) {
  Encoder out;
  out.le(static_cast<std::uint8_t>(answer.outcome)).le(answer.shards_good);
  out.le(answer.shards_needed);
  return std::move(out).take();
}

Result<RepairAnswer> decode_repair_answer(ByteSpan bytes) {
  Decoder in{bytes};
  RepairAnswer answer;
  const auto outcome = in.le<std::uint8_t>();
  answer.shards_good = in.le<std::uint8_t>();
  answer.shards_needed = in.le<std::uint8_t>();
  if (!in.ok() || outcome < static_cast<std::uint8_t>(RepairOutcome::repaired) ||
      outcome > static_cast<std::uint8_t>(RepairOutcome::gone))
    return make_error(ErrorCode::Corruption, "malformed repair response");
  answer.outcome = static_cast<RepairOutcome>(outcome);
  return answer;
}

std::string encode_move_order(const MoveOrder& order) {
  Encoder out;
  out.raw(order.object_id.span()).le(order.chunk_index.value());
  out.le(order.generation.value()).le(order.ring_epoch.value());
  out.le(static_cast<std::uint8_t>(order.wanted.size()));
  for (const NodeId node : order.wanted) out.le(node.value());
  return std::move(out).take();
}

Result<MoveOrder> decode_move_order(ByteSpan bytes) {
  Decoder in{bytes};
  MoveOrder order;
  const ByteSpan id = in.raw(sizeof(ObjectId));
  order.chunk_index = ChunkIndex{in.le<std::uint32_t>()};
  order.generation = Generation{in.le<std::uint32_t>()};
  order.ring_epoch = RingEpoch{in.le<std::uint32_t>()};
  order.wanted.resize(in.le<std::uint8_t>());
  for (NodeId& node : order.wanted) node = NodeId{in.le<std::uint64_t>()};
  if (!in.ok()) return make_error(ErrorCode::Corruption, "malformed move request");
  order.object_id = ObjectId::from(id);
  return order;
}

}  // namespace predastore::repair
