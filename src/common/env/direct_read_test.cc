#include "env/direct_read.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "env/host.h"
#include "env/run_task.h"

namespace predastore {
namespace {

class DirectReadTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kSizeBytes = 3 * kDirectReadMinBytes + 1000;

  DirectReadTest() {
    std::string name = std::filesystem::temp_directory_path() / "predastore-direct-XXXXXX";
    directory_ = ::mkdtemp(name.data());
    path_ = directory_ + "/file";
    for (std::size_t i = 0; i < kSizeBytes; ++i) text_ += static_cast<char>(i % 251);
    std::ofstream{path_} << text_;
    descriptor_ = Descriptor{::open(path_.c_str(), O_RDONLY | O_CLOEXEC)};
    evict();
    file_ = run_until_done(host_.loop, host_.files.open(path_, FileMode{.direct = true})).value();
  }
  ~DirectReadTest() override { std::filesystem::remove_all(directory_); }

  void evict() const {
    EXPECT_EQ(::fdatasync(descriptor_.get()), 0);
    EXPECT_EQ(::posix_fadvise(descriptor_.get(), 0, 0, POSIX_FADV_DONTNEED), 0);
  }
  bool is_cached(std::size_t offset_bytes) const {
    return CacheView{descriptor_.get()}.has(offset_bytes, 1);
  }
  void expect_read(std::size_t offset_bytes, std::size_t size_bytes) {
    const auto bytes = run_until_done(host_.loop, file_->read(offset_bytes, size_bytes));
    ASSERT_TRUE(bytes.has_value()) << bytes.error().to_string();
    EXPECT_TRUE(bytes->text() == text_.substr(std::min(offset_bytes, kSizeBytes), size_bytes))
        << offset_bytes << " " << size_bytes;
  }

  std::string directory_;
  std::string path_;
  std::string text_;
  Descriptor descriptor_;
  ProductionHost host_{2};
  std::shared_ptr<File> file_;
};

TEST_F(DirectReadTest, a_large_range_enters_the_page_cache_with_its_second_read) {
  for (int round = 0; round < 2; ++round) {
    // tmpfs cannot evict, and some file systems have no O_DIRECT.
    const Descriptor direct{::open(path_.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC)};
    const bool can_bypass = direct.get() >= 0 && !is_cached(0);
    expect_read(0, kDirectReadMinBytes);
    EXPECT_EQ(is_cached(0), !can_bypass);
    expect_read(0, kDirectReadMinBytes);
    EXPECT_TRUE(is_cached(0));
    evict();
  }
  expect_read(0, kDirectReadMinBytes - 1);
  EXPECT_TRUE(is_cached(0));
}

TEST_F(DirectReadTest, a_partly_cached_range_is_completed_by_its_first_read) {
  expect_read(0, kDirectReadMinBytes - 1);
  expect_read(0, 3 * kDirectReadMinBytes);
  EXPECT_TRUE(is_cached(3 * kDirectReadMinBytes - 1));
}

TEST_F(DirectReadTest, unaligned_ranges_and_the_end_of_the_file_are_read_correctly) {
  for (const std::size_t offset : {std::size_t{1}, std::size_t{8191}, 2 * kDirectReadMinBytes + 500,
                                   kSizeBytes - 1, kSizeBytes + 8192}) {
    evict();
    expect_read(offset, 2 * kDirectReadMinBytes + 1);
  }
}

TEST_F(DirectReadTest, a_file_that_was_removed_or_replaced_is_still_read) {
  std::filesystem::remove(path_);
  expect_read(0, kDirectReadMinBytes);
  std::ofstream{path_} << std::string(kSizeBytes, 'x');
  expect_read(kDirectReadMinBytes, kDirectReadMinBytes);
}

TEST(DirectRead, a_file_system_without_direct_io_falls_back) {
  OpenPath file;
  file.path = "/proc/self/cmdline";
  file.read = Descriptor{::open(file.path.c_str(), O_RDONLY | O_CLOEXEC)};
  ASSERT_GE(file.read.get(), 0);
  EXPECT_FALSE(try_read_direct(file, 0, kDirectReadMinBytes).has_value());
}

TEST(DirectReadHistory, recognizes_a_second_read_with_other_boundaries) {
  const auto history = std::make_unique<DirectReadHistory>();
  constexpr std::size_t kRecordBytes = 65'656;
  for (std::size_t record = 0; record < 120; record += 15)
    EXPECT_TRUE(history->is_first_read("file", record * kRecordBytes, 15 * kRecordBytes));
  for (std::size_t record = 0; record < 120; record += 8)
    EXPECT_FALSE(history->is_first_read("file", record * kRecordBytes, 8 * kRecordBytes));
}

TEST(DirectReadHistory, a_unit_is_claimed_once_and_only_if_most_of_it_was_read) {
  const auto history = std::make_unique<DirectReadHistory>();
  constexpr std::size_t kQuarter = std::size_t{512} * 1024;
  constexpr std::size_t kUnit = 4 * kQuarter;
  EXPECT_FALSE(history->claim_unit("file", kUnit, kUnit, 2 * kQuarter));
  EXPECT_TRUE(history->is_first_read("file", kUnit + 3 * kQuarter, kUnit));
  EXPECT_FALSE(history->claim_unit("file", kUnit, kUnit, kQuarter));
  EXPECT_FALSE(history->claim_unit("other", kUnit, kUnit, 2 * kQuarter));
  EXPECT_TRUE(history->claim_unit("file", kUnit, kUnit, 2 * kQuarter));
  EXPECT_FALSE(history->claim_unit("file", kUnit, kUnit, 2 * kQuarter));
  EXPECT_TRUE(history->claim_unit("file", 2 * kUnit, 2 * kUnit, kQuarter));
}

TEST(DirectReadHistory, a_forgotten_range_counts_as_unread) {
  const auto history = std::make_unique<DirectReadHistory>();
  EXPECT_TRUE(history->is_first_read("file", 5000, 1'000'000));
  history->forget("file", 5000, 1'000'000);
  EXPECT_TRUE(history->is_first_read("file", 5000, 1'000'000));
}

TEST(DirectReadHistory, remembers_most_reads_of_a_working_set_of_eight_gibibytes) {
  const auto history = std::make_unique<DirectReadHistory>();
  const auto count_first_reads = [&history] {
    std::size_t count = 0;
    for (int file = 0; file < 256; ++file) {
      for (std::uint64_t read = 0; read < 64; ++read)
        count += history->is_first_read(std::to_string(file), read * 516 * 1024) ? 1U : 0U;
    }
    return count;
  };
  EXPECT_EQ(count_first_reads(), 256U * 64);
  EXPECT_LT(count_first_reads(), 256U * 64 / 3);
}

}  // namespace
}  // namespace predastore
