#include "net/tls_channel.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <system_error>

#include "net/tcp_failure.h"
#include "net/tcp_frames.h"

namespace predastore::net {
namespace {

constexpr std::size_t kQueueBytes = std::size_t{256} * 1024;
// The rest of the output queue is for record overhead, frame headers and alerts.
constexpr std::size_t kBatchBytes = kFrameDataMaxBytes + 8192;
// A smaller write is copied, which is cheaper than a separate record.
constexpr std::size_t kStagedMaxBytes = 2048;
// The three and five encrypted handshake records are padded beyond a jumbo frame, so that a path
// that drops full-size packets fails the handshake and not the requests.
constexpr std::size_t kClientPaddingBytes = 3072;
constexpr std::size_t kServerPaddingBytes = 2048;

Error errno_failure() { return make_tcp_failure(std::system_category().message(errno)); }

}  // namespace

TlsChannel::TlsChannel(Clock& clock, TcpSocket socket, SSL_CTX* context, Side side,
                       std::shared_ptr<BufferPool> buffers, std::uint64_t key_update_bytes)
    : socket_(std::move(socket)),
      buffers_(std::move(buffers)),
      ssl_(SSL_new(context), SSL_free),
      key_update_bytes_(key_update_bytes),
      readable_(clock),
      sent_(clock) {
  PREDA_ASSERT(ssl_ != nullptr);
  BIO* const bio = make_bio(this);
  SSL_set_bio(ssl_.get(), bio, bio);
  if (side == Side::client) {
    SSL_set_connect_state(ssl_.get());
    SSL_set_block_padding(ssl_.get(), kClientPaddingBytes);
  } else {
    SSL_set_accept_state(ssl_.get());
    SSL_set_block_padding(ssl_.get(), kServerPaddingBytes);
  }
}

// OpenSSL's own read-ahead is no alternative: it moves all buffered bytes after every record.
BIO* TlsChannel::make_bio(TlsChannel* channel) {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const created = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "lane");
    PREDA_ASSERT(created != nullptr);
    BIO_meth_set_read_ex(created, [](BIO* bio, char* into, std::size_t size, std::size_t* count) {
      auto* const self = static_cast<TlsChannel*>(BIO_get_data(bio));
      *count = self->pull_ciphertext(std::as_writable_bytes(std::span{into, size}));
      BIO_clear_retry_flags(bio);
      if (self->is_starved_) BIO_set_retry_read(bio);
      return *count > 0 ? 1 : 0;
    });
    BIO_meth_set_write_ex(
        created, [](BIO* bio, const char* from, std::size_t size, std::size_t* count) {
          auto* const self = static_cast<TlsChannel*>(BIO_get_data(bio));
          *count = self->push_ciphertext(std::as_bytes(std::span{from, size})) ? size : 0;
          return *count > 0 ? 1 : 0;
        });
    BIO_meth_set_ctrl(created, [](BIO*, int command, long, void*) {
      return command == BIO_CTRL_FLUSH ? 1L : 0L;
    });
    return created;
  }();
  BIO* const bio = BIO_new(method);
  PREDA_ASSERT(bio != nullptr);
  BIO_set_data(bio, channel);
  BIO_set_init(bio, 1);
  return bio;
}

Task<Result<crypto::Holder>> TlsChannel::handshake(Instant deadline) {
  while (is_open()) {
    is_starved_ = false;
    const bool is_done = SSL_do_handshake(ssl_.get()) == 1;
    if (!is_done && !is_starved_) co_return fail_tls();
    flush();
    if (write_error_) co_return *write_error_;
    if (is_done) {
      SSL_set_block_padding(ssl_.get(), 0);
      co_return authenticated_node(ssl_.get());
    }
    const bool is_in_time = co_await wait_readable(deadline);
    if (!is_in_time) co_return make_tcp_failure("timed out connecting");
  }
  co_return *close_reason_;
}

Result<std::size_t> TlsChannel::read_some(MutableByteSpan into) {
  if (close_reason_) return *close_reason_;
  std::size_t count = 0;
  is_starved_ = false;
  if (SSL_read_ex(ssl_.get(), into.data(), into.size(), &count) == 1) return count;
  if (is_starved_) return std::size_t{0};
  return fail_tls();
}

Error TlsChannel::fail_tls() {
  Error reason = receive_error_.value_or(make_tcp_failure(take_tls_error()));
  flush();  // the alert
  close(reason);
  return reason;
}

std::size_t TlsChannel::pull_ciphertext(MutableByteSpan into) {
  if (input_.end == 0) receive();
  const std::size_t count = std::min(into.size(), input_.end - input_.begin);
  if (count > 0) std::memcpy(into.data(), input_.memory.data() + input_.begin, count);
  input_.begin += count;
  if (input_.begin == input_.end) input_ = {};
  return count;
}

void TlsChannel::receive() {
  input_.memory = buffers_->take(kQueueBytes);
  const ssize_t count =
      ::recv(socket_.native_handle(), input_.memory.data(), kQueueBytes, MSG_DONTWAIT);
  if (count > 0) {
    input_.end = static_cast<std::size_t>(count);
  } else if (count == 0) {
    receive_error_ = make_tcp_failure("the peer closed the connection");
  } else if (errno == EAGAIN || errno == EINTR) {
    is_starved_ = true;
  } else {
    receive_error_ = errno_failure();
  }
}

Task<bool> TlsChannel::wait_readable(Instant deadline) {
  if (is_open() && !std::exchange(is_read_armed_, true)) {
    socket_.async_wait(TcpSocket::wait_read, [weak = weak_from_this()](boost::system::error_code) {
      const auto self = weak.lock();
      if (!self) return;
      self->is_read_armed_ = false;
      self->readable_.notify_all();
    });
  }
  return readable_.wait_until(deadline);
}

bool TlsChannel::has_room(std::size_t size_bytes) const {
  return output_.end + staged_.size() + size_bytes <= kBatchBytes;
}

void TlsChannel::write(ByteSpan bytes) {
  if (write_error_) return;
  if (staged_.size() + bytes.size() > kStagedMaxBytes) encrypt_staged();
  if (bytes.size() > kStagedMaxBytes) {
    encrypt(bytes);
  } else {
    staged_.append(as_text(bytes));
  }
  post_flush();
}

void TlsChannel::post_flush() {
  if (std::exchange(is_flush_posted_, true)) return;
  boost::asio::post(socket_.get_executor(), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->is_flush_posted_ = false;
    if (std::exchange(self->is_flush_postponed_, false)) {
      self->post_flush();
    } else {
      self->flush();
    }
  });
}

void TlsChannel::encrypt_staged() {
  if (!staged_.empty()) encrypt(as_bytes(staged_));
  staged_.clear();
}

void TlsChannel::encrypt(ByteSpan bytes) {
  if (write_error_) return;
  // RFC 8446, section 5.5, limits the use of one AES-GCM key. OpenSSL does not enforce that.
  key_used_bytes_ += bytes.size();
  bool is_ok = true;
  if (key_used_bytes_ > key_update_bytes_) {
    key_used_bytes_ = bytes.size();
    is_ok = SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED) == 1;
  }
  std::size_t count = 0;
  if (!is_ok || SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &count) != 1)
    fail_write(make_tcp_failure(take_tls_error()));
}

bool TlsChannel::push_ciphertext(ByteSpan bytes) {
  if (bytes.size() > kQueueBytes - output_.end) return false;
  if (output_.end == 0) output_.memory = buffers_->take(kQueueBytes);
  std::memcpy(output_.memory.data() + output_.end, bytes.data(), bytes.size());
  output_.end += bytes.size();
  return true;
}

void TlsChannel::flush() {
  encrypt_staged();
  if (write_error_ || is_write_armed_ || output_.end == 0) return;
  const ssize_t count = ::send(socket_.native_handle(), output_.memory.data() + output_.begin,
                               output_.end - output_.begin, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count < 0 && errno != EAGAIN && errno != EINTR) {
    fail_write(errno_failure());
    return;
  }
  if (count > 0) output_.begin += static_cast<std::size_t>(count);
  if (output_.begin < output_.end) {
    flush_when_writable();
    return;
  }
  output_ = {};
  sent_.notify_all();
}

void TlsChannel::flush_when_writable() {
  is_write_armed_ = true;
  socket_.async_wait(TcpSocket::wait_write, [weak = weak_from_this()](boost::system::error_code) {
    const auto self = weak.lock();
    if (!self) return;
    self->is_write_armed_ = false;
    self->flush();
  });
}

void TlsChannel::fail_write(const Error& reason) {
  if (!write_error_) write_error_ = reason;
  output_ = {};
  staged_.clear();
  sent_.notify_all();
  readable_.notify_all();
}

void TlsChannel::close(const Error& reason) {
  if (close_reason_) return;
  close_reason_ = reason;
  input_ = {};
  fail_write(reason);
  boost::system::error_code ignored;
  socket_.close(ignored);
}

void TlsChannel::abort(const Error& reason) {
  if (is_open()) abort_tcp(socket_);
  close(reason);
}

}  // namespace predastore::net
