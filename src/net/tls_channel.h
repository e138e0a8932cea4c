#pragma once

#include <memory>
#include <optional>
#include <string>

#include "env/buffer_pool.h"
#include "env/sync.h"
#include "net/tcp_socket.h"
#include "net/tcp_tls.h"

namespace predastore::net {

// A TLS session on a non-blocking TCP socket. OpenSSL reads and writes buffers, so that one system
// call carries many records. The buffers belong to a pool, and an idle channel holds none. Owned
// by a shared_ptr and used on one loop.
class TlsChannel : public std::enable_shared_from_this<TlsChannel> {
 public:
  enum class Side : std::uint8_t { client, server };

  // The channel changes its key after sending `key_update_bytes`.
  TlsChannel(Clock& clock, TcpSocket socket, SSL_CTX* context, Side side,
             std::shared_ptr<BufferPool> buffers, std::uint64_t key_update_bytes);
  TlsChannel(const TlsChannel&) = delete;
  TlsChannel& operator=(const TlsChannel&) = delete;

  Task<Result<crypto::Holder>> handshake(Instant deadline);

  // Decrypts into `into` without waiting; 0 if nothing has arrived. The end of the TCP stream is an
  // error. Any error closes the channel.
  Result<std::size_t> read_some(MutableByteSpan into);
  // These return false at the deadline. They can return early, so the caller checks again.
  Task<bool> wait_readable(Instant deadline);
  Task<bool> wait_sent(Instant deadline) { return sent_.wait_until(deadline); }
  void wake_readers() { readable_.notify_all(); }

  bool has_room(std::size_t size_bytes) const;
  // Requires has_room(), except for a few frame headers. The bytes are sent by flush(), or in the
  // next turn of the loop.
  void write(ByteSpan bytes);
  // Sends what the socket accepts now, and the rest in the background.
  void flush();
  // Lets work that is already queued on the loop add to the next background flush.
  void postpone_flush() { is_flush_postponed_ = is_flush_posted_; }
  bool has_unsent() const { return output_.end > 0 || !staged_.empty(); }
  // A failed write leaves the channel open: the peer may have responded before it closed.
  const std::optional<Error>& write_error() const { return write_error_; }

  // Later reads and writes fail with `reason`. After close(), the kernel still delivers what it has
  // accepted; abort() discards that.
  void close(const Error& reason);
  void abort(const Error& reason);
  bool is_open() const { return !close_reason_; }
  const std::optional<Error>& close_reason() const { return close_reason_; }
  TcpSocket& socket() { return socket_; }

 private:
  // Ciphertext between `begin` and `end`.
  struct Queue {
    MutableBuffer memory;
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  static BIO* make_bio(TlsChannel* channel);
  std::size_t pull_ciphertext(MutableByteSpan into);
  bool push_ciphertext(ByteSpan bytes);
  void receive();
  void encrypt(ByteSpan bytes);
  void encrypt_staged();
  void post_flush();
  void flush_when_writable();
  void fail_write(const Error& reason);
  Error fail_tls();

  TcpSocket socket_;
  std::shared_ptr<BufferPool> buffers_;
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  Queue input_;
  Queue output_;
  std::string staged_;  // small writes, which share a record
  const std::uint64_t key_update_bytes_;
  std::uint64_t key_used_bytes_ = 0;
  bool is_starved_ = false;  // OpenSSL's last call stopped because the socket was empty
  bool is_read_armed_ = false;
  bool is_write_armed_ = false;
  bool is_flush_posted_ = false;
  bool is_flush_postponed_ = false;
  std::optional<Error> receive_error_;
  std::optional<Error> write_error_;
  std::optional<Error> close_reason_;
  Signal readable_;
  Signal sent_;
};

}  // namespace predastore::net
