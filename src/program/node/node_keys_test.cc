// The key hierarchy on three nodes (node/testing/test_cluster.h).
#include <gtest/gtest.h>

#include <filesystem>

#include "features/features.h"
#include "node/testing/test_cluster.h"

namespace predastore::node {
namespace {

class NodeKeysTest : public testing::TestCluster {
 protected:
  void start_cluster() {
    adjust_ = [this](NodeOptions& options) {
      options.keyring_path = keyring_directory_ + options.config.node_name + ".keyring";
      options.first_level = first_level_;
    };
    if (keyring_directory_.empty()) keyring_directory_ = base_ + "/";
    run(start_all());
  }
  void TearDown() override {
    run(stop_all());
    TestCluster::TearDown();
  }

  template <class T>
  T result_of(Task<T> task) {
    return run_until_done(host_.loop, std::move(task));
  }
  kms::KeyManager& manager(std::size_t node) { return *nodes_[node]->features().keys; }
  Result<kms::DataKey> generate(std::size_t node, std::uint64_t incarnation,
                                const std::string& name = {}) {
    return result_of(nodes_[node]->key_service().generate(
        {"bucket", Incarnation{incarnation}, name}, now() + 60s));
  }
  bool unwraps(std::size_t node, const kms::DataKey& key) {
    const auto found = result_of(nodes_[node]->key_service().unwrap(key.wrapped, now() + 60s));
    return found && *found == key.plaintext;
  }
  std::string keyring_of(std::size_t node) const {
    const auto text = load_text(keyring_directory_ + config_of(node).node_name + ".keyring");
    return text ? *text : "";
  }

  std::string keyring_directory_;
  FeatureLevel first_level_ = kBuildFeatureLevel;
};

TEST_F(NodeKeysTest, bucket_keys_are_shared_by_nodes_and_separate_by_incarnation_and_master_key) {
  start_cluster();
  const kms::DataKey key = generate(0, 1).value();
  EXPECT_EQ(key.master_key, "default");
  EXPECT_TRUE(unwraps(1, key) && unwraps(2, key));
  EXPECT_EQ(generate(1, 1).value().wrapped.bucket_key_id, key.wrapped.bucket_key_id);

  EXPECT_EQ(generate(0, 1, "app").error().code, ErrorCode::NotFound);
  ASSERT_TRUE(result_of(manager(2).create_key({"app"}, now() + 60s)).has_value());
  for (const kms::DataKey& other : {generate(0, 2).value(), generate(0, 1, "app").value()}) {
    const kms::WrappedKey mixed{other.wrapped.bucket_key_id, key.wrapped.wrapped_key};
    EXPECT_EQ(result_of(nodes_[1]->key_service().unwrap(mixed, now() + 60s)).error().code,
              ErrorCode::Corruption);
  }
}

TEST_F(NodeKeysTest, a_version_is_retired_only_after_its_bucket_keys_were_rewrapped) {
  start_cluster();
  const kms::DataKey key = generate(0, 1).value();
  const kms::VersionName first{"default", 1};
  EXPECT_EQ(result_of(manager(0).retire(first, now() + 60s)).error().code, ErrorCode::Conflict);
  const kms::MasterKey master = result_of(manager(0).add_version({"default"}, now() + 60s)).value();
  EXPECT_EQ(result_of(manager(0).retire(first, now() + 60s)).error().code, ErrorCode::Conflict);

  const auto page = result_of(manager(0).catalog().list_bucket_keys({}, 10, now() + 60s)).value();
  ASSERT_EQ(page.keys.size(), 1U);
  EXPECT_TRUE(result_of(manager(1).rewrap(page.keys[0], now() + 60s)).value());
  EXPECT_FALSE(result_of(manager(1).rewrap(page.keys[0], now() + 60s)).value());
  ASSERT_TRUE(result_of(manager(0).retire(first, now() + 60s)).has_value());
  EXPECT_TRUE(result_of(await([&] {
    const std::string text = keyring_of(2);
    return text.find(master.versions[0].reference) == std::string::npos &&
           text.find(master.versions[1].reference) != std::string::npos;
  })));
  EXPECT_TRUE(unwraps(2, key));
}

TEST_F(NodeKeysTest, no_key_is_used_until_a_majority_of_voters_can_store_it) {
  keyring_directory_ = base_ + "/keys-";
  for (const char* name : {"n2", "n3"})
    std::filesystem::create_directory(keyring_directory_ + name + ".keyring");
  start_cluster();
  const Error error = generate(0, 1).error();
  EXPECT_EQ(error.code, ErrorCode::Unavailable);
  EXPECT_NE(error.detail.find("of 3 voters stored"), std::string::npos) << error.detail;
  EXPECT_TRUE(result_of(manager(0).catalog().list_keys(now() + 60s)).value().empty());

  std::filesystem::remove(keyring_directory_ + "n2.keyring");
  const auto created = result_of(manager(0).create_key({"default"}, now() + 60s));
  EXPECT_TRUE(created || created.error().code == ErrorCode::AlreadyExists);
  EXPECT_TRUE(unwraps(2, generate(0, 1).value()));
}

TEST_F(NodeKeysTest, a_cluster_from_an_older_release_waits_for_kms_init) {
  first_level_ = feature::kTcpLane;
  start_cluster();
  const Error error = generate(0, 1).error();
  EXPECT_EQ(error.code, ErrorCode::Unsupported);
  EXPECT_NE(error.detail.find("predastore kms init"), std::string::npos);
  EXPECT_EQ(keyring_of(0), "");
}

}  // namespace
}  // namespace predastore::node
