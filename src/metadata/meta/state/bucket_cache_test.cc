#include "meta/state/bucket_cache.h"

#include <gtest/gtest.h>

#include "kv/memory_store.h"
#include "meta/state/view.h"

namespace predastore::meta {
namespace {

class BucketCacheTest : public ::testing::Test {
 protected:
  void store(std::uint64_t incarnation) {
    BucketRecord record;
    record.name = "b";
    record.incarnation = Incarnation{incarnation};
    kv::Batch batch;
    batch.put(kBuckets, record.name, encode_record(to_message(record)));
    ASSERT_TRUE(store_->write(batch));
  }
  std::uint64_t found() {
    StateView view{*store_};
    const auto record = cache_.find(view, "b");
    EXPECT_FALSE(view.failure());
    return record ? record->incarnation.value() : 0;
  }

  std::unique_ptr<kv::KeyValueStore> store_ =
      kv::open_memory(std::make_shared<kv::MemoryDisk>(kFamilyCount));
  BucketCache cache_;
};

TEST_F(BucketCacheTest, a_record_is_read_once_until_it_changes) {
  EXPECT_EQ(found(), 0U);
  store(1);
  EXPECT_EQ(found(), 1U) << "that there was none is not kept";
  store(2);
  EXPECT_EQ(found(), 1U) << "from memory";
  cache_.begin_change();
  EXPECT_EQ(found(), 2U);
  store(3);
  EXPECT_EQ(found(), 3U) << "nothing is kept during a change";
  cache_.end_change();
  store(4);
  EXPECT_EQ(found(), 4U);
  cache_.end_change();
  EXPECT_EQ(found(), 4U);
}

// Gives what is there, and then has a change come and go before the reader goes on.
class ChangedMeanwhile final : public kv::KeyValueStore {
 public:
  ChangedMeanwhile(kv::KeyValueStore& store, BucketCache& cache) : store_(store), cache_(cache) {}
  Result<std::optional<std::string>> get(kv::Family family, std::string_view key) override {
    auto value = store_.get(family, key);
    cache_.begin_change();
    cache_.end_change();
    return value;
  }
  Result<void> write(const kv::Batch& batch) override { return store_.write(batch); }
  std::unique_ptr<kv::Iterator> iterate(kv::Family family) override {
    return store_.iterate(family);
  }
  Result<void> flush() override { return store_.flush(); }

 private:
  kv::KeyValueStore& store_;
  BucketCache& cache_;
};

TEST_F(BucketCacheTest, what_was_read_beside_a_change_is_not_kept) {
  store(1);
  ChangedMeanwhile changed{*store_, cache_};
  StateView view{changed};
  EXPECT_TRUE(cache_.find(view, "b"));
  store(2);
  EXPECT_EQ(found(), 2U);
}

}  // namespace
}  // namespace predastore::meta
