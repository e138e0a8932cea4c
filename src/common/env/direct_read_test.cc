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

TEST_F(DirectReadTest, a_large_range_enters_the_page_cache_only_with_further_reads) {
  // tmpfs cannot evict, and some file systems have no O_DIRECT.
  const Descriptor direct{::open(path_.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC)};
  const bool can_bypass = direct.get() >= 0 && !is_cached(0);
  expect_read(0, kDirectReadMinBytes);
  EXPECT_EQ(is_cached(0), !can_bypass);
  // No read takes less than a microsecond.
  for (auto left = CacheAdmission::kFillAfter / 1us; left > 0 && !is_cached(0); --left)
    expect_read(0, kDirectReadMinBytes);
  EXPECT_TRUE(is_cached(0));
}

TEST_F(DirectReadTest, a_small_range_is_cached_at_once_and_a_read_can_overlap_it) {
  expect_read(0, kDirectReadMinBytes - 1);
  EXPECT_TRUE(is_cached(0));
  expect_read(0, 3 * kDirectReadMinBytes);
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

// Direct reads take `odd` and `even` in turn.
int admitted_of_1000(CacheAdmission& admission, Duration odd, Duration even) {
  int admitted = 0;
  for (int read = 0; read < 1000; ++read) {
    if (admission.try_admit()) {
      ++admitted;
      continue;
    }
    admission.note_direct_read(odd);
    std::swap(odd, even);
  }
  return admitted;
}

TEST(CacheAdmission, admits_more_reads_while_the_drive_is_slow) {
  CacheAdmission admission;
  EXPECT_NEAR(admitted_of_1000(admission, 800us, 800us), 10, 1);
  EXPECT_NEAR(admitted_of_1000(admission, 80ms, 80ms), 500, 1);
  EXPECT_NEAR(admitted_of_1000(admission, 10s, 10s), 800, 4);
  EXPECT_NEAR(admitted_of_1000(admission, 800us, 800us), 10, 5);
}

TEST(CacheAdmission, ignores_isolated_slow_reads) {
  CacheAdmission admission;
  EXPECT_NEAR(admitted_of_1000(admission, 800us, 1s), 10, 1);
}

// Disk file systems reject a misaligned direct write with EINVAL, as mergerfs does with any.
TEST_F(DirectReadTest, a_rejected_direct_write_goes_through_the_page_cache) {
  const FileMode mode{.write = true, .direct = true};
  const auto file = run_until_done(host_.loop, host_.files.open(path_, mode)).value();
  ASSERT_TRUE(run_until_done(host_.loop, file->write(3, BufferChain{Buffer::copy_of("abc")})));
  ASSERT_TRUE(run_until_done(host_.loop, file->sync()));
  text_.replace(3, 3, "abc");
  expect_read(0, 100);
}

}  // namespace
}  // namespace predastore
