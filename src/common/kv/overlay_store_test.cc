#include "kv/overlay_store.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <random>

#include "kv/memory_store.h"

namespace predastore::kv {
namespace {

class StoreOverlay : public ::testing::Test {
 protected:
  StoreOverlay() {
    std::string name = std::filesystem::temp_directory_path() / "predastore-overlay-XXXXXX";
    options_.path = ::mkdtemp(name.data());
    options_.families = {"first"};
    options_.large_values = 0;
  }
  ~StoreOverlay() override { std::filesystem::remove_all(options_.path); }

  static std::vector<std::pair<std::string, std::string>> rows(Iterator& each,
                                                               std::string_view from) {
    std::vector<std::pair<std::string, std::string>> found;
    for (each.seek(from); each.valid(); each.next()) found.emplace_back(each.key(), each.value());
    EXPECT_TRUE(each.status());
    return found;
  }
  std::map<std::string, std::uintmax_t> file_sizes() const {
    std::map<std::string, std::uintmax_t> sizes;
    for (const auto& file : std::filesystem::directory_iterator{options_.path})
      sizes[file.path()] = file.file_size();
    return sizes;
  }
  std::string any_key() { return std::to_string(random_() % 30); }
  void change(KeyValueStore& store) {
    Batch batch;
    batch.put(0, any_key(), any_key());
    batch.erase(0, any_key());
    batch.put(0, any_key(), any_key() + std::string(20'000, 'b'));  // for a blob file
    ASSERT_TRUE(store.write(batch));
    ASSERT_TRUE(model_->write(batch));
  }
  void compare_during_changes(KeyValueStore& store) {
    for (int i = 0; i < 100; ++i) {
      const auto actual = store.iterate(0);
      const auto expected = model_->iterate(0);
      change(store);
      const std::string key = any_key();
      ASSERT_TRUE(rows(*actual, key) == rows(*expected, key)) << i;
      ASSERT_TRUE(store.get(0, key).value() == model_->get(0, key).value()) << i;
    }
  }

  RocksOptions options_;
  std::mt19937 random_{1};
  std::unique_ptr<KeyValueStore> model_ = open_memory(std::make_shared<MemoryDisk>(1));
};

TEST_F(StoreOverlay, shows_tables_blobs_and_the_wal_and_changes_no_file) {
  options_.use_wal = true;
  auto store = open_rocks(options_).value();
  for (int i = 0; i < 500; ++i) change(*store);
  ASSERT_TRUE(store->flush());
  for (int i = 0; i < 3; ++i) change(*store);
  store.reset();
  const auto before = file_sizes();
  ASSERT_TRUE(
      std::ranges::any_of(before, [](const auto& file) { return file.first.ends_with(".blob"); }));
  store = open_overlay(open_rocks_read_only(options_).value());
  compare_during_changes(*store);
  ASSERT_TRUE(store->flush());
  store.reset();
  EXPECT_EQ(file_sizes(), before);
}

TEST_F(StoreOverlay, works_without_a_stored_database) {
  EXPECT_EQ(open_rocks_read_only(options_).error().code, ErrorCode::NotFound);
  compare_during_changes(*open_overlay(nullptr));
}

}  // namespace
}  // namespace predastore::kv
