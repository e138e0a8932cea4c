#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "chunk/chunk_service.h"
#include "chunk/stripe_cutter.h"
#include "chunk/write_plan.h"

namespace predastore::chunk {

// One attempt of a ChunkWriter to store all shards. Each role has a task, which opens the shard on
// its node or a substitute, hands over segments, and commits when no more come.
struct WriteAttempt : std::enable_shared_from_this<WriteAttempt> {
  // A role is held when its node failed a moment ago and the quorum can be had without it: its
  // first segments are kept in case another node fails now.
  enum class Phase { idle, held, writing, durable, failed };
  struct Queued {
    shard::Segment segment;
    Hold hold;
  };
  struct Role {
    explicit Role(Clock& clock) : wake(clock) {}
    NodeId node;
    WriteId write_id;
    ShortDriveId drive{};  // of a durable one, if the chunk is by drive
    ShardReceipt receipt;
    Phase phase = Phase::idle;
    bool is_discarded = false;  // it was durable for nothing
    bool is_outage = false;     // its node is full, but counts as down
    std::deque<Queued> queue;
    std::size_t in_append = 0;
    std::optional<Error> error;
    Signal wake;
  };

  WriteAttempt(ChunkService& chunk_service, ChunkTarget chunk_target, NodeFailures earlier);

  static Task<Result<void>> write(std::shared_ptr<WriteAttempt> self, Buffer bytes, Hold hold);
  // The layout has at least K shards, but check_result() may reject it.
  static Task<Result<ChunkLayout>> finish(std::shared_ptr<WriteAttempt> self);
  // After finish(): another attempt, if this one needs it and it can do better. Otherwise null.
  std::shared_ptr<WriteAttempt> successor();
  Result<void> check_result();

  RsConfig rs() const { return plan.rs(); }
  const Error* find_error(bool (*matches)(const Error&)) const;
  const Error* find_full_node() const;
  Error too_few_shards() const;
  std::size_t required_shards() const;
  std::size_t lost_count(bool with_held) const;
  Result<void> still_possible();
  void enqueue(std::size_t stripe_bytes, const Hold& hold);  // from the cutter
  bool has_room() const;
  bool is_settled() const;
  ChunkLayout layout() const;
  std::size_t count(Phase phase) const;
  void abandon();
  void discard_durable();

  shard::PooledKey key_of(std::size_t role) const;
  RoleSet apart_from(std::size_t role) const;
  void judge(std::size_t role, const Error* error);
  void give_up_misplaced();
  void note_lost_drives();
  void fail(std::size_t role, Error error);
  void use_held();
  void start(std::size_t role);
  Task<Result<std::unique_ptr<shard::ShardWriter>>> open(std::size_t role);
  Task<Result<void>> feed(std::size_t role, shard::ShardWriter& writer);
  static Task<void> run(std::shared_ptr<WriteAttempt> self, std::size_t role);

  ChunkService& service;
  const ChunkTarget target;
  const NodeFailures earlier_failures;
  NodeHealth& health;  // of the target's pool
  WritePlan plan;
  std::vector<std::unique_ptr<Role>> roles;
  // Of all roles (another one where a substitute takes over), so that a layout keeps it once.
  WriteId write_id;
  StripeCutter cutter;
  Hold cutter_hold;  // of a last piece that is shorter than a stripe
  std::uint64_t size_bytes = 0;
  std::uint32_t stripe_count = 0;
  std::uint64_t crc64nvme = 0;
  bool is_closed = false;
  bool is_abandoned = false;
  Signal progress;
};

}  // namespace predastore::chunk
