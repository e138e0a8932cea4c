#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "model/ids.h"

namespace predastore::repair {

// A shard to be rebuilt on another node, because its own is down, full, or in a crowded zone.
struct Relocation {
  ShardRole role;
  NodeId from;
  NodeId to;
  friend bool operator==(const Relocation&, const Relocation&) = default;
};

// One chunk that a node is to repair, as the node that leads the healing asks for it.
struct RepairOrder {
  ObjectId object_id;
  ChunkIndex chunk_index;
  // Of the roles that are missing those whose nodes answer, a bit each: these can be built now.
  std::uint32_t buildable_roles = 0;
  std::uint64_t bytes_per_second = 0;  // of the chunk; 0: without a limit
  bool is_damaged = false;             // all of it is to be looked at, whoever is away
  std::vector<Relocation> relocations{};
  bool has_work() const { return buildable_roles != 0 || is_damaged || !relocations.empty(); }
  friend bool operator==(const RepairOrder&, const RepairOrder&) = default;
};

enum class RepairOutcome : std::uint8_t {
  repaired = 1,
  waiting = 2,       // a node of it is away, or it is being changed by another
  unrepairable = 3,  // damaged beyond what parity gives
  gone = 4,          // nothing names it any more
};
struct RepairAnswer {
  RepairOutcome outcome = RepairOutcome::waiting;
  std::uint8_t shards_good = 0;  // of an unrepairable one, as all its shards were read
  std::uint8_t shards_needed = 0;
  friend bool operator==(const RepairAnswer&, const RepairAnswer&) = default;
};

// Small chunks that one node repairs together (repair_group.h).
inline constexpr std::size_t kBatchChunksMax = 1024;
struct RepairBatch {
  std::uint8_t reads_at_once = 1;
  std::vector<RepairOrder> orders{};
};
using BatchAnswers = std::vector<std::optional<RepairAnswer>>;  // by order; none: it failed

// One chunk that a node is to move for a rebalance.
struct MoveOrder {
  ObjectId object_id;
  ChunkIndex chunk_index;
  Generation generation;         // of the layout, and
  RingEpoch ring_epoch;          // of the ring, that the move was planned on
  std::vector<NodeId> wanted{};  // by role
  friend bool operator==(const MoveOrder&, const MoveOrder&) = default;
};

// Little-endian. Order: {object id 32 bytes, chunk index u32, roles u32, bytes a second u64,
// damaged u8}, and if there are relocations {count u8, {role u8, from u64, to u64}}.
// Answer: {outcome u8, good u8, needed u8}. A later version appends; a reader ignores the rest.
std::string encode(const RepairOrder& order);
Result<RepairOrder> decode_repair_order(ByteSpan bytes);  // Corruption
std::string encode(const RepairAnswer& answer);
Result<RepairAnswer> decode_repair_answer(ByteSpan bytes);  // Corruption

// Batch: {reads u8, count u16, orders that always have their count of relocations}.
// Answers: {count u16, {succeeded u8, answer if it did}}.
std::string encode_repair_batch(const RepairBatch& batch);
Result<RepairBatch> decode_repair_batch(ByteSpan bytes);  // Corruption
std::string encode_batch_answers(const BatchAnswers& answers);
Result<BatchAnswers> decode_batch_answers(ByteSpan bytes);  // Corruption

// {object id 32 bytes, chunk index u32, generation u32, ring epoch u32, count u8, nodes u64 each}.
// The response is {transferred bytes u64}.
std::string encode_move_order(const MoveOrder& order);
Result<MoveOrder> decode_move_order(ByteSpan bytes);  // Corruption

}  // namespace predastore::repair
