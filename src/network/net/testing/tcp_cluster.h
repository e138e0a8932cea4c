#pragma once

// Nodes on loopback whose data streams use the TCP lane.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "net/dual_transport.h"
#include "net/testing/quic_cluster.h"

namespace predastore::net::testing {

inline constexpr LaneSettings kTlsShards{true, false};
inline constexpr LaneSettings kUnencryptedShards{true, true};

// Opens Lane::data as Lane::shard, so that tests written for any transport exercise TCP.
class BulkTransport final : public Transport {
 public:
  explicit BulkTransport(std::unique_ptr<DualTransport> inner) : inner_(std::move(inner)) {}
  DualTransport& inner() { return *inner_; }

  void set_address(NodeId node, std::string address) override {
    inner_->set_address(node, std::move(address));
  }
  Task<Result<std::unique_ptr<Stream>>> open(NodeId peer, Lane lane, Instant deadline) override {
    auto stream = co_await inner_->open(peer, bulk_for_data(lane), deadline);
    if (stream && lane == Lane::data && must_use_tcp) {
      EXPECT_GT(inner_->tcp_status().stream_count, 0U);
    }
    co_return std::move(stream);
  }
  Task<Result<std::unique_ptr<Stream>>> accept() override { return inner_->accept(); }
  Task<void> stop() override { return inner_->stop(); }

  bool must_use_tcp = false;

 private:
  static Lane bulk_for_data(Lane lane) { return lane == Lane::data ? Lane::shard : lane; }

  std::unique_ptr<DualTransport> inner_;
};

class TcpCluster final : public TransportWorld {
 public:
  // Anna and Bert are connected. A slow machine does not make them fall back to QUIC.
  explicit TcpCluster(LaneSettings settings = kTlsShards) : settings_(settings) {
    for (const NodeId node : {kAnna, kBert, kCleo}) back(node);
    for (const auto& [from, to] : {std::pair{kAnna, kBert}, std::pair{kBert, kAnna}}) {
      connect_quic(from, to);
      nodes_.at(from)->must_use_tcp = true;
    }
  }
  ~TcpCluster() override {
    nodes_.clear();
    EXPECT_TRUE(eventually([this] { return lane_token_.use_count() == 1; }))
        << "a task of the TCP lane outlived its transport";
  }

  Environment env() override { return host_.environment(); }
  Loop& loop() { return host_.loop; }
  void run(Task<void> task) override { run_until_done(host_.loop, std::move(task)); }
  Transport& at(NodeId node) override { return *nodes_.at(node); }
  DualTransport& dual(NodeId node) { return nodes_.at(node)->inner(); }
  void gone(NodeId node) override {
    nodes_.at(node).reset();
    // A TCP read fails without a turn of the loop, which QUIC needs to notice the same failure.
    for (const auto& entry : nodes_) {
      if (!entry.second) continue;
      const QuicTransport& quic = entry.second->inner().quic();
      EXPECT_TRUE(eventually([&] { return !quic.connected_address(node); }));
    }
  }
  void back(NodeId node) override { place(node, options_of(node), tcp_options()); }
  // The kernel's buffers on both sides, and the batch that is not sent yet.
  std::size_t in_flight_max_bytes() const override { return std::size_t{12} * 1024 * 1024; }
  Lane reported_lane(Lane opened) const override {
    return opened == Lane::data ? Lane::shard : opened;
  }

  const crypto::CertificateAuthority& authority() const { return authority_; }
  const crypto::CertificatePair& identity_of(NodeId node) {
    if (!identities_.contains(node)) identities_[node] = authority_.issue(node, {}).value();
    return identities_[node];
  }
  QuicOptions options_of(NodeId node) {
    QuicOptions options;
    options.self = node;
    options.ca_pem = authority_.cert_pem();
    options.cert_pem = identity_of(node).cert_pem;
    options.key_pem = identity_of(node).key_pem;
    options.retry_after = 20ms;
    options.handshake_timeout = 30s;
    options.silence_max = 30s;
    options.idle_timeout = 60s;
    options.listen_port = ports_[node];
    return options;
  }
  static TcpOptions tcp_options() {
    TcpOptions options;
    options.connect_wait = 30s;
    options.check_interval = 10ms;
    options.key_update_bytes = 1024 * 1024;
    return options;
  }
  // Opens or replaces a node, with TCP enabled.
  void place(NodeId node, QuicOptions options, const TcpOptions& tcp) {
    options.name_of = [token = lane_token_](NodeId) { return *token; };
    // A free UDP port can be taken on TCP.
    do {
      nodes_[node].reset();
      auto opened = run_until_done(loop(), DualTransport::create(env(), loop().io(), options, tcp));
      nodes_[node] = std::make_unique<BulkTransport>(std::move(opened).value());
      dual(node).configure(settings_);
    } while (options.listen_port == 0 && !dual(node).tcp_status().problem.empty());
    ports_[node] = dual(node).quic().local_port();
    for (auto& [other, transport] : nodes_) {
      if (!transport || other == node) continue;
      transport->must_use_tcp = false;  // QUIC has to reconnect first
      transport->set_address(node, "127.0.0.1:" + std::to_string(ports_[node]));
      nodes_[node]->set_address(other, "127.0.0.1:" + std::to_string(ports_[other]));
    }
  }
  std::uint16_t port_of(NodeId node) { return ports_[node]; }

 private:
  bool eventually(const std::function<bool()>& condition) {
    Clock& clock = host_.loop.clock();
    const Instant deadline = clock.now() + 60s;
    // Tests call this inside a handler, whose posts only a nested poll() can see.
    while (!condition() && clock.now() < deadline) loop().io().poll();
    return condition();
  }
  // The TCP lane dials only peers that QUIC is connected to.
  void connect_quic(NodeId from, NodeId to) {
    auto stream = run_until_done(loop(), dual(from).open(to, Lane::data, env().clock.now() + 60s));
    EXPECT_TRUE(run_until_done(loop(), stream.value()->finish()));
    EXPECT_TRUE(run_until_done(loop(), dual(to).accept()));
  }

  LaneSettings settings_;
  ProductionHost host_{2};
  crypto::CertificateAuthority authority_ = make_authority();
  std::map<NodeId, crypto::CertificatePair> identities_;
  std::map<NodeId, std::uint16_t> ports_;
  // Every copy of a node's options holds it, so it shows whether any part of a lane still exists.
  std::shared_ptr<std::string> lane_token_ = std::make_shared<std::string>();
  std::map<NodeId, std::unique_ptr<BulkTransport>> nodes_;
};

}  // namespace predastore::net::testing
