#include "http/client_limiter.h"

#include "telemetry/log.h"

namespace predastore::http {
namespace {

// A transfer is slow if it waits for its client at this many samples in a row, and moves less than
// 64 KiB/s during that time.
constexpr int kSlowSamples = 3;
constexpr std::uint64_t kSlowBytes = kSlowSamples * 64UL * 1024;
constexpr Duration kRejectionLogInterval = 10s;

}  // namespace

Result<std::unique_ptr<ClientLease>> ClientLimiter::admit(const std::string& ip, Instant now) {
  if (limits_.applies_to && !limits_.applies_to(ip)) return std::unique_ptr<ClientLease>{};
  const std::lock_guard lock{mutex_};
  const auto client = clients_.try_emplace(ip).first;
  if (client->second.connections >= limits_.connections_max) {
    log_rejection("rejected a connection above the limit of one client address", ip, now);
    return ErrorCode::Unavailable;
  }
  ++client->second.connections;
  return std::make_unique<ClientLease>(shared_from_this(), client);
}

void ClientLimiter::log_rejection(const char* event, const std::string& ip, Instant now) {
  if (now < next_log_at_) return;
  next_log_at_ = now + kRejectionLogInterval;
  telemetry::log_warn(
      event,
      {{"remote", ip}, {"advice", "if this address is a proxy, add it to s3.trusted_proxies"}});
}

ClientLease::~ClientLease() {
  const std::lock_guard lock{limiter_->mutex_};
  if (is_slow_) --client_->second.slow_transfers;
  if (--client_->second.connections == 0) limiter_->clients_.erase(client_);
}

bool ClientLease::sample(bool is_waiting, std::uint64_t transferred_bytes, Instant now) {
  if (is_waiting && ++waiting_samples_ < kSlowSamples) return true;
  const bool is_slow = is_waiting && transferred_bytes - start_bytes_ < kSlowBytes;
  waiting_samples_ = 0;
  start_bytes_ = transferred_bytes;
  return is_slow == is_slow_ || set_slow(is_slow, now);
}

bool ClientLease::set_slow(bool is_slow, Instant now) {
  const std::lock_guard lock{limiter_->mutex_};
  std::size_t& count = client_->second.slow_transfers;
  if (is_slow && count >= limiter_->limits_.slow_transfers_max) {
    limiter_->log_rejection("closed a slow transfer above the limit of one client address",
                            client_->first, now);
    return false;
  }
  count = is_slow ? count + 1 : count - 1;
  is_slow_ = is_slow;
  return true;
}

}  // namespace predastore::http
