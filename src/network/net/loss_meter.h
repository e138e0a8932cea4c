#pragma once

#include <atomic>
#include <cstdint>

namespace predastore::net {

struct PacketCounts {
  std::uint64_t sent = 0;
  std::uint64_t resent = 0;  // included in `sent`
};

// Estimates the recent packet loss of QUIC from its retransmissions.
class LossMeter {
 public:
  void add(PacketCounts counts);  // any thread
  // Call these on one thread, and update() once a second. Samples fade within a few minutes.
  void update();
  // 0 unless the loss is high enough to limit throughput.
  std::uint32_t loss_permille() const;

 private:
  std::atomic<std::uint64_t> new_sent_ = 0;
  std::atomic<std::uint64_t> new_resent_ = 0;
  double sent_ = 0;
  double resent_ = 0;
};

}  // namespace predastore::net
