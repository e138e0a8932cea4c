#include "http/client_limiter.h"

#include <gtest/gtest.h>

namespace predastore::http {
namespace {

class ClientLimiterTest : public ::testing::Test {
 protected:
  std::unique_ptr<ClientLease> admit(const std::string& ip) {
    return limiter_->admit(ip, Instant{}).value();
  }
  // Whether the connection survives three seconds of waiting for its client.
  static bool survives(ClientLease& lease, std::uint64_t total_bytes) {
    bool is_open = true;
    for (int second = 0; second < 3; ++second) is_open = lease.sample(true, total_bytes, Instant{});
    return is_open;
  }

  std::shared_ptr<ClientLimiter> limiter_ = std::make_shared<ClientLimiter>(
      ClientLimits{2, 1, [](std::string_view ip) { return ip != "exempt"; }});
};

TEST_F(ClientLimiterTest, each_address_has_its_own_connections) {
  auto first = admit("a");
  const auto second = admit("a");
  EXPECT_FALSE(limiter_->admit("a", Instant{}));
  EXPECT_NE(admit("b"), nullptr);
  EXPECT_EQ(admit("exempt"), nullptr);
  first.reset();
  EXPECT_NE(admit("a"), nullptr);
}

TEST_F(ClientLimiterTest, a_slow_transfer_frees_its_slot_when_it_speeds_up_or_ends) {
  auto first = admit("a");
  const auto second = admit("a");
  EXPECT_TRUE(survives(*first, 0));
  EXPECT_TRUE(survives(*second, 1 << 20));
  EXPECT_FALSE(survives(*second, 1 << 20));
  EXPECT_TRUE(survives(*first, 1 << 20));
  EXPECT_TRUE(survives(*second, 1 << 20));
  EXPECT_TRUE(second->sample(false, 1 << 20, Instant{}));
  EXPECT_TRUE(survives(*first, 1 << 20));
  first.reset();
  EXPECT_TRUE(survives(*second, 1 << 20));
}

}  // namespace
}  // namespace predastore::http
