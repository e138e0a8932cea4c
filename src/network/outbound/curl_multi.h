#pragma once

#include <curl/curl.h>

#include <map>
#include <memory>
#include <vector>

#include "env/environment.h"
#include "http/stream.h"

namespace predastore::outbound {

// Drives libcurl's transfers and connection pool on an event loop. It applies back-pressure by not
// serving the socket of a transfer that nobody waits for, which is cheaper than pausing it.
class CurlMulti {
 public:
  class Transfer {
   public:
    virtual ~Transfer() = default;
    virtual bool is_awaited() const = 0;
    virtual void on_done(CURLcode code) = 0;

    std::uint64_t received_bytes = 0;
    Instant active_at;  // when its socket was last served
  };

  CurlMulti(Environment env, std::size_t connections_max);
  ~CurlMulti();

  void add(CURL* easy, Transfer& transfer);
  void remove(CURL* easy);
  void resume(const Transfer& transfer);  // after it has become awaited again
  void unpause(CURL* easy);
  void abort_all();

 private:
  struct Socket;
  static int on_socket(CURL* easy, curl_socket_t fd, int events, void* context, void*);
  void watch(const std::shared_ptr<Socket>& socket);
  void serve(std::shared_ptr<Socket> socket, int events);
  void act(curl_socket_t fd, int events);
  void continue_connecting();

  Environment env_;
  http::Watchdog timer_;
  std::map<CURL*, Transfer*> transfers_;
  std::map<curl_socket_t, std::shared_ptr<Socket>> sockets_;
  std::vector<CURL*> without_socket_;
  CURLM* multi_ = curl_multi_init();
};

}  // namespace predastore::outbound
