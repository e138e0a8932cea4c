#include "shard/service/batching_writer.h"

#include <boost/asio/post.hpp>
#include <optional>

#include "env/call_on.h"
#include "model/limits.h"

namespace predastore::shard {
namespace {

// One run of the drive writer, so that every batch starts a write.
constexpr std::uint64_t kBatchBytes = std::uint64_t{2} * 1024 * 1024;
// Held segments are not in a drive's write budget yet. So a loop stops collecting at this size, and
// passes on the segments of a slow upload after this delay.
constexpr std::uint64_t kHeldMaxBytes = 6 * kBatchBytes;
constexpr Duration kBatchDelayMax = 500ms;

}  // namespace

struct BatchingWriter::State {
  State(std::shared_ptr<WriteBatches> of_loop, Pool pool)
      : batches(std::move(of_loop)),
        held_bytes(batches->held_bytes[pool]),
        flushed(batches->clock) {}
  ~State() {
    held_bytes -= pending_bytes;
    if (writer)
      boost::asio::post(batches->home,
                        [aborted = std::move(writer)]() mutable { aborted.reset(); });
  }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  void cancel_timer() {
    if (timer != 0) batches->clock.cancel(std::exchange(timer, 0));
  }

  std::shared_ptr<WriteBatches> batches;
  std::uint64_t& held_bytes;  // by all writers of the pool
  PooledKey key;
  ShardStamp stamp;
  RoleSet apart;
  std::vector<Segment> pending;
  std::uint64_t pending_bytes = 0;  // a short segment may keep a full buffer alive
  Clock::TimerId timer = 0;
  std::optional<Error> error;  // final
  bool is_flushing = false;
  Signal flushed;

  // The home loop uses these during a flush.
  std::unique_ptr<ShardWriter> writer;
  WriteId stored;
  std::vector<ShardDrive> drives;
  ShardReceipt receipt;
};

BatchingWriter::BatchingWriter(std::shared_ptr<WriteBatches> batches, PooledKey key,
                               ShardStamp stamp, RoleSet apart)
    : state_(std::make_shared<State>(std::move(batches), key.pool)) {
  state_->key = key;
  state_->stamp = stamp;
  state_->apart = apart;
}

BatchingWriter::~BatchingWriter() { state_->cancel_timer(); }

Task<Result<void>> BatchingWriter::open(Instant deadline) {
  return flush(state_, Step::append, deadline);
}

Task<Result<void>> BatchingWriter::append(std::vector<Segment> segments, Instant deadline) {
  State& state = *state_;
  WriteBatches& batches = *state.batches;
  if (state.error) co_return *state.error;
  state.pending_bytes += segments.size() * kSegmentSizeBytes;
  state.held_bytes += segments.size() * kSegmentSizeBytes;
  for (Segment& segment : segments) state.pending.push_back(std::move(segment));
  if (state.is_flushing || state.pending_bytes >= kBatchBytes || state.held_bytes > kHeldMaxBytes)
    co_return co_await flush(state_, Step::append, deadline);
  if (state.timer == 0) {
    state.timer = batches.clock.call_at(batches.clock.now() + kBatchDelayMax, [this, deadline] {
      state_->timer = 0;
      state_->batches->flushes.spawn(flush(state_, Step::append, deadline));
    });
  }
  co_return Result<void>{};
}

Task<Result<void>> BatchingWriter::commit(Instant deadline) {
  return flush(state_, Step::commit, deadline);
}

Task<Result<WriteId>> BatchingWriter::commit_unless_stored(Instant deadline) {
  PREDA_CO_CHECK(co_await flush(state_, Step::commit_unless_stored, deadline));
  co_return state_->stored;
}

std::vector<ShardDrive> BatchingWriter::drives() const { return state_->drives; }

ShardReceipt BatchingWriter::receipt() const { return state_->receipt; }

Task<Result<void>> BatchingWriter::flush(std::shared_ptr<State> state, Step step,
                                         Instant deadline) {
  state->cancel_timer();
  while (state->is_flushing && !state->error) {
    const bool is_in_time = co_await state->flushed.wait_until(deadline);
    if (!is_in_time)
      state->error = make_error(ErrorCode::TimedOut, "timed out waiting for the drive");
  }
  if (state->error) co_return *state->error;
  state->is_flushing = true;
  std::vector<Segment> segments = std::exchange(state->pending, {});
  const std::uint64_t size_bytes = std::exchange(state->pending_bytes, 0);
  auto call = [&] { return run_at_home(state.get(), std::move(segments), step, deadline); };
  Result<void> result = co_await call_on(state->batches->home, std::move(call));
  state->held_bytes -= size_bytes;
  if (!result) {
    state->error = result.error();
  } else if (step != Step::append) {
    state->error = make_error(ErrorCode::InvalidArgument, "the shard is already committed");
  }
  state->is_flushing = false;
  state->flushed.notify_all();
  co_return result;
}

Task<Result<void>> BatchingWriter::run_at_home(State* state, std::vector<Segment> segments,
                                               Step step, Instant deadline) {
  if (!state->writer) {
    LocalShards& shards = state->batches->shards;
    PREDA_CO_TRY(state->writer,
                 co_await shards.begin(state->key, state->stamp, state->apart, deadline));
  }
  if (!segments.empty()) {
    PREDA_CO_CHECK(co_await state->writer->append(std::move(segments), deadline));
  }
  if (step == Step::append) co_return Result<void>{};
  if (step == Step::commit) {
    PREDA_CO_CHECK(co_await state->writer->commit(deadline));
  } else {
    PREDA_CO_TRY(state->stored, co_await state->writer->commit_unless_stored(deadline));
  }
  state->drives = state->writer->drives();
  state->receipt = state->writer->receipt();
  state->writer.reset();
  co_return Result<void>{};
}

}  // namespace predastore::shard
