#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "digest/hash.h"
#include "object/batch_reader.h"
#include "object/testing/test_store.h"

namespace predastore::object {
namespace {

constexpr std::size_t kKibi = 1024;
constexpr std::size_t kMebi = 1024 * kKibi;
using Steps = std::vector<std::size_t>;  // in KiB

// A client in either direction that records the size of each step.
struct StepClient final : BodySource, BodySink {
  explicit StepClient(Clock& test_clock) : clock(test_clock) {}

  Task<void> step(std::size_t size) {
    steps.push_back(size / kKibi);
    if (steps.size() == stalls_in_step) co_await sleep_for(clock, 8s);
    co_await sleep_for(clock, delay);
  }
  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    Buffer piece = unsent.slice(0, std::min(max_bytes, unsent.size()));
    unsent = unsent.slice(piece.size());
    if (!piece.empty()) co_await step(piece.size());
    co_return piece;
  }
  std::optional<std::uint64_t> size_bytes() const override { return announced; }
  ObjectChecksum checksum() const override { return {}; }
  Md5Check delegate_md5() override { return check_md5; }

  Task<Result<void>> write(Buffer bytes) override { return write_all({std::move(bytes)}); }
  Task<Result<void>> write_all(std::vector<Buffer> pieces) override {
    const std::size_t before = received.size();
    for (const Buffer& piece : pieces) received += piece.text();
    co_await step(received.size() - before);
    if (hangs_up && steps.size() == stalls_in_step) co_return make_error(ErrorCode::Cancelled);
    co_return Result<void>{};
  }

  Clock& clock;
  Duration delay = 1ms;
  std::size_t stalls_in_step = 0;  // counted from 1
  bool hangs_up = false;           // a download, after its stall
  Steps steps;
  Buffer unsent;
  std::optional<std::uint64_t> announced;
  Md5Check check_md5;
  std::string received;
};

struct StepStore : testing::TestStore {
  explicit StepStore(std::size_t size_bytes, const ObjectOptions& with = {})
      : TestStore{3, {2, 1}, with},
        content(Buffer::take(chunk::testing::bytes_of(size_bytes, 1))),
        transfers(cluster.env().executor, cluster.clock()) {}

  StepClient& new_client() {
    StepClient& client = clients.emplace_back(cluster.clock());
    client.unsent = content;
    client.announced = content.size();
    return client;
  }
  void store_at_distance(Duration delay) {
    EXPECT_TRUE(put("key", new_client()));
    for (std::uint64_t i = 1; i <= 3; ++i) cluster.node(i).faults.delay = delay;
  }
  Task<void> upload(StepClient* client) {
    PutRequest request;
    request.bucket = "bucket";
    request.key = "key";
    request.body = client;
    const auto stored = co_await store.put(std::move(request));
    EXPECT_TRUE(stored);
  }
  Task<void> download(StepClient* client, std::string key = "key") {
    const auto reader = co_await store.get("bucket", key);
    const ByteRange range{0, content.size() - 1};
    const auto sent = co_await (*reader)->send(range, *client);
    EXPECT_EQ(sent.has_value(), !client->hangs_up);
    EXPECT_TRUE(client->hangs_up || client->received == content.text());
  }
  Steps download_steps(Duration client_delay = 1ms) {
    StepClient& client = new_client();
    client.delay = client_delay;
    cluster.run(download(&client));
    return client.steps;
  }
  std::uint64_t fetch_count() {
    return cluster.node(1).fetch_count + cluster.node(2).fetch_count + cluster.node(3).fetch_count;
  }

  Buffer content;
  std::deque<StepClient> clients;
  TaskGroup transfers;
};

TEST(UploadSteps, only_a_fast_client_with_an_announced_size_is_read_in_batches) {
  StepStore test{kMebi};
  StepClient& fast = test.new_client();
  ASSERT_TRUE(test.put("key", fast));
  EXPECT_EQ(fast.steps, (Steps{128, 512, 384}));
  EXPECT_TRUE(test.text("key") == test.content.text());

  StepClient& slow = test.new_client();
  slow.delay = 100ms;
  ASSERT_TRUE(test.put("key", slow));
  EXPECT_EQ(slow.steps, Steps(8, 128));

  StepClient& unannounced = test.new_client();
  unannounced.announced.reset();
  ASSERT_TRUE(test.put("key", unannounced));
  EXPECT_EQ(unannounced.steps, Steps(8, 128));
}

TEST(UploadSteps, stalled_batches_are_charged_and_leave_memory_for_other_uploads) {
  StepStore test{kMebi, {.put_budget_bytes = 4 * kMebi}};
  for (int i = 0; i < 10; ++i) {
    test.new_client().stalls_in_step = 2;
    test.transfers.spawn(test.upload(&test.clients.back()));
  }
  test.cluster.run(sleep_for(test.cluster.clock(), 1s));
  const auto has_batch = [](const StepClient& client) { return client.steps.back() == 512; };
  EXPECT_EQ(std::ranges::count_if(test.clients, has_batch), 2);

  const Instant start = test.cluster.clock().now();
  StepClient& other = test.new_client();
  EXPECT_TRUE(test.put("other", other));
  EXPECT_LT(test.cluster.clock().now() - start, 1s);
  EXPECT_EQ(other.steps, Steps(8, 128));
  EXPECT_EQ(test.store.put_bytes_in_use(), 2 * BatchReader::kBatchBytes);
  EXPECT_TRUE(test.cluster.run(test.transfers.join()));
  EXPECT_EQ(test.store.put_bytes_in_use(), 0U);
}

TEST(UploadSteps, a_delegated_md5_is_checked_before_the_commit) {
  for (const std::size_t size : {0UL, 100UL, 30'000UL, 1'000'000UL}) {
    StepStore test{size, testing::TestStore::small()};
    for (const bool is_right : {false, true}) {
      StepClient& client = test.new_client();
      client.check_md5 = [&](const std::string& md5) -> Result<void> {
        EXPECT_EQ(md5, digest::md5(test.content.text()));
        if (is_right) return {};
        return ErrorCode::InvalidArgument;
      };
      EXPECT_EQ(test.put("key", client).has_value(), is_right) << size;
      EXPECT_EQ(test.open("key").has_value(), is_right) << size;
    }
  }
}

constexpr std::size_t kLongBytes = 8 * kMebi;

TEST(DownloadSteps, a_long_download_starts_small_and_continues_in_large_steps) {
  StepStore test{kLongBytes};
  test.store_at_distance(2ms);
  EXPECT_EQ(test.download_steps(),
            (Steps{256, 256, 1024, 1024, 1024, 512, 1024, 1024, 1024, 1024}));
  EXPECT_EQ(test.fetch_count(), 2U * 3) << "the second window ends with the first run";
  EXPECT_EQ(std::ranges::max(test.download_steps(200ms)), 256U) << "a slow client";
}

TEST(DownloadSteps, steps_stay_normal_without_spare_memory) {
  StepStore test{kLongBytes, {.get_ahead_bytes = 400 * kKibi}};
  test.store_at_distance(2ms);
  EXPECT_EQ(std::ranges::max(test.download_steps()), 256U);
  EXPECT_EQ(test.fetch_count(), 2U * 9);
}

TEST(DownloadSteps, immediate_reads_use_one_small_window) {
  StepStore test{kLongBytes};
  test.store_at_distance(0ms);
  for (std::uint64_t i = 1; i <= 3; ++i) test.cluster.node(i).has_cache = true;
  test.download_steps();
  const std::uint64_t earlier_fetches = test.fetch_count();
  StepClient& client = test.new_client();
  client.stalls_in_step = 4;
  test.transfers.spawn(test.download(&client));
  test.cluster.run(sleep_for(test.cluster.clock(), 1s));
  EXPECT_EQ(client.steps, (Steps{256, 256, 512, 512}));
  EXPECT_EQ(test.fetch_count() - earlier_fetches, 2U * 3);
  EXPECT_TRUE(test.cluster.run(test.transfers.join()));
}

TEST(DownloadSteps, a_stalled_large_window_stays_charged_and_blocks_no_other_download) {
  StepStore test{kLongBytes, {.get_reserve_bytes = 3 * kMebi}};
  test.store_at_distance(2ms);
  for (int i = 0; i < 2; ++i) {
    test.new_client().stalls_in_step = 3;
    test.transfers.spawn(test.download(&test.clients.back()));
  }
  test.cluster.run(sleep_for(test.cluster.clock(), 1s));
  const Instant start = test.cluster.clock().now();
  test.download_steps();
  EXPECT_LT(test.cluster.clock().now() - start, 1s);
  // One client had to release all but its current window. The other has its reserve and windows.
  EXPECT_EQ(test.store.get_bytes_in_use(), (1024 + 2 * 3584 + 4096) * kKibi * 3 / 2);
  EXPECT_TRUE(test.cluster.run(test.transfers.join()));
  EXPECT_EQ(test.store.get_bytes_in_use(), 0U);
}

TEST(DownloadSteps, only_a_fast_path_reads_more_ahead_than_the_reserve) {
  for (const Duration distance : {Duration{2ms}, Duration{600ms}}) {
    StepStore test{kLongBytes, {.get_reserve_bytes = 32 * kMebi, .get_ahead_bytes = 224 * kMebi}};
    test.store_at_distance(distance);
    for (int i = 0; i < 12; ++i) {
      StepClient& client = test.new_client();
      client.stalls_in_step = 3;
      client.hangs_up = true;
      test.transfers.spawn(test.download(&client));
    }
    test.cluster.run(sleep_for(test.cluster.clock(), 3s));
    EXPECT_EQ(test.store.get_bytes_in_use() > 64 * kMebi, distance == 2ms);
    EXPECT_TRUE(test.cluster.run(test.transfers.join()));
  }
}

TEST(DownloadSteps, a_large_budget_queues_no_more_fetches_on_a_slow_path) {
  constexpr int kDownloads = 8;
  StepStore test{kMebi, {.get_unproven_bytes = 3 * kMebi}};  // two windows with their parity
  for (int i = 0; i < kDownloads; ++i) ASSERT_TRUE(test.put(std::to_string(i), test.new_client()));
  for (std::uint64_t i = 1; i <= 3; ++i) test.cluster.node(i).faults.delay = 200ms;
  for (int i = 0; i < kDownloads; ++i)
    test.transfers.spawn(test.download(&test.new_client(), std::to_string(i)));
  test.cluster.run(sleep_for(test.cluster.clock(), 10ms));
  EXPECT_EQ(test.fetch_count(), 2U * 2);
  EXPECT_TRUE(test.cluster.run(test.transfers.join()));
}

TEST(DownloadSteps, a_hundred_downloads_that_stall_in_large_windows_do_not_starve_another) {
  StepStore test{kLongBytes, {.get_reserve_bytes = 32 * kMebi, .get_ahead_bytes = 32 * kMebi}};
  test.store_at_distance(2ms);
  for (int i = 0; i < 100; ++i) {
    StepClient& client = test.new_client();
    client.stalls_in_step = 3;
    client.hangs_up = true;
    test.transfers.spawn(test.download(&client));
    test.cluster.run(sleep_for(test.cluster.clock(), 20ms));
  }
  const Instant start = test.cluster.clock().now();
  test.download_steps();
  EXPECT_LT(test.cluster.clock().now() - start, 2s);
  EXPECT_LE(test.store.get_bytes_in_use(), 64 * kMebi);
  EXPECT_TRUE(test.cluster.run(test.transfers.join()));
  EXPECT_EQ(test.store.get_bytes_in_use(), 0U);
}

}  // namespace
}  // namespace predastore::object
