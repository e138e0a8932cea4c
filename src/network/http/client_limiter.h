#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "env/clock.h"
#include "http/server.h"

// Inside http only: counts the connections and slow transfers of each client address.
namespace predastore::http {

class ClientLease;

// Shared by the loops of one port. Any thread.
class ClientLimiter : public std::enable_shared_from_this<ClientLimiter> {
 public:
  explicit ClientLimiter(ClientLimits limits) : limits_(std::move(limits)) {}

  // Null if the client is exempt. An error if it has reached its limit of connections.
  Result<std::unique_ptr<ClientLease>> admit(const std::string& ip, Instant now);

 private:
  friend class ClientLease;
  struct Use {
    std::size_t connections = 0;
    std::size_t slow_transfers = 0;
  };
  using Clients = std::map<std::string, Use>;

  void log_rejection(const char* event, const std::string& ip, Instant now);  // with the mutex

  const ClientLimits limits_;
  std::mutex mutex_;
  Clients clients_;
  Instant next_log_at_{};
};

// One connection of a client. Used on one loop at a time.
class ClientLease {
 public:
  static constexpr Duration kSampleInterval = 1s;

  ClientLease(std::shared_ptr<ClientLimiter> limiter, ClientLimiter::Clients::iterator client)
      : limiter_(std::move(limiter)), client_(client) {}
  ~ClientLease();
  ClientLease(const ClientLease&) = delete;
  ClientLease& operator=(const ClientLease&) = delete;

  // Call it every kSampleInterval. `is_waiting`: a request waits for the client. False if the
  // transfer has become slow, and the client has reached its limit of slow transfers.
  bool sample(bool is_waiting, std::uint64_t transferred_bytes, Instant now);

 private:
  bool set_slow(bool is_slow, Instant now);

  std::shared_ptr<ClientLimiter> limiter_;
  ClientLimiter::Clients::iterator client_;
  bool is_slow_ = false;
  int waiting_samples_ = 0;
  std::uint64_t start_bytes_ = 0;  // before those samples
};

}  // namespace predastore::http
