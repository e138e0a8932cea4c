#include "kv/kv.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "kv/memory_store.h"
#include "kv/testing/kv_contract.h"

namespace predastore::kv {
namespace {

class RocksFixture final : public testing::Fixture {
 public:
  explicit RocksFixture(bool use_wal) : use_wal_(use_wal) {
    std::string name = std::filesystem::temp_directory_path() / "predastore-kv-XXXXXX";
    path_ = ::mkdtemp(name.data());
  }
  ~RocksFixture() override { std::filesystem::remove_all(path_); }
  std::string path_of(const std::string& name) override { return path_ + "/" + name; }
  bool keeps_in_memory() const override { return true; }
  std::unique_ptr<KeyValueStore> open() override { return open_copy(path_ + "/kv"); }
  std::unique_ptr<KeyValueStore> open_copy(const std::string& path) override {
    RocksOptions options;
    options.path = path;
    options.families = {"first", "second"};
    options.use_wal = use_wal_;
    auto store = open_rocks(options);
    EXPECT_TRUE(store.has_value());
    return *std::move(store);
  }

 private:
  std::string path_;
  bool use_wal_;
};

class MemoryFixture final : public testing::Fixture {
 public:
  std::unique_ptr<KeyValueStore> open() override { return open_memory(disk_); }

 private:
  std::shared_ptr<MemoryDisk> disk_ = std::make_shared<MemoryDisk>(2);
};

template <class Made, class... Arguments>
testing::FixtureMaker maker(std::string name, Arguments... arguments) {
  return {std::move(name), [=] { return std::make_unique<Made>(arguments...); }};
}

}  // namespace

namespace testing {
INSTANTIATE_TEST_SUITE_P(Stores, KvContract,
                         ::testing::Values(maker<MemoryFixture>("memory"),
                                           maker<RocksFixture>("rocks_without_wal", false),
                                           maker<RocksFixture>("rocks_with_wal", true)),
                         name_of_maker);
}  // namespace testing

namespace {

TEST(MemoryDisk, a_crash_leaves_what_was_flushed_and_a_prefix) {
  auto disk = std::make_shared<MemoryDisk>(1);
  auto store = open_memory(disk);
  for (int i = 0; i < 4; ++i) {
    Batch batch;
    batch.put(0, std::to_string(i), "");
    ASSERT_TRUE(store->write(batch));
    if (i == 0) {
      ASSERT_TRUE(store->flush());
    }
  }
  EXPECT_EQ(disk->unflushed_count(), 3u);
  disk->crash(1);
  EXPECT_EQ(testing::contents(*store, 0).size(), 2u);
  disk->crash();
  EXPECT_EQ(testing::contents(*store, 0).size(), 2u);
}

// No family reaches its own limit. Waits for what RocksDB does in the background.
TEST(RocksStore, what_all_families_keep_in_memory_is_bounded) {
  std::string directory = std::filesystem::temp_directory_path() / "predastore-kv-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  RocksOptions options;
  options.path = directory + "/kv";
  options.families = {"a", "b", "c", "d", "e", "f", "g", "h"};
  options.write_buffer_bytes = 1u << 20;
  auto store = open_rocks(options);
  ASSERT_TRUE(store.has_value());
  const auto has_tables = [&options] {
    const std::filesystem::directory_iterator files{options.path};
    return std::any_of(begin(files), end(files),
                       [](const auto& file) { return file.path().extension() == ".sst"; });
  };
  for (int i = 0; i < 600; ++i) {  // 600 KiB in each
    Batch batch;
    for (Family family = 0; family < 8; ++family)
      batch.put(family, std::to_string(i), std::string(1000, 'x'));
    ASSERT_TRUE((*store)->write(batch));
  }
  for (int i = 0; i < 6000 && !has_tables(); ++i) ::usleep(10'000);
  EXPECT_TRUE(has_tables());
  store->reset();
  std::filesystem::remove_all(directory);
}

// Large values, some written over in every round and one that stays.
class LargeValues : public ::testing::Test {
 protected:
  void SetUp() override {
    directory_ = std::filesystem::temp_directory_path() / "predastore-kv-XXXXXX";
    ASSERT_NE(::mkdtemp(directory_.data()), nullptr);
    RocksOptions options;
    options.path = directory_ + "/kv";
    options.families = {"large"};
    options.large_values = 0;
    auto store = open_rocks(options);
    ASSERT_TRUE(store.has_value());
    store_ = *std::move(store);
  }
  void TearDown() override {
    store_.reset();
    std::filesystem::remove_all(directory_);
  }
  void write_round(std::size_t round, int replaced_count) {
    Batch batch;
    for (const char* small : {"a", "z"}) batch.put(0, small, "so that what is flushed overlaps");
    batch.put(0, "stays " + std::to_string(round),
              std::string(replaced_count > 0 ? 120'000 : 1'200'000, 's'));
    for (int i = 0; i < replaced_count; ++i)
      batch.put(0, "replaced " + std::to_string(i), std::string(120'000, 'r'));
    ASSERT_TRUE(store_->write(batch));
    ASSERT_TRUE(store_->flush());
  }
  std::size_t file_count(const std::string& extension) const {
    const std::filesystem::directory_iterator files{directory_ + "/kv"};
    return static_cast<std::size_t>(std::count_if(
        begin(files), end(files),
        [&extension](const auto& file) { return file.path().extension() == extension; }));
  }

  std::string directory_;
  std::unique_ptr<KeyValueStore> store_;
};

// Each file has one value that stays, so that none would go by itself. Goes on until RocksDB has
// collected them in the background.
TEST_F(LargeValues, the_space_of_those_that_were_replaced_comes_back) {
  constexpr std::size_t kRoundsMax = 1000;
  std::size_t round = 0;
  for (; round < 40 || (round < kRoundsMax && file_count(".blob") > round / 2); ++round)
    write_round(round, 9);
  EXPECT_LT(round, kRoundsMax);
}

TEST_F(LargeValues, small_flushes_of_ascending_keys_leave_few_files) {
  write_round(0, 0);  // a large flush
  const std::string value(1024, 'v');
  const auto key_of = [](int i) { return "zz" + std::to_string(100'000 + i); };
  // Continues while background compactions lag.
  int count = 0;
  for (; count < 60 || (count < 500 && file_count(".sst") > 20); ++count) {
    Batch batch;
    batch.put(0, key_of(count), value);
    ASSERT_TRUE(store_->write(batch));
    ASSERT_TRUE(store_->flush());
  }
  EXPECT_LT(count, 500);
  EXPECT_EQ(file_count(".blob"), 1U);
  for (int i = 0; i < count; ++i) EXPECT_EQ(store_->get(0, key_of(i)).value(), value);
}

TEST_F(LargeValues, are_not_copied_while_nothing_is_garbage) {
  constexpr std::size_t kRounds = 20;
  for (std::size_t round = 0; round < kRounds; ++round) write_round(round, 0);
  for (int i = 0; i < 6000 && file_count(".sst") >= kRounds / 2; ++i) ::usleep(10'000);
  EXPECT_LT(file_count(".sst"), kRounds / 2);  // compactions have come by
  EXPECT_EQ(file_count(".blob"), kRounds);
}

TEST(RocksStore, a_family_of_a_later_build_is_kept_by_one_that_does_not_know_it) {
  std::string directory = std::filesystem::temp_directory_path() / "predastore-kv-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  const auto open_with = [&directory](std::vector<std::string> families) {
    RocksOptions options;
    options.path = directory + "/kv";
    options.families = std::move(families);
    auto store = open_rocks(options);
    EXPECT_TRUE(store.has_value()) << store.error().to_string();
    return *std::move(store);
  };
  const auto put = [](KeyValueStore& store, Family family, std::string key) {
    Batch batch;
    batch.put(family, std::move(key), "value");
    EXPECT_TRUE(store.write(batch));
    EXPECT_TRUE(store.flush());
  };
  put(*open_with({"first", "later", "second"}), 1, "of the later build");
  put(*open_with({"first", "second"}), 1, "of the earlier one");
  const auto store = open_with({"first", "later", "second"});
  EXPECT_EQ(testing::contents(*store, 1).count("of the later build"), 1U);
  EXPECT_EQ(testing::contents(*store, 2).count("of the earlier one"), 1U);
  std::filesystem::remove_all(directory);
}

TEST(RocksStore, a_directory_that_cannot_be_made_is_an_error) {
  RocksOptions options;
  options.path = "/proc/predastore-kv";
  options.families = {"first"};
  EXPECT_FALSE(open_rocks(options).has_value());
}

}  // namespace
}  // namespace predastore::kv
