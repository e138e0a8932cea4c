#pragma once

#include <atomic>
#include <list>
#include <memory>
#include <string>

#include "http/client_limiter.h"
#include "http/exchange.h"

// Inside http only: one connection of the server.
namespace predastore::http {

class Connection;

// Of one server. Any thread reads them.
struct ServerCounts {
  std::atomic<std::size_t> connections = 0;  // those included that are on their way to this server
  std::atomic<std::size_t> waiting = 0;      // of them: idle or unfinished
  std::atomic<std::size_t> serving = 0;      // of them: with a request under way
  std::atomic<std::uint64_t> accepted = 0;
  std::atomic<std::uint64_t> refused = 0;
  std::atomic<std::uint64_t> requests = 0;
  std::atomic<std::uint64_t> bad_requests = 0;
  std::atomic<std::uint64_t> timeouts = 0;
};

// See Server::share_large_transfers().
struct TransferBalance {
  const ServerCounts* other = nullptr;  // null: not in use
  std::size_t other_connections_max = 0;
  std::size_t large_connections = 0;  // on this loop, by their latest request
  std::size_t reconnects = 0;         // so many new connections go to the other loop
};

// What the connections of one server share. Used on its loop only.
struct ServerShared {
  ServerShared(Clock& the_clock, ServerOptions the_options, Handler the_handler)
      : clock(the_clock),
        options(std::move(the_options)),
        handler(std::move(the_handler)),
        standstill(the_clock),
        slow_requests_max(options.connections_max - options.connections_max / 4) {}

  Clock& clock;
  ServerOptions options;
  Handler handler;
  Standstill standstill;
  // Requests beyond this number use reserved connections and must send their bodies quickly, so
  // that slow uploads cannot occupy every connection. Set by the listening server's thread.
  std::atomic<std::size_t> slow_requests_max;
  std::string reloaded_client_cas;  // empty until reload_tls() changes them
  bool is_draining = false;
  ServerCounts stats;
  TransferBalance balance;
  std::list<Connection*> connections;
  // Between requests, and with a handshake or the head of a request that is not whole, or being
  // drained after a response; the longest waiting first. They make room for others when there are
  // too many connections.
  std::list<Connection*> idle;
  std::list<Connection*> unfinished;
};

class Connection {
 public:
  Connection(ServerShared& shared, std::unique_ptr<ByteStream> stream, std::string remote_address,
             bool is_tls, std::unique_ptr<ClientLease> lease);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Serves requests until the connection ends, for whatever reason.
  Task<void> run();
  void close_if_idle();
  void close_if_waiting();  // idle or unfinished
  Instant waits_since() const { return waits_since_; }
  void close() { stream_->close(); }
  bool has_dropped_ca() const;

 private:
  enum class HeadState { complete, closed, refused };

  Task<HeadState> read_head(std::size_t& size_bytes);
  Task<bool> serve_one(std::size_t head_size_bytes);
  Task<void> refuse(ParseFailure failure);
  Task<void> close_gently();
  void sample_progress();
  bool should_reconnect(std::uint64_t body_bytes);
  void set_large(bool is_large);
  enum class Waits { no, idle, unfinished };
  void set_waits(Waits waits);

  ServerShared& shared_;
  std::unique_ptr<ByteStream> stream_;
  InputBuffer input_;
  ExchangeContext context_;
  std::list<Connection*>::iterator place_;
  // One entry, which moves to a list of shared_ and back.
  std::list<Connection*> own_entry_{this};
  std::list<Connection*>::iterator entry_ = own_entry_.begin();
  Waits waits_ = Waits::no;
  Instant waits_since_{};
  bool is_first_ = true;
  bool is_large_ = false;
  std::unique_ptr<ClientLease> lease_;  // null: the client has no limits
  Watchdog sampler_;
  bool is_sampling_ = false;
};

}  // namespace predastore::http
