// Syncs that fail temporarily. This file replaces fsync and fdatasync in the test program.
#include <gtest/gtest.h>
#include <rocksdb/version.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "kv/kv.h"

namespace predastore::kv {
namespace {

struct SyncFault {
  std::atomic<int> error = 0;
  std::atomic<int> successes_left = 0;  // below zero, it counts the failures
};

SyncFault& sync_fault() {
  static SyncFault fault;
  return fault;
}

int sync_or_fail(int call, int descriptor) {
  const int error = sync_fault().error;
  if (error == 0 || --sync_fault().successes_left >= 0)
    return static_cast<int>(::syscall(call, descriptor));
  errno = error;
  return -1;
}

bool holds_within_a_minute(const auto& condition) {
  for (int i = 0; i < 6000; ++i) {
    if (condition()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
  return false;
}

// Returns false if the flush needs no more than `successes` syncs.
bool write_after_failed_sync(const std::string& directory, int error, int successes) {
  RocksOptions options;
  options.path = directory + "/" + std::to_string(successes);
  options.families = {"first"};
  options.monitor = std::make_shared<IoMonitor>(std::make_unique<SpaceReserve>(directory));
  auto store = open_rocks(options).value();
  const auto put = [&store](const char* key) {
    Batch batch;
    batch.put(0, key, "value");
    return store->write(batch).has_value();
  };
  EXPECT_TRUE(put("before"));
  sync_fault().successes_left = successes;
  sync_fault().error = error;
  auto flushed = std::async(std::launch::async, [&store] { (void)store->flush(); });
  EXPECT_TRUE(holds_within_a_minute([&flushed] {
    return sync_fault().successes_left < 0 ||
           flushed.wait_for(std::chrono::seconds{0}) == std::future_status::ready;
  }));
  const bool has_failed = sync_fault().successes_left < 0;
  // It is a failed recovery that stops writes.
  if (has_failed && error == ENOMEM) {
    EXPECT_TRUE(holds_within_a_minute([] { return sync_fault().successes_left <= -3; }));
  }
  auto written = std::async(std::launch::async, put, "during");
  EXPECT_TRUE(holds_within_a_minute([&] {
    return options.monitor->lacks_means() ||
           written.wait_for(std::chrono::seconds{0}) == std::future_status::ready;
  }));
  sync_fault().error = 0;
  if (written.wait_for(std::chrono::minutes{1}) != std::future_status::ready)
    options.monitor->give_up();
  // Callers repeat a write only if it lacked space.
  if (!written.get()) {
    EXPECT_EQ(error, ENOSPC);
    EXPECT_TRUE(holds_within_a_minute([&put] { return put("during"); }));
  }
  flushed.get();
  EXPECT_TRUE(holds_within_a_minute([&store] { return store->flush().has_value(); }));
  store.reset();
  store = open_rocks(options).value();
  for (const char* key : {"before", "during"}) EXPECT_EQ(store->get(0, key).value(), "value");
  return has_failed;
}

void fail_each_sync_of_a_flush(int error) {
  std::string directory = std::filesystem::temp_directory_path() / "predastore-kv-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  int successes = 0;
  for (;; ++successes) {
    SCOPED_TRACE(successes);
    if (!write_after_failed_sync(directory, error, successes)) break;
  }
  EXPECT_GE(successes, 2);  // at least the table and the manifest
  std::filesystem::remove_all(directory);
}

// RocksDB 7 does not reliably resume after an atomic flush has failed for lack of memory.
TEST(RocksWithFailingSyncs, writes_outlast_a_shortage_of_memory) {
  if (rocksdb::GetRocksVersionAsString().starts_with("7.")) GTEST_SKIP() << "needs RocksDB 9";
  fail_each_sync_of_a_flush(ENOMEM);
}

// On Btrfs, NFS and thin volumes, a write can succeed and its sync find no space.
TEST(RocksWithFailingSyncs, writes_outlast_a_full_file_system) {
  fail_each_sync_of_a_flush(ENOSPC);
}

}  // namespace
}  // namespace predastore::kv

extern "C" int fsync(int fd) { return predastore::kv::sync_or_fail(SYS_fsync, fd); }
extern "C" int fdatasync(int fildes) { return predastore::kv::sync_or_fail(SYS_fdatasync, fildes); }
