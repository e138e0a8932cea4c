// ngtcp2 updates its keys after 2^23 packets. To request updates sooner, the linker routes this
// program's calls of ngtcp2_conn_read_pkt() through read_and_update_keys().
#include <ngtcp2/ngtcp2.h>

#include "net/testing/quic_cluster.h"

namespace predastore::net::testing {
namespace {

struct KeyUpdates {
  bool is_enabled = false;
  bool is_by_server = false;
  int count = 0;
};
thread_local KeyUpdates key_updates;

}  // namespace

using PacketReader = decltype(ngtcp2_conn_read_pkt_versioned);
PacketReader read_in_library __asm__("__real_ngtcp2_conn_read_pkt_versioned");
PacketReader read_and_update_keys __asm__("__wrap_ngtcp2_conn_read_pkt_versioned");

int read_and_update_keys(ngtcp2_conn* connection, const ngtcp2_path* path, int version,
                         const ngtcp2_pkt_info* info, const std::uint8_t* packet,
                         std::size_t size_bytes, ngtcp2_tstamp now) {
  const int code = read_in_library(connection, path, version, info, packet, size_bytes, now);
  // The library rejects an update until the peer has confirmed the previous one.
  if (code == 0 && key_updates.is_enabled && ngtcp2_conn_get_handshake_completed(connection) != 0 &&
      (ngtcp2_conn_is_server(connection) != 0) == key_updates.is_by_server &&
      ngtcp2_conn_initiate_key_update(connection, now) == 0)
    ++key_updates.count;
  return code;
}

TEST(QuicKeyUpdate, transfers_continue_while_either_side_updates_its_keys) {
  constexpr int kUpdates = 3;  // the key phase bit repeats after two
  for (const bool is_by_server : {false, true}) {
    ContractCase nodes{std::make_unique<QuicCluster>()};
    auto& cluster = static_cast<QuicCluster&>(*nodes.world);
    nodes.serve_echo(kBert);
    const Buffer bytes = pattern(300'000, 5);
    auto echo = run_until_done(cluster.loop(),
                               ContractCase::ask_patiently(nodes, cluster.at(kAnna), kBert, bytes));
    key_updates = {true, is_by_server, 0};
    const auto deadline = nodes.in(120s);
    while (echo && is_same(*echo, bytes) && key_updates.is_enabled) {
      key_updates.is_enabled = key_updates.count < kUpdates;  // one more echo uses the last keys
      echo = run_until_done(
          cluster.loop(), ContractCase::ask(cluster.at(kAnna), kBert, bytes, Lane::data, deadline));
    }
    EXPECT_TRUE(echo && is_same(*echo, bytes));
    EXPECT_GE(key_updates.count, kUpdates);
    key_updates = {};
    cluster.run(ContractCase::stop_all(nodes));
  }
}

}  // namespace predastore::net::testing
