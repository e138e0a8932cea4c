// The contract of transports, held against all of ours.
#include "net/testing/transport_contract.h"

#include "net/memory_transport.h"
#include "net/testing/ethernet.h"
#include "net/testing/offloaded_cluster.h"
#include "net/testing/quic_cluster.h"
#include "net/testing/tcp_cluster.h"

namespace predastore::net::testing {
namespace {

constexpr std::size_t kWindowBytes = 1024 * 1024;

class MemoryWorld final : public TransportWorld {
 public:
  MemoryWorld() {
    for (const NodeId node : {kAnna, kBert, kCleo}) nodes_[node] = network_.endpoint(node);
  }
  Environment env() override { return host_.environment(); }
  void run(Task<void> task) override { run_until_done(host_.loop, std::move(task)); }
  Transport& at(NodeId node) override { return *nodes_.at(node); }
  void gone(NodeId node) override { nodes_.at(node).reset(); }
  void back(NodeId node) override { nodes_[node] = network_.endpoint(node); }
  std::size_t in_flight_max_bytes() const override { return kWindowBytes + 64 * 1024; }

 private:
  ProductionHost host_{1};
  MemoryNetwork network_{host_.environment(), kWindowBytes};
  std::map<NodeId, std::unique_ptr<Transport>> nodes_;
};

// On a slow machine, generating the test data blocks the loop for longer than the default timeouts.
class PatientQuicWorld : public QuicCluster {
 public:
  explicit PatientQuicWorld(bool large_packets = true) : QuicCluster(large_packets) {
    for (const NodeId node : {kAnna, kBert}) {
      QuicOptions options = options_of(node);
      options.silence_max = options.idle_timeout = options.handshake_timeout = 45s;
      place(node, options);
    }
  }
};

// Has an MTU of 1500, where the test may create a network namespace. Anna's connection to Bert has
// carried enough data to use large packets.
class LargePacketWorld final : private Ethernet, public PatientQuicWorld {
 public:
  LargePacketWorld() { run(warm_up()); }

 private:
  Task<void> warm_up() {
    static const Buffer kBody = pattern(7 * 1024 * 1024, 1);
    const Instant deadline = env().clock.now() + 60s;
    TaskGroup tasks{env().executor, env().clock};
    tasks.spawn(echo_once(deadline));
    const auto answer = co_await ContractCase::ask(at(kAnna), kBert, kBody, Lane::data, deadline);
    PREDA_ASSERT(answer.has_value());
    (void)co_await tasks.join();
  }
  Task<void> echo_once(Instant deadline) {
    auto stream = co_await at(kBert).accept();
    if (stream) co_await ContractCase::echo(std::move(*stream), deadline);
  }
};

using Maker = std::function<std::unique_ptr<TransportWorld>()>;
const Maker kMemory = [] { return std::make_unique<MemoryWorld>(); };
const Maker kQuic = [] { return std::make_unique<PatientQuicWorld>(); };
const Maker kStandard = [] { return std::make_unique<PatientQuicWorld>(false); };
const Maker kLarge = [] { return std::make_unique<LargePacketWorld>(); };
const Maker kTcp = [] { return std::make_unique<TcpCluster>(kTlsShards); };
const Maker kUnencrypted = [] { return std::make_unique<TcpCluster>(kUnencryptedShards); };

INSTANTIATE_TEST_SUITE_P(memory, TransportContract, ::testing::Values(kMemory));
INSTANTIATE_TEST_SUITE_P(quic, TransportContract, ::testing::Values(kQuic));
INSTANTIATE_TEST_SUITE_P(standard_packets, TransportContract, ::testing::Values(kStandard));
INSTANTIATE_TEST_SUITE_P(large_packets, TransportContract, ::testing::Values(kLarge));
INSTANTIATE_TEST_SUITE_P(tcp, TransportContract, ::testing::Values(kTcp));
INSTANTIATE_TEST_SUITE_P(unencrypted, TransportContract, ::testing::Values(kUnencrypted));

Maker offloaded_for(Duration hold) {
  return [hold] { return std::make_unique<OffloadedCluster>(hold); };
}
// On the home loop, alternating, and on the thread.
INSTANTIATE_TEST_SUITE_P(offloaded, TransportContract,
                         ::testing::Values(offloaded_for(0s), offloaded_for(300us),
                                           offloaded_for(1h)));

}  // namespace
}  // namespace predastore::net::testing
