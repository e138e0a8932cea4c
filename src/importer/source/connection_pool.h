#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <unordered_set>

#include "env/sync.h"
#include "http/connector.h"

namespace predastore::importer::s3source {

Error stopped_error();

// Admits callers in the order of arrival. Unlike a Semaphore, it has a variable limit and can be
// closed.
class Gate {
 public:
  struct Leave {
    void operator()(Gate* gate) const;
  };
  using Permit = std::unique_ptr<Gate, Leave>;

  Gate(Clock& clock, std::size_t limit) : changed_(clock), limit_(limit) {}

  // Has no deadline: the holders' own timeouts bound the wait. Cancelled after close().
  Task<Result<Permit>> enter();
  Permit enter_beyond_limit();
  void set_limit(std::size_t limit);
  void close();

  std::size_t limit() const { return limit_; }
  std::size_t holders() const { return holders_; }

 private:
  void admit();

  Signal changed_;
  std::size_t limit_;
  std::size_t holders_ = 0;
  std::uint64_t tickets_issued_ = 0;
  std::uint64_t tickets_admitted_ = 0;
  bool is_closed_ = false;
};

// Limits the requests that await a response. Throttling halves the limit, and each full round of
// other responses raises it by one. Open bodies do not count, so their holders cannot block others.
class RequestWindow {
 public:
  RequestWindow(Clock& clock, std::size_t limit_max)
      : gate_(clock, limit_max), limit_max_(limit_max) {}

  Gate& gate() { return gate_; }
  std::uint64_t epoch() const { return epoch_; }
  // `sent_in` is the epoch() in which the request was sent: a burst of rejections counts once.
  void on_throttled(std::uint64_t sent_in);
  void on_served();

 private:
  Gate gate_;
  std::size_t limit_max_;
  std::size_t served_ = 0;
  std::uint64_t epoch_ = 0;
};

class ConnectionPool;

// A slot of the pool. On destruction, a connection without unread data returns to the pool.
class PooledConnection {
 public:
  PooledConnection(ConnectionPool& pool, Gate::Permit slot, std::string subdomain);
  ~PooledConnection();
  PooledConnection(const PooledConnection&) = delete;
  PooledConnection& operator=(const PooledConnection&) = delete;

  Task<Result<void>> open();  // takes an idle connection, or connects
  // After a reused connection has failed. Also closes the idle ones, which are older.
  Task<Result<void>> reopen();
  bool is_reused() const { return is_reused_; }
  http::Client& client() { return *client_; }
  void close();

 private:
  ConnectionPool& pool_;
  Gate::Permit slot_;
  std::string subdomain_;  // empty, or with its final dot
  std::unique_ptr<http::Client> client_;
  bool is_reused_ = false;
};

// Keep-alive connections to one server and its subdomains.
class ConnectionPool {
 public:
  struct Target {
    HostPort server;
    http::ClientOptions client;
  };

  ConnectionPool(Environment env, Target target, std::size_t connections_max)
      : env_(env), target_(std::move(target)), slots_(env.clock, connections_max) {}

  // Errors as of Connector::create, and Cancelled after stop().
  Result<std::shared_ptr<http::Connector>> connector_for(const std::string& subdomain);
  Gate& slots() { return slots_; }
  void stop();  // interrupts all connections, and all who wait for one

 private:
  friend class PooledConnection;
  struct Idle {
    std::unique_ptr<http::Client> client;
    Instant since;
    std::string subdomain;
  };

  Environment env_;
  Target target_;
  std::map<std::string, std::shared_ptr<http::Connector>> connectors_;  // by subdomain
  bool is_stopped_ = false;
  Gate slots_;
  std::deque<Idle> idle_;  // oldest first
  std::unordered_set<PooledConnection*> in_use_;
};

}  // namespace predastore::importer::s3source
