// RocksDB on a small tmpfs that another program fills.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "env/open_path.h"
#include "kv/kv.h"

namespace predastore::kv {
namespace {

void fill_and_free_file_system(const std::string& directory) {
  RocksOptions options;
  options.path = directory + "/kv";
  options.families = {"first", "second"};
  options.large_values = Family{1};  // not compressed
  options.monitor = std::make_shared<IoMonitor>(std::make_unique<SpaceReserve>(directory));
  auto store = open_rocks(options).value();
  const std::string value(std::size_t{1} << 20, 'v');
  Batch batch;
  batch.put(0, "small", "v");
  batch.put(1, "large", value);
  ASSERT_TRUE(store->write(batch));

  const Descriptor other{::open((directory + "/other").c_str(), O_CREAT | O_WRONLY, 0600)};
  while (::write(other.get(), value.data(), value.size()) > 0) continue;
  for (int i = 0; i < 3; ++i) EXPECT_EQ(store->flush().error().code, ErrorCode::NoSpace);

  // There is enough space to start a flush, but not to finish it.
  ASSERT_EQ(::ftruncate(other.get(), ::lseek(other.get(), 0, SEEK_END) - (256 << 10)), 0);
  auto flushed = std::async(std::launch::async, [&store] { return store->flush(); });
  while (!options.monitor->lacks_means())
    ASSERT_EQ(flushed.wait_for(std::chrono::milliseconds{5}), std::future_status::timeout);
  EXPECT_TRUE(store->write(batch));

  ASSERT_EQ(::ftruncate(other.get(), 0), 0);
  EXPECT_TRUE(flushed.get());
  EXPECT_TRUE(store->flush());
  store.reset();
  EXPECT_TRUE(open_rocks(options).value()->get(1, "large").value() == value);
}

TEST(RocksOnFullFileSystem, a_flush_completes_when_space_is_freed) {
  std::string directory = std::filesystem::temp_directory_path() / "predastore-kv-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  bool is_mounted = false;
  // Only this thread and those that it starts are in the new mount namespace.
  std::thread{[&] {
    is_mounted = ::unshare(CLONE_NEWNS) == 0 &&
                 ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                 ::mount("full", directory.c_str(), "tmpfs", 0, "size=8m") == 0;
    if (is_mounted) fill_and_free_file_system(directory);
  }}.join();
  std::filesystem::remove(directory);
  if (!is_mounted) GTEST_SKIP() << "only root may mount";
}

}  // namespace
}  // namespace predastore::kv
