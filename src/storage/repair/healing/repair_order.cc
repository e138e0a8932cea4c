#include "repair/healing/repair_order.h"

#include "model/wire.h"

namespace predastore::repair {

constexpr auto kRepairOrderFields = [](auto& io, auto& order, bool is_in_batch = false) {
  io(order.object_id, order.chunk_index, order.buildable_roles, order.bytes_per_second);
  io.flags(order.is_damaged);
  if (!is_in_batch && !io.has_more(!order.relocations.empty())) return;
  io.list(order.relocations, wire::Count8{},
          [&](auto& each) { io(each.role, each.from, each.to); });
};

std::string encode(const RepairOrder& order) { return wire::encode(kRepairOrderFields, order); }

Result<RepairOrder> decode_repair_order(ByteSpan bytes) {
  return wire::decode<RepairOrder>(kRepairOrderFields, bytes, "malformed repair request");
}

constexpr auto kRepairAnswerFields = [](auto& io, auto& answer) {
  io(answer.outcome, answer.shards_good, answer.shards_needed);
  io.check(answer.outcome >= RepairOutcome::repaired && answer.outcome <= RepairOutcome::gone);
};

std::string encode(const RepairAnswer& answer) { return wire::encode(kRepairAnswerFields, answer); }

Result<RepairAnswer> decode_repair_answer(ByteSpan bytes) {
  return wire::decode<RepairAnswer>(kRepairAnswerFields, bytes, "malformed repair response");
}

constexpr auto kRepairBatchFields = [](auto& io, auto& batch) {
  io(batch.reads_at_once);
  io.check(batch.reads_at_once > 0);
  io.list(batch.orders, wire::Count16{kBatchChunksMax},
          [&](auto& order) { kRepairOrderFields(io, order, true); });
};

std::string encode_repair_batch(const RepairBatch& batch) {
  return wire::encode(kRepairBatchFields, batch);
}

Result<RepairBatch> decode_repair_batch(ByteSpan bytes) {
  return wire::decode<RepairBatch>(kRepairBatchFields, bytes, "malformed repair request");
}

constexpr auto kBatchAnswersFields = [](auto& io, auto& answers) {
  io.list(answers, wire::Count16{kBatchChunksMax}, [&](auto& answer) {
    bool has_succeeded = answer.has_value();
    io.flags(has_succeeded);
    if (!has_succeeded) return;
    io.set(answer, RepairAnswer{});
    kRepairAnswerFields(io, *answer);
  });
};

std::string encode_batch_answers(const BatchAnswers& answers) {
  return wire::encode(kBatchAnswersFields, answers);
}

Result<BatchAnswers> decode_batch_answers(ByteSpan bytes) {
  return wire::decode<BatchAnswers>(kBatchAnswersFields, bytes, "malformed repair response");
}

constexpr auto kMoveOrderFields = [](auto& io, auto& order) {
  io(order.object_id, order.chunk_index, order.generation, order.ring_epoch);
  io.list(order.wanted, wire::Count8{}, io);
};

std::string encode_move_order(const MoveOrder& order) {
  return wire::encode(kMoveOrderFields, order);
}

Result<MoveOrder> decode_move_order(ByteSpan bytes) {
  return wire::decode<MoveOrder>(kMoveOrderFields, bytes, "malformed move request");
}

}  // namespace predastore::repair
