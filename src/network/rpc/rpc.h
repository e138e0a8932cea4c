#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "env/environment.h"
#include "env/sync.h"
#include "net/transport.h"
#include "rpc/message_type.h"

namespace predastore::rpc {

// A request is one bidirectional stream: header {type u16, version u16, length u32, remaining_ms
// u32, request_id u64}, all little-endian (remaining_ms 0: no deadline), then `length` bytes of
// body, then (store only) a raw stream of further bytes. The answer begins with {status u8, length
// u32}; with status 0 the body follows, otherwise u8 ErrorCode is the status (code + 1) and the
// body is its detail.
inline constexpr std::uint32_t kBodyMaxBytes = 16 * 1024 * 1024;

// One incoming request on the server. The handler answers exactly once, or destroys the call, which
// resets the stream.
class Call {
 public:
  Call(std::unique_ptr<net::Stream> stream, MessageType type, std::uint64_t request_id,
       Instant deadline, Buffer body);
  NodeId peer() const { return stream_->peer(); }
  MessageType type() const { return type_; }
  std::uint64_t request_id() const { return request_id_; }
  Instant deadline() const { return deadline_; }
  // For a stream that goes on longer than the request that began it: by when the answer must be
  // out.
  void set_deadline(Instant deadline) { deadline_ = deadline; }
  const Buffer& body() const { return body_; }
  net::Stream& stream() { return *stream_; }
  Task<void> answer(BufferChain body);
  Task<void> answer(Error error);

 private:
  std::unique_ptr<net::Stream> stream_;
  MessageType type_;
  std::uint64_t request_id_;
  Instant deadline_;
  Buffer body_;
};

using Handler = std::function<Task<void>(Call)>;

// Accepts streams until the transport stops and hands each request to the handler of its type.
// Each class of traffic has separate slots, so that no class can starve another: `in_flight_max`
// each for liveness and Raft, for metadata, and for shard reads; twice as many for the shard writes
// of each peer; a sixteenth for relayed reads. A request that gets no slot in time is rejected as
// overload. The transport's stream limits bound the number of waiting requests.
class Server {
 public:
  Server(Environment env, net::Transport& transport, std::size_t in_flight_max = 1024);
  // Serves the transport of another loop with the slots and the admission check of `home`, which
  // outlives this. While `is_stable` (any thread) returns true, an admission is reused for 100 ms.
  Server(Environment env, net::Transport& transport, Server& home, std::function<bool()> is_stable);
  void handle(MessageType type, Handler handler);  // once for each type, before run()
  // For a part that is reopened while the server runs, such as the Raft replica.
  void replace_handler(MessageType type, Handler handler) { handlers_[type] = std::move(handler); }
  // Requests of other types wait until serve_all(). Before run().
  void serve_only(MessageType type) { only_ = type; }
  void serve_all();
  // Asked before each request; its error is the answer. Empty: all are admitted.
  void admit_by(std::function<Result<void>(NodeId peer, MessageType type)> admits) {
    admits_ = std::move(admits);
  }
  Task<void> run();  // until transport.stop(); waits for what is in flight
  // Some node has begun a request here: the address that others have of this one is right.
  bool was_reached() const { return was_reached_; }

 private:
  class Shared;
  Server(Environment env, net::Transport& transport, std::shared_ptr<Shared> shared);
  Result<void> check_header(const net::Stream& stream, MessageType type, std::uint16_t version,
                            std::uint32_t size_bytes) const;
  Task<Result<void>> admit_for_other_loop(NodeId peer, MessageType type);
  Task<void> serve(std::unique_ptr<net::Stream> stream);
  Semaphore& slots_for(MessageType type, NodeId peer);

  Environment env_;
  net::Transport& transport_;
  std::shared_ptr<Shared> shared_;
  Server* home_ = nullptr;  // null on the home loop
  std::function<bool()> is_stable_;
  std::map<MessageType, Handler> handlers_;
  std::function<Result<void>(NodeId peer, MessageType type)> admits_;
  Semaphore control_slots_;
  Semaphore metadata_slots_;
  Semaphore read_slots_;
  Semaphore relay_slots_;
  std::map<NodeId, Semaphore> write_slots_;
  std::optional<MessageType> only_;
  Signal released_;
  TaskGroup tasks_;
  bool was_reached_ = false;
};

class Client {
 public:
  Client(Environment env, net::Transport& transport);
  // One request, one answer. TimedOut and Unavailable after the request may have arrived both leave
  // the outcome open.
  Task<Result<Buffer>> call(NodeId peer, MessageType type, BufferChain body, Instant deadline,
                            net::Lane lane = net::Lane::data);
  // Sends the request head and body and hands over the stream, for what follows raw.
  Task<Result<std::unique_ptr<net::Stream>>> begin(NodeId peer, MessageType type, BufferChain body,
                                                   Instant deadline,
                                                   net::Lane lane = net::Lane::data);

 private:
  Environment env_;
  net::Transport& transport_;
};

// Exactly `size_bytes` bytes of a stream (Unavailable when it ends before).
Task<Result<Buffer>> read_exactly(net::Stream& stream, std::size_t size_bytes, Instant deadline);
// The answer of a call begun with Client::begin: status, length, body.
Task<Result<Buffer>> read_answer(net::Stream& stream, Instant deadline);

}  // namespace predastore::rpc
