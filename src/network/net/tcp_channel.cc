#include "net/tcp_channel.h"

#include <array>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <system_error>

#include "net/tcp_failure.h"

namespace predastore::net {
namespace {

Error errno_failure() { return make_tcp_failure(std::system_category().message(errno)); }

}  // namespace

Result<std::size_t> TcpChannel::receive(MutableByteSpan first, MutableByteSpan second) {
  // Saves a call that would almost always fail. wait_readable() reports bytes that arrived since.
  if (std::exchange(is_drained_, false)) return std::size_t{0};
  std::array<iovec, 2> pieces{{{first.data(), first.size()}, {second.data(), second.size()}}};
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  const ssize_t count = ::recvmsg(socket_.native_handle(), &message, MSG_DONTWAIT);
  if (count == 0) return make_tcp_failure("the peer closed the connection");
  if (count < 0 && errno != EAGAIN && errno != EINTR) return errno_failure();
  if (count < 0) return std::size_t{0};
  is_drained_ = std::cmp_less(count, first.size() + second.size());
  return static_cast<std::size_t>(count);
}

std::size_t TcpChannel::send(std::span<iovec> pieces) {
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  const ssize_t count = ::sendmsg(socket_.native_handle(), &message, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (count < 0 && errno != EAGAIN && errno != EINTR) {
    fail_write(errno_failure());
    return 0;
  }
  std::size_t offered_bytes = 0;
  for (const iovec& piece : pieces) offered_bytes += piece.iov_len;
  if (std::cmp_less(count, offered_bytes)) flush_when_writable();
  return count < 0 ? 0 : static_cast<std::size_t>(count);
}

Task<bool> TcpChannel::wait_readable(Instant deadline) {
  if (is_open() && !std::exchange(is_read_armed_, true)) {
    socket_.async_wait(TcpSocket::wait_read, [weak = weak_from_this()](boost::system::error_code) {
      const auto self = weak.lock();
      if (!self) return;
      self->is_read_armed_ = false;
      self->is_drained_ = false;
      self->readable_.notify_all();
    });
  }
  return readable_.wait_until(deadline);
}

void TcpChannel::post_flush() {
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

void TcpChannel::flush_when_writable() {
  is_write_armed_ = true;
  socket_.async_wait(TcpSocket::wait_write, [weak = weak_from_this()](boost::system::error_code) {
    const auto self = weak.lock();
    if (!self) return;
    self->is_write_armed_ = false;
    self->flush();
  });
}

void TcpChannel::fail_write(const Error& reason) {
  if (!write_error_) write_error_ = reason;
  discard_unsent();
  sent_.notify_all();
  readable_.notify_all();
}

void TcpChannel::close(const Error& reason) {
  if (close_reason_) return;
  close_reason_ = reason;
  fail_write(reason);
  boost::system::error_code ignored;
  socket_.close(ignored);
}

void TcpChannel::abort(const Error& reason) {
  if (is_open()) abort_tcp(socket_);
  close(reason);
}

}  // namespace predastore::net
