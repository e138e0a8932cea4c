#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "env/environment.h"
#include "env/sync.h"
#include "shard/local_shards.h"

namespace predastore::shard {

// What the batching writers of one loop share.
struct WriteBatches {
  WriteBatches(Environment env, Executor home_loop, LocalShards& home_shards)
      : clock(env.clock),
        home(std::move(home_loop)),
        shards(home_shards),
        flushes(env.executor, env.clock) {}

  Clock& clock;
  Executor home;
  LocalShards& shards;                       // used on the home loop
  TaskGroup flushes;                         // started by timers
  std::map<Pool, std::uint64_t> held_bytes;  // a slow pool must not end the batching of others
};

// Writes a local shard from another loop. It passes segments to the home loop 2 MiB at a time and
// without copying them, because each call costs both loops a wake-up. A small shard takes one call.
// As with a remote writer, a later call may report the error of an append.
class BatchingWriter final : public ShardWriter {
 public:
  BatchingWriter(std::shared_ptr<WriteBatches> batches, PooledKey key, ShardStamp stamp,
                 RoleSet apart);
  ~BatchingWriter() override;
  BatchingWriter(const BatchingWriter&) = delete;
  BatchingWriter& operator=(const BatchingWriter&) = delete;

  // Selects a drive now, instead of with the first batch.
  Task<Result<void>> open(Instant deadline);

  Task<Result<void>> append(std::vector<Segment> segments, Instant deadline) override;
  Task<Result<void>> commit(Instant deadline) override;
  Task<Result<WriteId>> commit_unless_stored(Instant deadline) override;
  std::vector<ShardDrive> drives() const override;
  ShardReceipt receipt() const override;

 private:
  enum class Step : std::uint8_t { append, commit, commit_unless_stored };
  struct State;
  static Task<Result<void>> flush(std::shared_ptr<State> state, Step step, Instant deadline);
  static Task<Result<void>> run_at_home(State* state, std::vector<Segment> segments, Step step,
                                        Instant deadline);

  std::shared_ptr<State> state_;  // shared with a flush that outlives the writer
};

}  // namespace predastore::shard
