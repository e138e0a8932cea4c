#include "shard/service/shard_server.h"

#include <algorithm>

#include "segment/record.h"
#include "shard/service/pool_reads.h"

namespace predastore::shard {
namespace {

constexpr Duration kDrainTimeout = 5s;

// So that an error is read before the stream goes away: what the peer still sends is thrown away
// until it stops.
Task<void> drain(net::Stream& stream, Instant deadline) {
  for (;;) {
    auto bytes = co_await stream.read(64 * 1024, deadline);
    if (!bytes || bytes->empty()) co_return;
  }
}

// A frame with its type and without its payload. Only the commit is shorter than a segment header,
// and nothing follows it, so one read usually suffices.
Task<Result<Buffer>> read_frame_header(net::Stream& stream, Instant deadline) {
  PREDA_CO_TRY(Buffer start, co_await stream.read(1 + kSegmentFrameSizeBytes, deadline));
  if (start.empty()) co_return make_error(ErrorCode::Unavailable, "the stream ended early");
  const auto type = std::to_integer<std::uint8_t>(start.bytes()[0]);
  if (type != kSegmentFrame && type != kCommitFrame && type != kYieldingCommitFrame)
    co_return make_error(ErrorCode::InvalidArgument, "unknown frame type");
  const std::size_t size_bytes =
      1 + (type == kSegmentFrame ? kSegmentFrameSizeBytes : kCommitFrameSizeBytes);
  if (start.size() >= size_bytes) co_return start.slice(0, size_bytes);
  PREDA_CO_TRY(Buffer rest,
               co_await rpc::read_exactly(stream, size_bytes - start.size(), deadline));
  BufferChain header{std::move(start)};
  header.append(std::move(rest));
  co_return header.flatten();
}

Result<PoolReads::Slot> admit_read(LocalShards& store, Pool pool) {
  PoolReads* const reads = store.pool_reads();
  if (reads == nullptr) return PoolReads::Slot{};
  return reads->admit(pool);
}

}  // namespace

void ShardServer::attach_transfers(rpc::Server& server) {
  server.handle(rpc::MessageType::fetch_shard,
                [this](rpc::Call call) { return serve_fetch(std::move(call)); });
  server.handle(rpc::MessageType::store_shard,
                [this](rpc::Call call) { return serve_store(std::move(call)); });
  server.handle(rpc::MessageType::store_shard_apart,
                [this](rpc::Call call) { return serve_store_apart(std::move(call)); });
}

void ShardServer::attach(rpc::Server& server) {
  attach_transfers(server);
  server.handle(rpc::MessageType::delete_shards,
                [this](rpc::Call call) { return serve_delete(std::move(call)); });
  server.handle(rpc::MessageType::stat_shards,
                [this](rpc::Call call) { return serve_stat(std::move(call)); });
}

Task<void> ShardServer::serve_fetch(rpc::Call call) {
  const auto request = decode_fetch_request(call.body());
  if (!request) {
    co_await call.answer(request.error());
    co_return;
  }
  const auto slot = admit_read(store_, request->key.pool);
  if (!slot) {
    co_await call.answer(slot.error());
    co_return;
  }
  auto records = co_await store_.fetch_records(request->key, request->write_id, request->first,
                                               request->count, call.deadline());
  if (!records) {
    co_await call.answer(records.error());
    co_return;
  }
  BufferChain body{Buffer::take(
      encode_fetch_head(records->crc32, static_cast<std::uint32_t>(records->bytes.size())))};
  body.append(records->bytes);
  // On a slow link the response outlasts the request's deadline; see rpc::call_idempotent. The peer
  // may be gone, so the budget is not held for longer than a stalled stream is.
  call.set_deadline(env_.clock.now() + idle_timeout_);
  co_await call.answer(std::move(body));
}

Task<void> ShardServer::serve_store(rpc::Call call) {
  const auto request = decode_store_request(call.body());
  if (request) {
    co_await receive_and_answer(std::move(call), *request, RoleSet{});
  } else {
    co_await refuse(std::move(call), request.error());
  }
}

Task<void> ShardServer::serve_store_apart(rpc::Call call) {
  const auto request = decode_store_apart_request(call.body());
  if (request) {
    co_await receive_and_answer(std::move(call), request->store, request->apart);
  } else {
    co_await refuse(std::move(call), request.error());
  }
}

Task<void> ShardServer::receive_and_answer(rpc::Call call, StoreRequest request, RoleSet apart) {
  auto stored = co_await receive_shard(call, request, apart);
  if (!stored) {
    co_await refuse(std::move(call), stored.error());
    co_return;
  }
  call.set_deadline(env_.clock.now() + idle_timeout_);
  co_await call.answer(*std::move(stored));
}

Task<void> ShardServer::refuse(rpc::Call call, Error error) {
  call.set_deadline(env_.clock.now() + idle_timeout_);
  co_await call.answer(std::move(error));
  co_await drain(call.stream(), env_.clock.now() + kDrainTimeout);
}

// The body of the answer.
Task<Result<BufferChain>> ShardServer::receive_shard(rpc::Call& call, StoreRequest request,
                                                     RoleSet apart) {
  // A slow drive leaves bytes unread, which must not block the writes to other pools.
  if (store_.pool_reads() != nullptr) call.stream().isolate();
  const Instant begin_by = env_.clock.now() + idle_timeout_;
  PREDA_CO_TRY(auto writer,
               co_await store_.begin_lazily(request.key, request.stamp, apart, begin_by));
  net::Stream& stream = call.stream();
  std::uint32_t segment_count = 0;
  std::uint32_t crc = 0;
  for (;;) {
    const Instant idle_deadline = env_.clock.now() + idle_timeout_;
    PREDA_CO_TRY(const Buffer header, co_await read_frame_header(stream, idle_deadline));
    const ByteSpan bytes = header.bytes().subspan(1);
    if (header.bytes()[0] != std::byte{kSegmentFrame}) {
      const bool yields = header.bytes()[0] == std::byte{kYieldingCommitFrame};
      PREDA_CO_TRY(const CommitFrame frame, decode_commit_frame(bytes));
      if (frame.segment_count != segment_count || frame.crc32 != crc) {
        co_return make_error(ErrorCode::Corruption,
                             "the commit does not match the received segments");
      }
      const auto left =
          std::min<Duration>(std::chrono::milliseconds{frame.remaining_ms}, std::chrono::hours{1});
      StoredApart stored{request.stamp.write_id, {}};
      const Instant deadline = env_.clock.now() + left;
      if (yields) {
        PREDA_CO_TRY(stored.write_id, co_await writer->commit_unless_stored(deadline));
      } else {
        PREDA_CO_CHECK(co_await writer->commit(deadline));
      }
      stored.receipt = writer->receipt();
      stored.drives = writer->drives();
      co_return BufferChain{Buffer::take(encode_stored_apart(stored))};
    }
    PREDA_CO_TRY(SegmentFrame frame, decode_segment_frame(bytes));
    PREDA_CO_TRY(frame.segment.stored,
                 co_await rpc::read_exactly(stream, frame.stored_size_bytes, idle_deadline));
    ++segment_count;
    crc = segment::extend_commit_crc(crc, frame.segment.crc32);
    std::vector<Segment> segments;
    segments.push_back(std::move(frame.segment));
    PREDA_CO_CHECK(co_await writer->append(std::move(segments), env_.clock.now() + idle_timeout_));
  }
}

Task<void> ShardServer::serve_delete(rpc::Call call) {
  auto removals = decode_delete_request(call.body());
  Result<void> removed;
  if (removals) {
    // Deletes use the read slots of the RPC server.
    const auto slot = admit_read(store_, removals->empty() ? Pool{} : removals->front().pool);
    if (!slot) {
      co_await call.answer(slot.error());
      co_return;
    }
    removed = co_await store_.remove(std::move(*removals), call.deadline());
  } else {
    removed = removals.error();
  }
  if (removed) {
    co_await call.answer(BufferChain{});
  } else {
    co_await call.answer(removed.error());
  }
}

Task<void> ShardServer::serve_stat(rpc::Call call) {
  const auto keys = decode_stat_request(call.body());
  if (!keys) {
    co_await call.answer(keys.error());
    co_return;
  }
  Encoder body;
  for (const PooledKey& key : *keys) {
    const auto slot = admit_read(store_, key.pool);
    if (!slot) {
      co_await call.answer(slot.error());
      co_return;
    }
    const auto info = co_await store_.stat(key, call.deadline());
    encode_stat_answer(body, info);
  }
  co_await call.answer(BufferChain{Buffer::take(std::move(body).take())});
}

}  // namespace predastore::shard
