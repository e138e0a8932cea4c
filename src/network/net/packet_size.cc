#include "net/packet_size.h"

#include <algorithm>

namespace predastore::net {
namespace {

constexpr Duration kRowPause = 1s;
constexpr Duration kLastsMax = 10min;
constexpr int kTimesStuckMax = 3;
// Only a loopback device takes more than jumbo frames. Packets do not vanish in it, but processes
// that share a machine keep each other waiting.
constexpr std::size_t kNetworkMaxBytes = 9216;
constexpr int kTimesStuckMaxInside = 10;

}  // namespace

void PacketSizeLimit::update(Instant now, bool is_stuck, std::size_t usual_bytes) {
  if (is_lasting() && now >= lasts_until_) {  // large ones are tried again, on probation
    lasting_bytes_ = kUnlimited;
    times_stuck_ = kTimesStuckMaxInside;
    in_a_row_until_ = now + lasts_;
  }
  if (is_stuck == is_stuck_) return;
  is_stuck_ = is_stuck;
  if (!is_stuck) {
    in_a_row_until_ = now + kRowPause;
    return;
  }
  times_stuck_ = now < in_a_row_until_ ? times_stuck_ + 1 : 1;
  const std::size_t stuck_bytes = std::min(usual_bytes, lasting_bytes_);
  const int times_max = stuck_bytes > kNetworkMaxBytes ? kTimesStuckMaxInside : kTimesStuckMax;
  if (times_stuck_ < times_max || stuck_bytes <= kSmallBytes) return;
  lasting_bytes_ = stuck_bytes > kEthernetBytes ? kEthernetBytes : kSmallBytes;
  lasts_until_ = now + lasts_;
  lasts_ = std::min(lasts_ * 2, kLastsMax);
}

}  // namespace predastore::net
