#include "outbound/curl_multi.h"

#include <fcntl.h>
#include <unistd.h>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <utility>

namespace predastore::outbound {

using Descriptor = boost::asio::posix::stream_descriptor;

struct CurlMulti::Socket {
  // A duplicate: libcurl may close `fd` before it reports that, and the number may be reused.
  Descriptor descriptor;
  curl_socket_t fd;
  Transfer& transfer;
  int wanted_events;  // none after libcurl has withdrawn the socket
  int watched_events = 0;
};

CurlMulti::CurlMulti(Environment env, std::size_t connections_max)
    : env_(env), timer_(env.clock, [this] { act(CURL_SOCKET_TIMEOUT, 0); }) {
  curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &on_socket);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, static_cast<long>(connections_max));
}

CurlMulti::~CurlMulti() { curl_multi_cleanup(multi_); }

void CurlMulti::add(CURL* easy, Transfer& transfer) {
  transfers_[easy] = &transfer;
  if (curl_multi_add_handle(multi_, easy) != CURLM_OK) return transfer.on_done(CURLE_FAILED_INIT);
  act(CURL_SOCKET_TIMEOUT, 0);
}

void CurlMulti::remove(CURL* easy) {
  const auto entry = transfers_.extract(easy);
  if (entry.empty()) return;
  curl_multi_remove_handle(multi_, easy);
  std::erase_if(sockets_,
                [&](const auto& each) { return &each.second->transfer == entry.mapped(); });
}

void CurlMulti::resume(const Transfer& transfer) {
  for (const auto& [fd, socket] : sockets_) {
    if (&socket->transfer == &transfer) return serve(socket, socket->wanted_events);
  }
}

void CurlMulti::unpause(CURL* easy) {
  curl_easy_pause(easy, CURLPAUSE_CONT);
  act(CURL_SOCKET_TIMEOUT, 0);
}

void CurlMulti::abort_all() {
  for (const auto& [easy, transfer] : transfers_) transfer->on_done(CURLE_ABORTED_BY_CALLBACK);
}

int CurlMulti::on_socket(CURL* easy, curl_socket_t fd, int events, void* context, void*) {
  CurlMulti& self = *static_cast<CurlMulti*>(context);
  if (const auto old = self.sockets_.extract(fd)) old.mapped()->wanted_events = 0;
  const auto owner = self.transfers_.find(easy);
  if (owner == self.transfers_.end()) return 0;
  if (events == CURL_POLL_REMOVE) {
    self.without_socket_.push_back(easy);
    return 0;
  }
  auto socket =
      std::make_shared<Socket>(Descriptor{self.env_.executor}, fd, *owner->second, events);
  const int duplicate = ::fcntl(fd, F_DUPFD_CLOEXEC, 0);
  boost::system::error_code error;
  socket->descriptor.assign(duplicate, error);
  if (error) {
    if (duplicate >= 0) ::close(duplicate);
    owner->second->on_done(CURLE_FAILED_INIT);
  } else {
    self.watch(self.sockets_[fd] = std::move(socket));
  }
  return 0;
}

void CurlMulti::watch(const std::shared_ptr<Socket>& socket) {
  static_assert(CURL_POLL_IN == CURL_CSELECT_IN && CURL_POLL_OUT == CURL_CSELECT_OUT);
  for (const int event : {CURL_POLL_IN, CURL_POLL_OUT}) {
    if ((socket->wanted_events & ~socket->watched_events & event) == 0) continue;
    socket->watched_events |= event;
    socket->descriptor.async_wait(
        event == CURL_POLL_IN ? Descriptor::wait_read : Descriptor::wait_write,
        [this, event, weak = std::weak_ptr{socket}](boost::system::error_code) {
          const std::shared_ptr<Socket> ready = weak.lock();
          if (ready == nullptr) return;
          ready->watched_events &= ~event;
          // A server may reject an upload and close. Its response must be read before a write
          // fails.
          serve(ready, event | (ready->wanted_events & CURL_POLL_IN));
        });
  }
}

// libcurl reads one TLS record per call, so it is called until the socket or the reader is done.
void CurlMulti::serve(std::shared_ptr<Socket> socket, int events) {
  Transfer& transfer = socket->transfer;
  transfer.active_at = env_.clock.now();
  while (socket->wanted_events != 0 && transfer.is_awaited()) {
    const std::uint64_t bytes_before = transfer.received_bytes;
    act(socket->fd, events);
    if (transfer.received_bytes == bytes_before) return watch(socket);
  }
}

void CurlMulti::act(curl_socket_t fd, int events) {
  int count = 0;
  curl_multi_socket_action(multi_, fd, events, &count);
  while (const CURLMsg* done = curl_multi_info_read(multi_, &count))
    transfers_.at(done->easy_handle)->on_done(done->data.result);
  continue_connecting();
  long timeout_ms = -1;
  curl_multi_timeout(multi_, &timeout_ms);
  timer_.set(timeout_ms < 0 ? kNever : env_.clock.now() + std::chrono::milliseconds{timeout_ms});
}

// When an address times out, libcurl 7.88 sets no timer to try the next one. Unpausing sets one.
void CurlMulti::continue_connecting() {
  for (CURL* easy : std::exchange(without_socket_, {})) {
    if (!transfers_.contains(easy)) continue;
    curl_off_t connected_after_us = 0;
    curl_easy_getinfo(easy, CURLINFO_PRETRANSFER_TIME_T, &connected_after_us);
    if (connected_after_us != 0) continue;
    curl_easy_pause(easy, CURLPAUSE_RECV);
    curl_easy_pause(easy, CURLPAUSE_CONT);
  }
}

}  // namespace predastore::outbound
