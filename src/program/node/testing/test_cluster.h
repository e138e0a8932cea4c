#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/host.h"
#include "env/run_task.h"
#include "net/memory_transport.h"
#include "node/node.h"
#include "object/testing/bodies.h"

namespace predastore::node::testing {

inline std::string text_of(std::size_t size_bytes, int seed) {
  std::string text(size_bytes, '\0');
  for (std::size_t i = 0; i < size_bytes; ++i)
    text[i] = static_cast<char>((i * 131 + i / 251 + static_cast<std::size_t>(seed)) & 0xff);
  return text;
}

// Three nodes of real parts in one process, over a network in memory and files in a temporary
// directory.
class TestCluster : public ::testing::Test {
 public:  // the scenarios are free coroutines
  void SetUp() override {
    std::string path =
        (std::filesystem::temp_directory_path() / "predastore-node-test-XXXXXX").string();
    ASSERT_NE(::mkdtemp(path.data()), nullptr);
    base_ = path;
    network_ = std::make_unique<net::MemoryNetwork>(host_.environment());
  }
  void TearDown() override {
    nodes_.clear();
    transports_.clear();
    network_.reset();
    std::filesystem::remove_all(base_);
  }

  Config config_of(std::size_t index) const {
    Config config;
    config.cluster_id.bytes[0] = std::byte{7};
    for (std::uint64_t i = 1; i <= 3; ++i) {
      NodeEntry entry;
      entry.id = NodeId{i};
      entry.name = "n" + std::to_string(i);
      entry.cluster_address = "127.0.0.1:" + std::to_string(7700 + i);
      config.nodes.push_back(std::move(entry));
    }
    config.node_id = config.nodes[index].id;
    config.node_name = config.nodes[index].name;
    config.data_dir = base_ + "/" + config.node_name;
    config.limits.put_memory_bytes = config.limits.get_memory_bytes = 64U << 20;
    config.region = "us-east-1";
    return config;
  }

  Task<void> start(std::size_t index) {
    NodeOptions options;
    options.config = config_of(index);
    options.root_key =
        access::AccessKey{"AKIDOFTHETESTTEST", crypto::Secret{"a secret of tests"}, true};
    options.direct_io = false;
    options.shard_file_size_bytes = 512 * 1024;
    if (open_kv_) options.open_kv = open_kv_;
    if (adjust_) adjust_(options);
    transports_[index] = network_->endpoint(NodeId{index + 1});
    auto node = co_await Node::open(host_.environment(), *transports_[index], std::move(options));
    EXPECT_TRUE(node.has_value()) << node.error().to_string();
    if (!node) co_return;
    nodes_[index] = std::move(*node);
    running_.spawn(nodes_[index]->run());
  }
  Task<void> stop(std::size_t index) {
    co_await nodes_[index]->stop();
    nodes_[index].reset();
    transports_[index].reset();
  }
  Task<void> start_all() {
    nodes_.resize(3);
    transports_.resize(3);
    for (std::size_t i = 0; i < 3; ++i) co_await start(i);
    for (auto& node : nodes_) {
      const auto ready = co_await node->wait_until_ready(now() + 60s);
      EXPECT_TRUE(ready.has_value()) << ready.error().to_string();
    }
  }
  Task<void> stop_all() {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (nodes_[i]) co_await stop(i);
    }
    (void)co_await running_.join();
  }
  Instant now() { return host_.environment().clock.now(); }

  Task<void> make_bucket(Node& node) {
    BucketRecord bucket;
    bucket.name = "bucket";
    const auto made = co_await node.meta().create_bucket(std::move(bucket), now() + 30s);
    EXPECT_TRUE(made.has_value()) << made.error().to_string();
  }
  Task<Result<ObjectRecord>> put(Node& node, std::string key, std::string text) {
    object::testing::TextBody source{std::move(text)};
    source.is_announced = false;
    object::PutRequest request;
    request.bucket = "bucket";
    request.key = std::move(key);
    request.body = &source;
    co_return co_await node.objects().put(std::move(request));
  }
  Task<Result<std::string>> get(Node& node, std::string key) {
    PREDA_CO_TRY(auto reader, co_await node.objects().get("bucket", std::move(key)));
    object::testing::TextSink sink;
    ByteRange range;
    if (reader->record().size_bytes == 0) co_return std::string{};
    range.last = reader->record().size_bytes - 1;
    PREDA_CO_CHECK(co_await reader->send(range, sink));
    co_return std::move(sink.text);
  }
  Task<bool> await(std::function<bool()> condition) {
    const Instant deadline = now() + 120s;
    while (!condition() && now() < deadline) co_await sleep_for(host_.environment().clock, 20ms);
    co_return condition();
  }
  std::optional<std::size_t> leader() const {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (nodes_[i] && nodes_[i]->replica().status().role == raft::ReplicaRole::leader) return i;
    }
    return std::nullopt;
  }
  void run(Task<void> task) { run_until_done(host_.loop, std::move(task)); }

  std::function<void(NodeOptions&)> adjust_;
  OpenKv open_kv_;  // of nodes that are started from now on; empty: as in production
  ProductionHost host_{4};
  std::string base_;
  std::unique_ptr<net::MemoryNetwork> network_;
  std::vector<std::unique_ptr<net::Transport>> transports_;
  std::vector<std::unique_ptr<Node>> nodes_;
  TaskGroup running_{host_.environment().executor, host_.environment().clock};
};

}  // namespace predastore::node::testing
