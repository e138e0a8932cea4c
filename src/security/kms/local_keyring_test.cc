#include "kms/local_keyring.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "env/host.h"
#include "env/run_task.h"
#include "env/text_file.h"

namespace predastore::kms {
namespace {

// The keyring file "a" with the copies "b" and "c".
class LocalKeyringTest : public ::testing::Test {
 protected:
  using Role = KeyringLocation::Role;

  void SetUp() override {
    directory_ = (std::filesystem::temp_directory_path() / "predastore-keyring-XXXXXX").string();
    ASSERT_NE(::mkdtemp(directory_.data()), nullptr);
    for (const char* name : {"a", "b", "c"})
      locations_.push_back({path(name), Role::writable, &host_.files});
    restart();
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  void restart() {
    keyring_ = std::make_unique<LocalKeyring>(
        host_.loop.clock(), KeyringOptions{ClusterId{}, NodeId{1}, [this] { return locations_; }});
  }
  void store() { ASSERT_TRUE(run_until_done(host_.loop, keyring_->store(kNever)).has_value()); }
  std::string path(const std::string& name) const { return directory_ + "/" + name; }
  void write(const std::string& name, std::string_view text) { std::ofstream{path(name)} << text; }
  bool file_has(const std::string& name, const KeyringEntry& entry) const {
    const Result<std::string> text = load_text(path(name));
    return text && text->find(entry.id) != std::string::npos;
  }

  ProductionHost host_{2};
  std::string directory_;
  std::vector<KeyringLocation> locations_;
  std::unique_ptr<LocalKeyring> keyring_;
  const KeyringEntry first_ = generate_keyring_entry("default").value();
  const KeyringEntry second_ = generate_keyring_entry("default").value();
};

TEST_F(LocalKeyringTest, creates_private_files_only_when_it_has_keys) {
  store();
  EXPECT_TRUE(std::filesystem::is_empty(directory_));
  keyring_->add(first_);
  EXPECT_FALSE(keyring_->is_durable(first_.id));
  store();
  EXPECT_TRUE(keyring_->is_durable(first_.id));
  using std::filesystem::perms;
  EXPECT_EQ(std::filesystem::status(path("a")).permissions(),
            perms::owner_read | perms::owner_write);
}

TEST_F(LocalKeyringTest, merges_all_copies_and_rewrites_lost_ones) {
  write("b", encode_keyring({ClusterId{}, {first_}}).reveal());
  write("c", encode_keyring({std::nullopt, {second_}}).reveal());
  store();
  for (const char* name : {"a", "b", "c"})
    EXPECT_TRUE(file_has(name, first_) && file_has(name, second_)) << name;
}

TEST_F(LocalKeyringTest, never_overwrites_a_damaged_or_foreign_file) {
  ClusterId other;
  other.bytes[0] = std::byte{1};
  const crypto::Secret foreign = encode_keyring({other, {second_}});
  write("a", "predastore-keyring 1\nkey default AAEC");
  write("b", foreign.reveal());
  keyring_->add(first_);
  keyring_->set_retired({second_.id});
  store();
  EXPECT_EQ(load_text(path("a")).value(), "predastore-keyring 1\nkey default AAEC");
  EXPECT_EQ(load_text(path("b")).value(), foreign.reveal());
  EXPECT_EQ(keyring_->status().problems.size(), 2U);
  EXPECT_TRUE(file_has("c", first_));
  EXPECT_FALSE(keyring_->is_durable(first_.id));

  std::filesystem::remove(path("a"));
  store();
  EXPECT_TRUE(keyring_->is_durable(first_.id));
}

TEST_F(LocalKeyringTest, roles_limit_what_is_added_and_erased) {
  keyring_->add(first_);
  store();
  locations_[1].role = Role::read_only;
  locations_[2].role = Role::former;
  keyring_->add(second_);
  keyring_->set_retired({first_.id});
  store();
  EXPECT_TRUE(!file_has("a", first_) && file_has("a", second_));
  EXPECT_TRUE(file_has("b", first_) && !file_has("b", second_));
  EXPECT_TRUE(!file_has("c", first_) && !file_has("c", second_));
  EXPECT_EQ(keyring_->keys().find(first_.id), nullptr);
}

TEST_F(LocalKeyringTest, writes_nothing_where_the_drive_is_not_mounted) {
  locations_[2].path = path("drive/saved/keyring");
  locations_[2].anchor = path("drive/drive.id");
  keyring_->add(first_);
  store();
  EXPECT_FALSE(std::filesystem::exists(path("drive")));
  EXPECT_EQ(keyring_->status().problems.size(), 1U);
}

}  // namespace
}  // namespace predastore::kms
