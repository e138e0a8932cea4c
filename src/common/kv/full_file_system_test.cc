// RocksDB on a small tmpfs that another program fills.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <random>
#include <string>
#include <thread>

#include "env/open_path.h"
#include "kv/erased_values.h"
#include "kv/flush_guard.h"
#include "kv/kv.h"
#include "kv/rocks_env.h"
#include "kv/rocks_log.h"

namespace predastore::kv {
namespace {

RocksOptions server_options(const std::string& directory) {
  RocksOptions options;
  options.path = directory + "/kv";
  options.families = {"first", "second"};
  options.large_values = Family{1};  // not compressed
  options.monitor = std::make_shared<IoMonitor>(std::make_unique<SpaceReserve>(directory));
  return options;
}

void fill_and_free_file_system(const std::string& directory) {
  const RocksOptions options = server_options(directory);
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

bool becomes_true(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds{5});
  }
  return true;
}

// Each table has 640 KiB that do not compress, and overlaps the others.
Result<void> flush_table(KeyValueStore& store, unsigned number) {
  std::mt19937 random{number};
  Batch batch;
  for (int i = 0; i < 640; ++i) {
    std::string value(1024, 0);
    for (char& byte : value) byte = static_cast<char>(random());
    batch.put(0, std::to_string(random()), value);
  }
  PREDA_CHECK(store.write(batch));
  return store.flush();
}

std::ptrdiff_t count_tables(const std::string& path) {
  return std::ranges::count_if(std::filesystem::directory_iterator{path},
                               [](const auto& file) { return file.path().extension() == ".sst"; });
}

void compact_without_space(const std::string& directory) {
  const RocksOptions options = server_options(directory);
  SpaceReserve& reserve = *options.monitor->reserve();  // not whole after a write without space
  auto store = open_rocks(options).value();
  const Descriptor other{::open((directory + "/other").c_str(), O_CREAT | O_WRONLY, 0600)};
  ASSERT_EQ(::posix_fallocate(other.get(), 0, 4 << 20), 0);
  reserve.tend();

  // The fourth table starts a compaction, which fails and deletes its output.
  for (unsigned number = 1; number <= 4; ++number) ASSERT_TRUE(flush_table(*store, number));
  ASSERT_TRUE(becomes_true([&] { return !reserve.is_whole() && count_tables(options.path) == 4; }));
  reserve.tend();
  ASSERT_TRUE(flush_table(*store, 5));

  // RocksDB repeats the compaction every second, which must not fill the file system again.
  std::this_thread::sleep_for(std::chrono::milliseconds{1500});
  EXPECT_TRUE(reserve.is_whole());

  // By default, 36 tables that wait for a compaction block all writes.
  Batch batch;
  batch.put(0, "5", "v");
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(store->write(batch));
    ASSERT_TRUE(store->flush());
  }
  store.reset();
  store = open_rocks(options).value();
  ASSERT_TRUE(store->write(batch));

  ASSERT_EQ(::ftruncate(other.get(), 0), 0);
  EXPECT_TRUE(becomes_true([&] { return count_tables(options.path) < 4; }));
  EXPECT_TRUE(flush_table(*store, 6));
}

// Ordinary compactions drop the tombstones, and leave the erased values in the blob files.
void erase_without_collecting(const std::string& directory, const Batch& erasures) {
  RocksOptions options = server_options(directory);
  options.large_values.reset();
  const auto store = open_rocks(options).value();
  for (int i = 0; i < 4; ++i) {
    ASSERT_TRUE(store->write(erasures));
    ASSERT_TRUE(store->flush());
  }
  ASSERT_TRUE(becomes_true([&] { return count_tables(options.path) < 4; }));
}

// With few values, all tables are on the first level. With many, the values are in blob files.
template <int kCount, bool kIsCompactedFirst = false>
void erase_every_second_value(const std::string& directory) {
  auto store = open_rocks(server_options(directory)).value();
  const std::string value(8000, 'v');
  Batch erasures;
  for (int i = 1; i <= kCount; ++i) {
    Batch batch;
    batch.put(1, std::to_string(i * 7919 % kCount), value);
    if (i % 2 == 0) erasures.erase(1, std::to_string(i * 7919 % kCount));
    ASSERT_TRUE(store->write(batch));
    ASSERT_TRUE(i % 1000 != 0 || store->flush());
  }
  if constexpr (kIsCompactedFirst) {
    ASSERT_TRUE(becomes_true([&] { return count_tables(directory + "/kv") < 4; }));
    store.reset();
    erase_without_collecting(directory, erasures);
    store = open_rocks(server_options(directory)).value();
  } else {
    ASSERT_TRUE(store->write(erasures));
  }
  EXPECT_TRUE(becomes_true([&] {
    EXPECT_TRUE(store->flush());
    const std::filesystem::space_info space = std::filesystem::space(directory);
    return space.capacity - space.available < kCount * value.size() / 4 * 3;
  }));
  for (int i = 1; i < kCount; i += 2)
    ASSERT_TRUE(store->get(1, std::to_string(i)).value() == value);
}

void write_outputs_until_full(const std::string& directory) {
  const auto env =
      make_rocks_env(std::make_shared<IoMonitor>(), std::make_shared<SpacePolicy>()).value();
  using Job = std::packaged_task<void()>;
  Job compaction{[&] {
    const std::string table(3U << 20, 't');
    EXPECT_TRUE(rocksdb::WriteStringToFile(env.get(), table, directory + "/1.sst").ok());
    EXPECT_TRUE(rocksdb::WriteStringToFile(env.get(), table, directory + "/2.blob").ok());
    EXPECT_TRUE(rocksdb::WriteStringToFile(env.get(), table, directory + "/3.sst").IsNoSpace());
  }};
  auto done = compaction.get_future();
  env->Schedule([](void* job) { Job{std::move(*static_cast<Job*>(job))}(); }, &compaction);
  done.get();
  EXPECT_EQ(std::filesystem::space(directory).available, 8U << 20);
}

void flush_after_recovery(const std::string& directory) {
  RocksOptions options;
  options.path = directory + "/kv";
  options.families = {"first"};
  options.use_wal = true;
  options.write_buffer_bytes = 2U << 20;  // RocksDB recovers when this much is free
  auto store = open_rocks(options).value();
  const Descriptor other{::open((directory + "/other").c_str(), O_CREAT | O_WRONLY, 0600)};
  const auto leave_space_for_the_wal_only = [&] {
    const auto free_bytes = static_cast<off_t>(std::filesystem::space(directory).available);
    ASSERT_EQ(::posix_fallocate(other.get(), 0, free_bytes - (1 << 20)), 0);
  };
  leave_space_for_the_wal_only();
  ASSERT_FALSE(flush_table(*store, 1));

  ASSERT_EQ(::ftruncate(other.get(), 0), 0);
  ASSERT_TRUE(becomes_true([&] { return store->write(Batch{}).has_value(); }));
  ASSERT_TRUE(store->flush());
  // RocksDB deletes the old WAL in the background.
  ASSERT_TRUE(becomes_true([&] { return std::filesystem::space(directory).available > 7U << 20; }));

  leave_space_for_the_wal_only();
  EXPECT_FALSE(flush_table(*store, 2));
}

void fail_flush_during_stall(const std::string& directory) {
  const auto env =
      make_rocks_env(std::make_shared<IoMonitor>(), std::make_shared<SpacePolicy>()).value();
  rocksdb::Options options;
  options.env = env.get();
  options.info_log = make_rocks_log(directory);
  options.create_if_missing = true;
  options.write_buffer_size = 2U << 20;
  rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(rocksdb::DB::Open(options, directory + "/kv", &opened).ok());
  const std::unique_ptr<rocksdb::DB> db{opened};

  // Two memtables that wait for their flush stall all writes.
  ASSERT_TRUE(db->PauseBackgroundWork().ok());
  rocksdb::WriteBatch batch;
  ASSERT_TRUE(batch.Put("key", "value").ok());
  const auto write = [&] { return write_unless_stopped(*db, {}, batch); };
  rocksdb::FlushOptions flush;
  flush.wait = false;
  flush.allow_write_stall = true;
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(write().ok() && db->Flush(flush).ok());
  const Descriptor other{::open((directory + "/other").c_str(), O_CREAT | O_WRONLY, 0600)};
  const auto free_bytes = static_cast<off_t>(std::filesystem::space(directory).available);
  ASSERT_EQ(::posix_fallocate(other.get(), 0, free_bytes), 0);
  auto written = std::async(std::launch::async, write);
  EXPECT_EQ(written.wait_for(std::chrono::milliseconds{50}), std::future_status::timeout);

  EXPECT_TRUE(db->ContinueBackgroundWork().ok());
  EXPECT_EQ(written.wait_for(std::chrono::minutes{1}), std::future_status::ready);
  EXPECT_EQ(::ftruncate(other.get(), 0), 0);
  EXPECT_TRUE(written.get().IsNoSpace());
}

void run_on_tmpfs(void (*test)(const std::string&), const char* size = "size=8m") {
  std::string directory = std::filesystem::temp_directory_path() / "predastore-kv-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  bool is_mounted = false;
  // Only this thread and those that it starts are in the new mount namespace.
  std::thread{[&] {
    is_mounted = ::unshare(CLONE_NEWNS) == 0 &&
                 ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                 ::mount("full", directory.c_str(), "tmpfs", 0, size) == 0;
    if (is_mounted) test(directory);
  }}.join();
  std::filesystem::remove(directory);
  if (!is_mounted) GTEST_SKIP() << "only root may mount";
}

TEST(RocksOnFullFileSystem, a_flush_completes_when_space_is_freed) {
  run_on_tmpfs(fill_and_free_file_system);
}

TEST(RocksOnFullFileSystem, a_compaction_without_space_does_not_stop_writes) {
  run_on_tmpfs(compact_without_space);
}

TEST(RocksOnFullFileSystem, erased_values_free_their_space_without_further_writes) {
  run_on_tmpfs(erase_every_second_value<1000>, "size=64m");
  run_on_tmpfs(erase_every_second_value<4000>, "size=160m");
  run_on_tmpfs(erase_every_second_value<4000, true>, "size=160m");
}

TEST(RocksOnFullFileSystem, space_is_short_at_the_watermark_of_a_drive_of_any_size) {
  for (std::uint64_t size = 1U << 30; size < 40'000'000'000'000; size *= 2) {
    EXPECT_TRUE(is_space_short({size, size / 20, size / 20}, 128U << 20)) << size;
    EXPECT_FALSE(is_space_short({size, size / 5, size / 5}, 128U << 20)) << size;
  }
}

TEST(RocksOnFullFileSystem, a_failed_compaction_releases_its_space_at_once) {
  run_on_tmpfs(write_outputs_until_full);
}

TEST(RocksOnFullFileSystem, a_stalled_write_fails_when_its_flush_does) {
  run_on_tmpfs(fail_flush_during_stall);
}

TEST(RocksOnFullFileSystem, a_flush_reports_its_failure_after_an_earlier_recovery) {
  run_on_tmpfs(flush_after_recovery);
}

}  // namespace
}  // namespace predastore::kv
