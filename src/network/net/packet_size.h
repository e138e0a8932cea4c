#pragma once

#include <cstddef>
#include <limits>

#include "env/clock.h"

namespace predastore::net {

// Notices that a path takes only smaller packets than it did (a VPN, a new route): large ones
// vanish without a word while small ones arrive (RFC 8899, 4.3). QUIC's own search for the largest
// size only ever goes up.
//
// When bytes of a stream stay unacknowledged for long, packets become small at once, which costs
// nothing, because nothing was getting through. If that helps and large ones then get stuck again,
// they stay small for a while, longer each time. A peer that was only busy gets stuck once.
class PacketSizeLimit {
 public:
  static constexpr std::size_t kSmallBytes = 1200;     // every path of QUIC carries these
  static constexpr std::size_t kEthernetBytes = 1452;  // tried first below jumbo frames

  // `usual_bytes` is what the path was found to carry.
  void update(Instant now, bool is_stuck, std::size_t usual_bytes);
  std::size_t max_bytes() const { return is_stuck_ ? kSmallBytes : lasting_bytes_; }
  bool is_lasting() const { return lasting_bytes_ != kUnlimited; }

 private:
  static constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();

  bool is_stuck_ = false;
  std::size_t lasting_bytes_ = kUnlimited;
  Instant lasts_until_{};
  Instant in_a_row_until_{};  // stuck again before then: it may be the size
  int times_stuck_ = 0;       // in a row
  Duration lasts_ = 10s;
};

}  // namespace predastore::net
