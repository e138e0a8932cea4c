// Every call that promises durability keeps it on a real file system. Simulated disks show that the
// store makes these calls, but cannot show that the calls reach the kernel.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "env/append_file.h"
#include "env/host.h"
#include "env/run_task.h"

namespace predastore {
namespace {

// EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: discards the journal and all dirty pages.
constexpr unsigned long kShutdown = _IOR('X', 125, std::uint32_t);
constexpr std::uint32_t kWithoutFlush = 2;

// An ext4 file system in a file, with an empty file `old` that is already durable.
class PowerCut : public ::testing::TestWithParam<IoBackend> {
 protected:
  void SetUp() override {
    if (::unshare(CLONE_NEWNS) != 0 ||
        ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
      GTEST_SKIP() << "only root may mount";
    base_ = std::filesystem::temp_directory_path() / "predastore-power-XXXXXX";
    ASSERT_NE(::mkdtemp(base_.data()), nullptr);
    ASSERT_TRUE(shell("mkdir disk && : >disk/old && mkfs.ext4 -q -d disk image 16M >/dev/null"));
    ASSERT_TRUE(shell("mount -o loop,commit=600 image disk"));
    // Threads stay in the mount namespace in which they start.
    host_ = std::make_unique<ProductionHost>(1);
    const auto chosen = host_->choose_io(GetParam());
    if (!chosen) GTEST_SKIP() << "no io_uring on this machine: " << chosen.error().detail;
  }
  void TearDown() override {
    host_.reset();
    if (base_.empty()) return;
    EXPECT_TRUE(shell("umount --lazy disk"));
    std::filesystem::remove_all(base_);
  }

  template <class T>
  T run(Task<T> task) {
    return run_until_done(host_->loop, std::move(task));
  }
  FileSystem& files() { return host_->files; }
  std::string path(const std::string& name) const { return base_ + "/disk/" + name; }
  std::shared_ptr<File> open_old() {
    return run(files().open(path("old"), {.write = true})).value();
  }
  BufferChain bytes() const { return BufferChain{Buffer::copy_of(text_)}; }

  // All files must be closed. Mounts the file system again afterwards.
  void cut_power() {
    {
      const Descriptor disk{::open(path("").c_str(), O_RDONLY | O_DIRECTORY)};
      ASSERT_EQ(::ioctl(disk.get(), kShutdown, &kWithoutFlush), 0);
    }
    host_.reset();
    // The kernel may release the files of a closed ring a moment later.
    ASSERT_TRUE(shell("timeout 60 sh -c 'until umount disk; do sleep 0.1; done'"));
    ASSERT_TRUE(shell("mount -o loop image disk"));
  }
  bool has_text(const std::string& name) const {
    std::ifstream file{path(name)};
    return std::string{std::istreambuf_iterator<char>{file}, {}} == text_;
  }

  const std::string text_ = std::string(10'000, 'x');

 private:
  bool shell(const std::string& command) const {
    return std::system(("cd '" + base_ + "' && " + command).c_str()) == 0;
  }

  std::string base_;
  std::unique_ptr<ProductionHost> host_;
};

TEST_P(PowerCut, a_write_without_a_sync_is_lost) {
  auto file = open_old();
  ASSERT_TRUE(run(file->write(0, bytes())));
  file.reset();
  cut_power();
  EXPECT_FALSE(has_text("old"));
}

TEST_P(PowerCut, a_synced_write_survives) {
  auto file = open_old();
  ASSERT_TRUE(run(file->write(0, bytes())));
  ASSERT_TRUE(run(file->sync()));
  file.reset();
  cut_power();
  EXPECT_TRUE(has_text("old"));
}

TEST_P(PowerCut, a_durable_write_survives) {
  auto file = open_old();
  ASSERT_TRUE(run(file->write_durably(0, bytes())));
  file.reset();
  cut_power();
  EXPECT_TRUE(has_text("old"));
}

TEST_P(PowerCut, a_rename_survives_after_its_directory_is_synced) {
  ASSERT_TRUE(run(files().rename(path("old"), path("new"))));
  ASSERT_TRUE(run(files().sync_directory(path(""))));
  cut_power();
  EXPECT_TRUE(std::filesystem::exists(path("new")));
}

TEST_P(PowerCut, created_directories_survive) {
  ASSERT_TRUE(run(files().create_directories(path("a/b"))));
  cut_power();
  EXPECT_TRUE(std::filesystem::is_directory(path("a/b")));
}

TEST_P(PowerCut, a_synced_file_of_the_key_value_store_survives) {
  auto file = AppendFile::create(path("old"), std::make_shared<IoMonitor>()).value();
  ASSERT_TRUE(file->append(text_));
  ASSERT_TRUE(file->sync());
  file.reset();
  cut_power();
  EXPECT_TRUE(has_text("old"));
}

INSTANTIATE_TEST_SUITE_P(Posix, PowerCut,
                         ::testing::Values(IoBackend::threads, IoBackend::io_uring),
                         [](const auto& each) {
                           return each.param == IoBackend::threads ? "threads" : "io_uring";
                         });

}  // namespace
}  // namespace predastore
