#include "net/loss_meter.h"

#include <gtest/gtest.h>

#include "net/testing/quic_cluster.h"
#include "net/testing/udp_relay.h"

namespace predastore::net::testing {
namespace {

TEST(LossMeter, only_substantial_and_recent_loss_is_reported) {
  const auto after = [](PacketCounts counts, int seconds) {
    LossMeter meter;
    meter.add(counts);
    for (int i = 0; i < seconds; ++i) meter.update();
    return meter.loss_permille();
  };
  EXPECT_EQ(after({50'000, 1000}, 1), 20U);
  EXPECT_EQ(after({50'000, 1000}, 60), 20U);
  EXPECT_EQ(after({50'000, 1000}, 600), 0U);
  EXPECT_EQ(after({1'000'000, 1000}, 1), 0U);
  EXPECT_EQ(after({20, 10}, 1), 0U);
}

TEST(LossMeter, quic_counts_the_packets_that_a_path_drops) {
  ContractCase common{std::make_unique<QuicCluster>()};
  auto& cluster = static_cast<QuicCluster&>(*common.world);
  QuicOptions options = cluster.options_of(kAnna);
  options.loss = std::make_shared<LossMeter>();
  cluster.place(kAnna, options);
  UdpRelay path{cluster.loop(), cluster.port_of(kBert)};
  path.set_fate([count = 0](UdpRelay::Way way, ByteSpan packet) mutable {
    const bool is_lost = way == UdpRelay::Way::to_server && ++count % 20 == 0;
    return is_lost || packet.size() > 1472 ? 0 : 1;
  });
  common.anna().set_address(kBert, path.address());
  common.serve_echo(kBert);
  EXPECT_TRUE(run_until_done(
      cluster.loop(),
      ContractCase::ask_patiently(common, common.anna(), kBert, pattern(3'000'000, 1))));
  options.loss->update();
  EXPECT_GE(options.loss->loss_permille(), 30U);
  EXPECT_LE(options.loss->loss_permille(), 300U);
  cluster.run(ContractCase::stop_all(common));
}

}  // namespace
}  // namespace predastore::net::testing
