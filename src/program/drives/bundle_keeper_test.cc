#include "drives/bundle_keeper.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "drives/saved_files.h"
#include "env/config_files.h"
#include "env/host.h"
#include "env/run_task.h"
#include "env/text_file.h"

namespace predastore::drives {
namespace {

class BundleKeeperTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(home_.data()), nullptr);
    crypto::process_bundle_keys().add(key_);
  }
  void TearDown() override { std::filesystem::remove_all(home_); }

  std::string home_ = ::testing::TempDir() + "bundle-XXXXXX";
  crypto::Secret key_{std::string(32, 'p')};
  std::string id_ = crypto::bundle_key_id(key_);
};

TEST_F(BundleKeeperTest, plaintext_stays_until_its_replacement_is_stored) {
  const std::string path = home_ + "/ca.key";
  std::ofstream{path} << "secret";
  std::filesystem::create_directory(path + kTemporarySuffix);
  EXPECT_FALSE(convert_key_file(path, id_));
  EXPECT_EQ(load_text(path).value(), "secret");

  std::filesystem::remove(path + kTemporarySuffix);
  std::ifstream old_blocks{path};
  ASSERT_TRUE(convert_key_file(path, id_));
  EXPECT_EQ(crypto::key_id_of_file(load_text(path).value()), id_);
  EXPECT_EQ(crypto::load_key_file(path).value(), "secret");
  EXPECT_EQ(old_blocks.get(), 0);
}

TEST_F(BundleKeeperTest, plaintext_of_an_interrupted_decryption_is_deleted) {
  const std::string path = home_ + "/ca.key";
  std::ofstream{path} << crypto::encrypt_key_file("secret", id_).value();
  std::ofstream{path + kTemporarySuffix} << "secret";
  ASSERT_TRUE(convert_key_file(path, id_));
  EXPECT_FALSE(std::filesystem::exists(path + kTemporarySuffix));
}

TEST_F(BundleKeeperTest, a_peer_encrypts_only_what_downgrades_and_mirrors_allow) {
  node::Config config;
  config.path = home_ + "/" + kHomeConfigFile;
  std::ofstream{config.path} << "\n";
  config.is_saved_on_drives = true;
  config.startup.bundle_key_id = id_;
  config.startup.share_index = 1;
  ProductionHost host{1};
  BundleKeeper keeper{host.environment().blocking, config};
  using enum BundlePolicy;
  for (const auto policy : {may_downgrade, encrypt, awaits_secret, one_drive_suffices}) {
    keeper.policy = policy;
    run_until_done(host.loop, keeper.update({}, 0));
    EXPECT_EQ(keeper.key_id(), policy == encrypt ? id_ : "");
    EXPECT_FALSE(keeper.has_plain_keyrings());
    EXPECT_EQ(keeper.exposure().empty(), policy == encrypt || policy == awaits_secret);
  }
}

}  // namespace
}  // namespace predastore::drives
