#include <unistd.h>

#include <filesystem>

#include "env/host.h"
#include "env/overlay_files.h"
#include "env/run_task.h"
#include "env/testing/clock_contract.h"
#include "env/testing/file_system_contract.h"

namespace predastore::testing {
namespace {

class PosixFixture : public FileSystemFixture {
 public:
  explicit PosixFixture(IoBackend backend, IoRingOptions options = {}) {
    if (backend == IoBackend::io_uring) {
      auto ring = IoRing::open(loop_.io(), std::move(options));
      if (!ring) unavailable_ = "no io_uring on this machine: " + ring.error().detail;
      if (ring) lane_.use_ring(std::move(*ring));
    }
    std::string name = std::filesystem::temp_directory_path() / "predastore-files-XXXXXX";
    directory_ = ::mkdtemp(name.data());
  }
  ~PosixFixture() override { std::filesystem::remove_all(directory_); }
  FileSystem& files() override { return files_; }
  Clock& clock() override { return loop_.clock(); }
  Executor executor() override { return loop_.executor(); }
  std::string directory() override { return directory_; }
  std::string unavailable() override { return unavailable_; }
  void run_task(Task<void> task) override { run_until_done(loop_, std::move(task)); }

 private:
  std::string directory_;
  std::string unavailable_;
  Loop loop_;
  Lane lane_{4};
  PosixFiles files_{lane_};
};

class OverlayFixture final : public PosixFixture {
 public:
  OverlayFixture() : PosixFixture(IoBackend::threads) {}
  FileSystem& files() override { return overlaid_; }
  FileSystem& stored() { return PosixFixture::files(); }

  std::shared_ptr<FileOverlay> overlay = std::make_shared<FileOverlay>();

 private:
  OverlayFiles overlaid_{stored(), overlay};
};

TEST(FilesWithOverlay, stored_files_appear_changed_and_stay_as_they_are) {
  OverlayFixture on;
  const std::string from = on.directory() + "/from";
  const std::string to = on.directory() + "/to";
  ASSERT_TRUE(on.run(on.stored().create_directories(from)));
  for (const char* name : {"/edited", "/kept", "/removed"})
    ASSERT_TRUE(on.run(write_file_durably(on.stored(), from + name, Buffer::copy_of("012345"))));
  const auto reader = on.run(on.files().open(from + "/edited", {})).value();
  const auto writer = on.run(on.files().open(from + "/edited", {.write = true})).value();
  ASSERT_TRUE(on.run(writer->write(2, Buffer::copy_of("abc"))));
  EXPECT_EQ(on.run(reader->read(3, 100)).value().text(), "bc5");
  ASSERT_TRUE(on.run(writer->truncate(3)));
  ASSERT_TRUE(on.run(writer->write(4, Buffer::copy_of("z"))));
  ASSERT_TRUE(on.run(on.files().remove(from + "/removed")));
  ASSERT_TRUE(on.run(on.files().rename(from, to)));
  ASSERT_TRUE(on.run(on.files().create_directories(from)));

  EXPECT_EQ(on.run(read_file(on.files(), to + "/edited", 9)).value().text(),
            std::string("01a\0z", 5));
  EXPECT_EQ(on.run(on.files().list(to)).value(), (std::vector<std::string>{"edited", "kept"}));
  EXPECT_EQ(on.overlay->stored_path(to + "/kept"), from + "/kept");
  EXPECT_EQ(on.overlay->stored_path(from + "/kept"), "");
  EXPECT_EQ(on.run(on.stored().list(from)).value().size(), 3U);
  EXPECT_EQ(on.run(read_file(on.stored(), from + "/edited", 9)).value().text(), "012345");
}

// Two operations at a time, and none moves more than some bytes, or a whole block where it may have
// been past the cache.
IoRingOptions small_and_short() {
  IoRingOptions options;
  options.entries = 2;
  options.tamper = [count = 0](IoOperation, int result) mutable {
    if (++count % 3 == 0) return -EINTR;
    if (result > 4096) return 4096;
    return result;
  };
  return options;
}

class LoopFixture final : public ClockFixture {
 public:
  Clock& clock() override { return loop_.clock(); }
  void run_task(Task<void> task) override { run_until_done(loop_, std::move(task)); }

 private:
  Loop loop_;
};

}  // namespace

INSTANTIATE_TEST_SUITE_P(
    Posix, FileSystemContract,
    ::testing::Values(
        FileSystemMaker{"threads",
                        [] { return std::make_unique<PosixFixture>(IoBackend::threads); }},
        FileSystemMaker{"overlay", [] { return std::make_unique<OverlayFixture>(); }},
        FileSystemMaker{"io_uring",
                        [] { return std::make_unique<PosixFixture>(IoBackend::io_uring); }},
        FileSystemMaker{
            "io_uring_of_two_entries_with_short_answers",
            [] { return std::make_unique<PosixFixture>(IoBackend::io_uring, small_and_short()); }}),
    name_of_maker);
INSTANTIATE_TEST_SUITE_P(Production, ClockContract,
                         ::testing::Values(ClockMaker{
                             "loop", [] { return std::make_unique<LoopFixture>(); }}),
                         name_of_clock);

}  // namespace predastore::testing
