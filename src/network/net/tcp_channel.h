#pragma once

#include <memory>
#include <optional>

#include "env/sync.h"
#include "net/tcp_socket.h"

namespace predastore::net {

// A byte stream on a non-blocking TCP socket; subclasses provide the record layer. Owned by a
// shared_ptr and used on one loop.
class TcpChannel : public std::enable_shared_from_this<TcpChannel> {
 public:
  TcpChannel(Clock& clock, TcpSocket socket)
      : socket_(std::move(socket)), readable_(clock), sent_(clock) {}
  TcpChannel(const TcpChannel&) = delete;
  TcpChannel& operator=(const TcpChannel&) = delete;
  virtual ~TcpChannel() = default;

  // Reads into `into` without waiting; after 0, call wait_readable(). The end of the TCP stream is
  // an error. Any error closes the channel.
  virtual Result<std::size_t> read_some(MutableByteSpan into) = 0;
  // These return false at the deadline. They can return early, so the caller checks again.
  Task<bool> wait_readable(Instant deadline);
  Task<bool> wait_sent(Instant deadline) { return sent_.wait_until(deadline); }
  void wake_readers() { readable_.notify_all(); }

  virtual bool has_room(std::size_t size_bytes) const = 0;
  // Requires has_room(), except for a few frame headers. The bytes are sent by flush(), or in the
  // next turn of the loop.
  virtual void write(ByteSpan bytes) = 0;
  // As write(), but the channel may keep a reference instead of a copy.
  virtual void write_buffer(const Buffer& bytes) { write(bytes); }
  // Sends what the socket accepts now, and the rest in the background.
  virtual void flush() = 0;
  // Lets work that is already queued on the loop add to the next background flush.
  void postpone_flush() { is_flush_postponed_ = is_flush_posted_; }
  virtual bool has_unsent() const = 0;
  // A failed write leaves the channel open: the peer may have responded before it closed.
  const std::optional<Error>& write_error() const { return write_error_; }

  // Later reads and writes fail with `reason`. After close(), the kernel still delivers what it has
  // accepted; abort() discards that.
  void close(const Error& reason);
  void abort(const Error& reason);
  bool is_open() const { return !close_reason_; }
  const std::optional<Error>& close_reason() const { return close_reason_; }
  TcpSocket& socket() { return socket_; }

 protected:
  // Fills `first` and then `second` with one system call. Returns 0 like read_some().
  Result<std::size_t> receive(MutableByteSpan first, MutableByteSpan second);
  bool can_send() const { return !write_error_ && !is_write_armed_; }
  // Returns the bytes that the socket accepted. If it is full, flush() is called again later.
  std::size_t send(std::span<iovec> pieces);
  void post_flush();
  void wake_writers() { sent_.notify_all(); }
  void fail_write(const Error& reason);
  virtual void discard_unsent() = 0;

 private:
  void flush_when_writable();

  TcpSocket socket_;
  bool is_drained_ = false;  // the last receive emptied the socket
  bool is_read_armed_ = false;
  bool is_write_armed_ = false;
  bool is_flush_posted_ = false;
  bool is_flush_postponed_ = false;
  std::optional<Error> write_error_;
  std::optional<Error> close_reason_;
  Signal readable_;
  Signal sent_;
};

}  // namespace predastore::net
