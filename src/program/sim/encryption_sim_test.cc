// Encrypted writes, and the rotation and retirement of master keys, under crashes and partitions.
#include "admin/api/kms.h"
#include "sim/testing/api_cluster.h"
#include "sim/testing/seeds.h"

namespace predastore::sim {
namespace {

class SimulatedEncryption : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  // Each new bucket needs a new bucket key. Requests may fail; only acknowledged ones count.
  void write_to_new_bucket() {
    const std::string bucket = "/bucket" + std::to_string(++bucket_count_);
    if (cluster_.request("PUT", bucket).status != 200) return;
    for (const bool uses_kms : {false, true}) {
      http::Headers headers;
      headers.add("x-amz-server-side-encryption", uses_kms ? "aws:kms" : "AES256");
      if (uses_kms) headers.add("x-amz-server-side-encryption-aws-kms-key-id", "tenant");
      const std::string path = bucket + (uses_kms ? "/kms" : "/s3");
      const std::string bytes = kPlaintext + cluster_.random_bytes();
      if (cluster_.request("PUT", path, bytes, headers).status == 200) written_[path] = bytes;
    }
  }
  // Destroys every version that the cluster lets go. Returns whether only current ones remain.
  bool retire_old_versions() {
    const Door door = cluster_.door();
    const auto listed = call_admin(door, admin::api::kListMasterKeys);
    if (!listed) return false;
    bool are_retired = true;
    for (const admin::api::MasterKey& key : listed->keys) {
      for (std::uint32_t version = 1; version < key.versions.size(); ++version) {
        if (call_admin(door, admin::api::kRetireMasterKey,
                       {.name = key.name, .version = version, .force = true}))
          continue;
        are_retired = false;
        (void)call_admin(door, admin::api::kRotateMasterKey, {.name = key.name, .resume = true});
      }
    }
    return are_retired;
  }
  bool is_plaintext_on_disk() {
    for (std::size_t i = 0; i < cluster_.machines().size(); ++i) {
      SimHost& host = cluster_.machines().life(i)->host;
      for (const std::string& path : cluster_.machines().disk(i).file_paths()) {
        const auto bytes = *try_run(host.process, read_file(*host.files, path, 1U << 30));
        if (bytes && bytes->text().find(kPlaintext) != std::string::npos) return true;
      }
    }
    return false;
  }

  static constexpr const char* kPlaintext = "a recognizable plaintext";
  Scheduler scheduler_{GetParam()};
  SimRandom random_{GetParam()};
  ApiCluster cluster_{scheduler_, GetParam(), 3, nullptr};
  std::map<std::string, std::string> written_;
  int bucket_count_ = 0;
};

TEST_P(SimulatedEncryption, acknowledged_objects_survive_the_retirement_of_all_old_keys) {
  ASSERT_TRUE(call_admin(cluster_.door(), admin::api::kCreateMasterKey, {.name = "tenant"}));
  for (const char* name : {"default", "tenant", "default", "tenant"}) {
    write_to_new_bucket();
    const auto rotation = call_admin(cluster_.door(), admin::api::kRotateMasterKey, {.name = name});
    ASSERT_TRUE(rotation) << rotation.error().to_string();
    cluster_.pass(random_.between(Duration{0ms}, Duration{1s}));
    cluster_.inject_fault();
    if (random_.chance(0.5))
      (void)call_admin(cluster_.door(), admin::api::kRotateMasterKey, {.name = name});
    write_to_new_bucket();
    (void)retire_old_versions();
    cluster_.recover();
  }
  ASSERT_TRUE(cluster_.holds_within(300s, [this] { return retire_old_versions(); }));
  cluster_.pass(10s);

  // No cached key survives this.
  for (std::size_t i = 0; i < 3; ++i) cluster_.machines().kill(i, Cluster::Death::power);
  cluster_.recover();
  EXPECT_GE(written_.size(), 8U);
  for (const auto& [path, bytes] : written_) {
    const auto read = cluster_.request("GET", path);
    EXPECT_TRUE(read.body == bytes) << path << ": " << read.status;
  }
  EXPECT_FALSE(is_plaintext_on_disk());
  ASSERT_EQ(cluster_.request("PUT", "/bucket1/unencrypted", kPlaintext).status, 200U);
  EXPECT_TRUE(is_plaintext_on_disk());
}

INSTANTIATE_TEST_SUITE_P(Seeds, SimulatedEncryption, ::testing::ValuesIn(seeds_to_run(6)),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace predastore::sim
