#include "env/config_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <thread>

namespace predastore {
namespace {

using ::testing::ElementsAre;

class ConfigFilesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(base_.data()), nullptr);
    path_ = base_ + "/file";
    other_ = base_ + "/other";
  }
  void TearDown() override { std::filesystem::remove_all(base_); }

  struct stat status() const {
    struct stat found{};
    EXPECT_EQ(::lstat(path_.c_str(), &found), 0);
    return found;
  }
  std::vector<std::string> names() const { return files_.list(base_).value(); }

  ConfigFiles& files_ = host_files();
  std::string base_ = ::testing::TempDir() + "config-files-XXXXXX";
  std::string path_;
  std::string other_;
};

TEST_F(ConfigFilesTest, create_and_move_never_overwrite) {
  std::ofstream{path_ + ".new"} << "an operator's file";
  ASSERT_TRUE(files_.create(path_, "first", kPrivateFile));
  EXPECT_EQ(status().st_mode & 0777, 0600U);
  EXPECT_EQ(files_.create(path_, "second", kPrivateFile).error().code, ErrorCode::AlreadyExists);
  std::filesystem::create_symlink("missing", other_);
  EXPECT_EQ(files_.create(other_, "second", kPrivateFile).error().code, ErrorCode::AlreadyExists);
  EXPECT_EQ(files_.move(other_, path_).error().code, ErrorCode::AlreadyExists);
  EXPECT_EQ(files_.load(path_).value(), "first");
  EXPECT_THAT(names(), ElementsAre("file", "file.new", "other"));
}

TEST_F(ConfigFilesTest, a_replacement_inherits_owner_and_mode) {
  ASSERT_TRUE(files_.create(path_, "first", {0600, FileOwner{1234, 1234}}));
  ASSERT_EQ(::chmod(path_.c_str(), 0440), 0);
  ASSERT_TRUE(files_.replace(path_, "second", kPublicFile));
  ASSERT_TRUE(files_.edit(path_, "second", "third"));
  EXPECT_EQ(status().st_mode & 0777, 0440U);
  EXPECT_EQ(status().st_uid, ::geteuid() == 0 ? 1234 : ::geteuid());
  ASSERT_TRUE(files_.replace(path_, "fourth", kPrivateFile, Inheritance::none));
  EXPECT_EQ(status().st_mode & 0777, 0600U);
}

TEST_F(ConfigFilesTest, only_an_edit_follows_a_link) {
  std::ofstream{other_} << "first";
  std::filesystem::create_symlink("other", path_);
  std::filesystem::create_symlink("other", path_ + kTemporarySuffix);
  ASSERT_TRUE(files_.edit(path_, "first", "second"));
  EXPECT_EQ(files_.edit(path_, "first", "lost").error().code, ErrorCode::Conflict);
  ASSERT_TRUE(files_.replace(path_, "third", kPublicFile));
  EXPECT_EQ(files_.load(other_).value(), "second");
  EXPECT_THAT(names(), ElementsAre("file", "other"));
}

TEST_F(ConfigFilesTest, a_temporary_file_is_neither_reused_nor_left_behind) {
  std::ofstream{path_ + kTemporarySuffix} << "old";
  std::ifstream reader{path_ + kTemporarySuffix};
  ASSERT_TRUE(files_.create(path_, "secret", kPrivateFile));
  EXPECT_EQ(reader.get(), 'o');
  std::ofstream{path_ + kTemporarySuffix} << "secret";
  ASSERT_TRUE(files_.remove(path_));
  ASSERT_TRUE(files_.create_directories(other_ + "/child/"));
  EXPECT_FALSE(files_.replace(other_, "secret", kPrivateFile));
  EXPECT_THAT(names(), ElementsAre("other"));
}

TEST_F(ConfigFilesTest, concurrent_writers_lose_no_change) {
  std::atomic<std::size_t> creations = 0;
  std::atomic<std::size_t> edits = 0;
  const auto write = [&] {
    if (files_.create(path_, "", kPrivateFile)) ++creations;
    for (int i = 0; i < 10; ++i) {
      const std::string text = files_.load(path_).value();
      const Result<void> edited = files_.edit(path_, text, text + "x");
      EXPECT_TRUE(edited || edited.error().code == ErrorCode::Conflict) << edited.error().detail;
      if (edited) ++edits;
    }
  };
  std::vector<std::jthread> writers;
  for (int i = 0; i < 4; ++i) writers.emplace_back(write);
  writers.clear();
  EXPECT_EQ(creations, 1U);
  EXPECT_GE(edits, 10U);
  EXPECT_EQ(files_.load(path_).value().size(), edits);
}

}  // namespace
}  // namespace predastore
