#include "net/packet_size.h"

#include <gtest/gtest.h>

namespace predastore::net {
namespace {

constexpr std::size_t kJumbo = 8952;

TEST(PacketSizeLimitTest, a_busy_peer_gets_large_packets_again_at_once) {
  PacketSizeLimit limit;
  Instant now{100s};
  limit.update(now, false, kJumbo);
  EXPECT_GE(limit.max_bytes(), kJumbo);
  limit.update(now += 1s, true, kJumbo);
  EXPECT_EQ(limit.max_bytes(), PacketSizeLimit::kSmallBytes);
  limit.update(now += 3s, false, kJumbo);
  EXPECT_GE(limit.max_bytes(), kJumbo);
  limit.update(now += 1h, true, kJumbo);
  limit.update(now += 1s, false, kJumbo);
  EXPECT_GE(limit.max_bytes(), kJumbo);
}

TEST(PacketSizeLimitTest, a_path_that_became_narrow_gets_small_packets_and_is_tried_ever_less) {
  PacketSizeLimit limit;
  Instant now{100s};
  const auto get_stuck_and_free = [&] {
    limit.update(now += 200ms, true, kJumbo);
    EXPECT_EQ(limit.max_bytes(), PacketSizeLimit::kSmallBytes);
    limit.update(now += 50ms, false, kJumbo);
  };
  get_stuck_and_free();
  get_stuck_and_free();
  EXPECT_FALSE(limit.is_lasting());
  get_stuck_and_free();
  EXPECT_EQ(limit.max_bytes(), PacketSizeLimit::kEthernetBytes);
  get_stuck_and_free();
  EXPECT_EQ(limit.max_bytes(), PacketSizeLimit::kSmallBytes);
  // From now on one more try after a while, which costs one moment of silence.
  Duration waited = 0s;
  for (int i = 0; i < 3; ++i) {
    const Instant since = now;
    while (limit.is_lasting()) limit.update(now += 1s, false, kJumbo);
    EXPECT_GE(now - since, waited);
    waited = now - since;
    get_stuck_and_free();
    EXPECT_TRUE(limit.is_lasting());
  }
}

}  // namespace
}  // namespace predastore::net
