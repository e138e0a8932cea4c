// Where the segments of concurrent uploads are stored, and how large the files are.
#include "shard/testing/index_checks.h"

namespace predastore::shard {
namespace {

using namespace testing;  // NOLINT: the test's own vocabulary

class ShardLayout : public ::testing::Test {
 protected:
  void start_uploads(std::uint32_t count) {
    for (std::uint32_t number = 0; number < count; ++number)
      writers_.push_back(machine_.store->create(key_of(number), stamp_of(number + 1)).value());
  }
  void append(std::uint32_t number, std::uint32_t index) {
    Segment segment = segment_;
    segment.index = SegmentIndex{index};
    ASSERT_TRUE(machine_.run(writers_[number]->append({segment}, machine_.soon())));
  }
  // The uploads send their segments in turn, and then commit.
  void upload_in_turns(std::uint32_t upload_count, std::uint32_t segment_count) {
    for (std::uint32_t index = 0; index < segment_count; ++index) {
      for (std::uint32_t number = 0; number < upload_count; ++number) append(number, index);
    }
    for (std::uint32_t number = 0; number < upload_count; ++number) {
      ASSERT_TRUE(machine_.run(writers_[number]->commit(machine_.soon())));
      EXPECT_TRUE(machine_.run(machine_.store->verify(key_of(number), machine_.soon())));
    }
  }
  std::size_t extent_count(std::uint32_t number) const {
    const std::string key = encode_shard_key(key_of(number));
    return decode_entry(machine_.index.live.at({kShardFamily, key})).value().extents.size();
  }
  std::uint64_t file_size_on_drive_of(std::uint64_t file_system_bytes) {
    machine_.disk = {};
    machine_.index = {};
    machine_.disk.capacity_bytes = file_system_bytes;
    EXPECT_TRUE(machine_.open());
    start_uploads(1);
    upload_in_turns(1, 1);
    writers_.clear();
    EXPECT_TRUE(machine_.close());
    const std::string_view bytes = machine_.disk.live_names.begin()->second->live;
    return decode_file_header(as_bytes(bytes)).value().file_size_bytes;
  }

  const Segment segment_ = segment_of(1, 0, kSegmentSizeBytes);
  TestMachine machine_;
  std::vector<std::unique_ptr<ShardWriter>> writers_;
};

TEST_F(ShardLayout, eight_concurrent_uploads_are_stored_in_runs_of_more_than_a_mebibyte) {
  constexpr std::uint32_t kSegmentCount = 86;  // a third of 16 MiB
  ASSERT_TRUE(machine_.open());
  start_uploads(8);
  upload_in_turns(8, kSegmentCount);
  for (std::uint32_t number = 0; number < 8; ++number)
    EXPECT_GT(kSegmentCount * kSegmentSizeBytes / extent_count(number), 1U << 20) << number;
}

TEST_F(ShardLayout, idle_uploads_neither_block_nor_fragment_an_active_one) {
  machine_.options.write_budget_bytes = 4 * 1024 * 1024;
  ASSERT_TRUE(machine_.open());
  start_uploads(101);
  for (std::uint32_t number = 1; number <= 100; ++number) append(number, 0);
  machine_.settle();
  EXPECT_LT(machine_.store->status().queued_bytes, machine_.options.write_budget_bytes);
  upload_in_turns(1, 96);
  EXPECT_LE(extent_count(0), 4U);
  writers_.clear();
  EXPECT_EQ(machine_.store->status().queued_bytes, 0U);
}

TEST_F(ShardLayout, uploads_finish_with_the_smallest_budget_and_window) {
  constexpr std::uint64_t kRecordBytes = kSegmentSizeBytes + segment::kRecordHeaderSizeBytes;
  machine_.options.write_budget_bytes = 4 * kRecordBytes;
  machine_.options.shard_window_bytes = 2 * kRecordBytes;
  ASSERT_TRUE(machine_.open());
  start_uploads(8);
  upload_in_turns(8, 5);
}

TEST_F(ShardLayout, a_slow_upload_does_not_pin_the_buffer_that_its_segment_came_in) {
  ASSERT_TRUE(machine_.open());
  start_uploads(2);
  auto stripe = std::make_shared<const std::string>(segment_.stored.text());
  const std::weak_ptr<const std::string> watched = stripe;
  std::vector<Segment> segments{segment_};
  segments.front().stored = Buffer{stripe, as_bytes(std::string_view{*stripe})};
  stripe.reset();
  ASSERT_TRUE(machine_.run(writers_[0]->append(std::move(segments), machine_.soon())));
  machine_.settle();
  EXPECT_FALSE(watched.expired());
  machine_.clock.advance(2s);
  append(1, 0);
  EXPECT_TRUE(watched.expired());
  upload_in_turns(1, 0);
}

TEST_F(ShardLayout, the_file_size_follows_the_capacity_if_that_is_allowed) {
  constexpr std::uint64_t kTerabyte = 1'000'000'000'000;
  EXPECT_EQ(file_size_on_drive_of(20 * kTerabyte), kShardFileSizeBytes);
  machine_.options.has_automatic_file_size = true;
  EXPECT_EQ(file_size_on_drive_of(20 * kTerabyte), 256U << 20);
  EXPECT_EQ(file_size_on_drive_of(kTerabyte), kShardFileSizeBytes);
  machine_.options.capacity_bytes = 1 << 30;
  EXPECT_EQ(file_size_on_drive_of(20 * kTerabyte), 8U << 20);
}

}  // namespace
}  // namespace predastore::shard
