#include "drives/bundle_keeper.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "crypto/key_files.h"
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

TEST_F(BundleKeeperTest, a_replaced_key_file_is_wiped_unless_it_has_another_name) {
  const std::string path = home_ + "/keyring";
  const auto replace = [&path] {
    std::ifstream old_blocks{path};
    const PreviousKeyFile previous{path};
    EXPECT_TRUE(host_files().replace(path, "new key", kPrivateFile));
    previous.wipe();
    EXPECT_EQ(load_text(path).value(), "new key");
    return old_blocks.get();
  };
  std::ofstream{path} << "old key";
  EXPECT_EQ(replace(), 0);
  std::filesystem::create_hard_link(path, home_ + "/backup");
  EXPECT_EQ(replace(), 'n');
  std::filesystem::remove(path);
  std::filesystem::create_symlink("backup", path);
  EXPECT_EQ(replace(), 'n');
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
  for (const auto policy : {one_drive_suffices, encrypt, awaits_secret, one_drive_suffices}) {
    keeper.policy = policy;
    run_until_done(host.loop, keeper.update({}, 0));
    EXPECT_EQ(keeper.key_id(), policy == encrypt ? id_ : "");
    EXPECT_FALSE(keeper.has_plain_keyrings());
    EXPECT_EQ(keeper.exposure().empty(), policy == encrypt || policy == awaits_secret);
  }
}

TEST_F(BundleKeeperTest, an_adopted_home_stays_readable_without_the_variable) {
  node::Config config;
  config.path = home_ + "/" + kHomeConfigFile;
  config.is_saved_on_drives = true;
  ProductionHost host{1};
  const auto encrypts_home = [&](const std::string& drive_key) {
    std::ofstream{home_ + "/" + crypto::kDriveKeyFile} << drive_key;
    const BundleKeeper keeper{host.environment().blocking, config};
    return keeper.has_encrypted_home();
  };
  crypto::DriveKeyFile locked;
  locked.key_id = id_;
  locked.all_ids.push_back(id_);
  locked.locks_home = true;
  EXPECT_TRUE(encrypts_home(crypto::encode_drive_key(locked)));
  EXPECT_FALSE(encrypts_home(crypto::drive_key_for_home(home_)));
}

class DriveKeyPlan : public ::testing::Test {
 protected:
  void plan(const DriveKeyGoal& goal, crypto::BundleKeys& keys) {
    const auto files = plan_drive_key(holders_, goal, keys).value();
    for (std::size_t i = 0; i < files.size(); ++i) holders_[i].file = files[i];
  }
  const crypto::DriveKeyFile& drive() const { return holders_[0].file; }
  std::size_t opened_by(const std::vector<crypto::RecoveryKey>& secrets) const {
    return crypto::open_drive_key(drive(), secrets).size();
  }

  const crypto::RecoveryKey first_ = crypto::RecoveryKey::parse(std::string(32, '1')).value();
  const crypto::RecoveryKey second_ = crypto::RecoveryKey::parse(std::string(32, '2')).value();
  std::vector<DriveKeyHolder> holders_{DriveKeyHolder{}, DriveKeyHolder{.is_home = true}};
  crypto::BundleKeys keys_;
};

TEST_F(DriveKeyPlan, a_new_secret_gets_a_new_key_and_opens_the_earlier_ones) {
  plan({{first_.public_key()}}, keys_);
  const crypto::DriveKeyFile before = drive();
  EXPECT_EQ(opened_by({}), 0U);
  EXPECT_EQ(crypto::open_drive_key(holders_[1].file, {}).size(), 1U);
  plan({{first_.public_key()}}, keys_);
  EXPECT_TRUE(drive() == before);
  plan({{second_.public_key()}}, keys_);
  EXPECT_NE(drive().key_id, before.key_id);
  EXPECT_EQ(opened_by({first_}), 0U);
  EXPECT_EQ(opened_by({second_}), 2U);
}

TEST_F(DriveKeyPlan, a_locked_home_gets_a_key_that_no_disk_has_had_in_plaintext) {
  plan({{first_.public_key()}}, keys_);
  const std::string exposed = drive().key_id;
  plan({.public_keys = {first_.public_key()}, .locks_home = true}, keys_);
  const crypto::DriveKeyFile locked = drive();
  EXPECT_NE(locked.key_id, exposed);
  EXPECT_TRUE(locked.locks_home.has_value());
  EXPECT_EQ(holders_[1].file.plain, "");
  plan({.locks_home = true}, keys_);
  EXPECT_TRUE(drive() == locked);
  plan({{first_.public_key()}}, keys_);
  EXPECT_FALSE(drive().locks_home.has_value());
  EXPECT_EQ(crypto::open_drive_key(holders_[1].file, {}).size(), 2U);
}

TEST_F(DriveKeyPlan, a_drive_cannot_name_another_secret) {
  plan({{first_.public_key()}}, keys_);
  holders_[0].file.public_keys = {second_.public_key()};
  plan({}, keys_);
  EXPECT_EQ(drive().public_keys, std::vector{first_.public_key()});
  EXPECT_EQ(opened_by({second_}), 0U);
}

TEST_F(DriveKeyPlan, a_key_that_the_node_has_lost_stays_on_the_drive) {
  plan({{first_.public_key()}}, keys_);
  holders_[1].file = {};
  crypto::BundleKeys after_reinstallation;
  for (int run = 0; run < 2; ++run) plan({{first_.public_key()}}, after_reinstallation);
  EXPECT_EQ(opened_by({first_}), 2U);
}

TEST_F(DriveKeyPlan, the_key_of_the_next_cluster_secret_is_not_wrapped_for_the_current_one) {
  const crypto::Secret current{std::string(32, 'c')};
  const crypto::Secret next{std::string(32, 'n')};
  keys_.add(current);
  keys_.add(next);
  plan({{first_.public_key()}, crypto::bundle_key_id(current)}, keys_);
  plan({{}, crypto::bundle_key_id(next)}, keys_);
  EXPECT_EQ(opened_by({first_}), 1U);
  EXPECT_EQ(holders_[1].file.plain, "");
}

}  // namespace
}  // namespace predastore::drives
