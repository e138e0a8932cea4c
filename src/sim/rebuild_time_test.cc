// Rebuild times of 32 nodes with 12 hard disks each and RS(3,2), under client load. Sizes and
// transfer rates are scaled down by the same factor, so that every request takes its real time.
// scripts/soak runs it. PREDASTORE_REBUILD_CHUNKS is the number of chunks on the failed node.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "meta/settings.h"
#include "object/testing/bodies.h"
#include "sim/node_program.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

class RebuildTime : public ::testing::Test {
 protected:
  static constexpr std::size_t kNodes = 32;
  static constexpr std::size_t kVictim = 9;
  static constexpr std::size_t kScale = 64;
  static constexpr double kShardBytes = 1 << 20;  // before scaling
  static constexpr std::size_t kObjectBytes = 3 * (std::size_t{1} << 20) / kScale;
  static constexpr std::size_t kClientObjects = 400;

  void SetUp() override {
    const char* chunks = std::getenv("PREDASTORE_REBUILD_CHUNKS");
    chunk_count_ = chunks == nullptr ? 8000 : std::strtoull(chunks, nullptr, 10);
    telemetry::set_log_level(telemetry::LogLevel::error);
    tunables_.rs = {3, 2};
    tunables_.drive_count = 12;
    tunables_.drive_give_up_after = 1s;
    tunables_.shard_file_size_bytes = 16 << 20;
    NetworkOptions network;
    network.latency_max = 200us;
    cluster_ = std::make_unique<Cluster>(
        scheduler_, 1, kNodes, network, DiskOptions{}, [this](std::size_t machine, Life& life) {
          return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, kNodes,
                                               tunables_, 3);
        });
    for (std::size_t i = 0; i < kNodes; ++i) cluster_->start(i);
    pass(3s);
  }
  void TearDown() override {
    is_stopping_ = true;
    pass(2s);
    EXPECT_TRUE(cluster_->shut_down());
    scheduler_.settle();
  }

  void pass(Duration time) {
    scheduler_.run([] { return false; }, scheduler_.now() + time);
  }
  node::Node& node(std::size_t machine) {
    return static_cast<NodeProgram*>(cluster_->life(machine)->program.get())->node();
  }
  Instant soon() const { return scheduler_.now() + 60s; }
  template <class T>
  T run(Task<T> task) {
    return try_run(cluster_->life(0)->host.process, std::move(task), scheduler_.now() + 1h).value();
  }
  std::uint64_t queued() { return run(node(0).meta().cluster_state(soon()))->repair_pending; }
  void pause_healing(bool is_paused) {
    meta::ClusterOptions options;
    options.is_heal_paused = is_paused;
    ASSERT_TRUE(run(node(0).meta().set_cluster_options(options, soon())));
  }

  Task<Result<void>> put_keys(std::vector<std::string> keys) {
    for (const std::string& key : keys) {
      object::testing::TextBody body{std::string(kObjectBytes, 'x')};
      object::PutRequest request;
      request.bucket = "bucket";
      request.key = key;
      request.body = &body;
      PREDA_CO_CHECK(co_await node(0).objects().put(std::move(request)));
    }
    co_return Result<void>{};
  }
  // The clients' objects, and of all others only those with a shard on the victim.
  void fill() {
    BucketRecord bucket;
    bucket.name = "bucket";
    bucket.rs = tunables_.rs;
    ASSERT_TRUE(run(node(0).meta().create_bucket(bucket, soon())));
    const auto ring = ring::Ring::make(run(node(0).meta().topology(soon()))->ring).value();
    std::vector<std::string> keys;
    for (std::size_t i = 0, on_victim = 0; i < kClientObjects || on_victim < chunk_count_; ++i) {
      const std::string key = std::to_string(i);
      const auto nodes = ring.candidates(ring::placement_hash("bucket", key, ChunkIndex{0}), 5);
      const bool is_on_victim = std::ranges::count(nodes, cluster_->node_of(kVictim)) > 0;
      if (is_on_victim) ++on_victim;
      if (is_on_victim || i < kClientObjects) keys.push_back(key);
    }
    ASSERT_TRUE(run(put_keys(std::move(keys))));
    const std::uint64_t speed = repair::kDefaultDriveBytesPerSecond / kScale;
    ASSERT_TRUE(run(meta::settings::kDriveSpeed.put(node(0).meta(), speed, soon())));
    for (std::size_t i = 0; i < kNodes; ++i)
      cluster_->disk(i).hard_disks.emplace(
          HardDisks::Options{"/data/drives/", 8ms, static_cast<double>(speed)});
  }

  Task<Result<void>> get(std::size_t machine, std::string key) {
    PREDA_CO_TRY(auto reader, co_await node(machine).objects().get("bucket", key));
    object::testing::TextSink sink;
    const object::ByteRange range{0, kObjectBytes - 1};
    co_return co_await reader->send(range, sink);
  }
  Task<void> read_continuously(std::size_t machine) {
    SimRandom random(machine + 1);
    while (!is_stopping_) {
      const Instant began = scheduler_.now();
      const auto done = co_await get(machine, std::to_string(random.below(kClientObjects)));
      if (!done) ++failed_reads_;
      latencies_.push_back(scheduler_.now() - began);
      co_await sleep_for(cluster_->life(machine)->host.clock, 25ms);
    }
  }
  // Of the reads since `latencies_` was cleared.
  double p99_ms() {
    std::ranges::sort(latencies_);
    const Duration p99 = latencies_.at(latencies_.size() * 99 / 100);
    return std::chrono::duration<double, std::milli>(p99).count();
  }

  std::uint64_t repaired() {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < kNodes; ++i)
      count += cluster_->is_up(i) ? node(i).status().heal.chunks_repaired : 0;
    return count;
  }
  Instant time_of(std::uint64_t count) {
    const Instant deadline = scheduler_.now() + 10min;
    while (repaired() < count && scheduler_.now() < deadline) pass(20ms);
    EXPECT_GE(repaired(), count);
    return scheduler_.now();
  }
  // Heals `count` chunks, and extrapolates the rate between 20 % and 90 % of them to `bytes`.
  double hours_to_rebuild(const char* what, double bytes, std::uint64_t count) {
    const std::uint64_t first = repaired() + count / 5;
    const std::uint64_t last = repaired() + count * 9 / 10;
    pause_healing(false);
    const Instant began = time_of(first);
    latencies_.clear();
    const double seconds = std::chrono::duration<double>(time_of(last) - began).count();
    const double rate = static_cast<double>(last - first) * kShardBytes / seconds;
    const double hours = bytes / rate / 3600;
    const double p99 = p99_ms();
    fmt::print("{}: {:.0f} MB/s, {:.1f} hours; GET p99 {:.0f} ms, quiet {:.0f} ms\n", what,
               rate / 1e6, hours, p99, quiet_p99_ms_);
    EXPECT_LE(p99, 2 * quiet_p99_ms_) << what;
    pass(3s);
    return hours;
  }

  Scheduler scheduler_{1};
  Tunables tunables_;
  std::unique_ptr<Cluster> cluster_;
  std::size_t chunk_count_ = 0;
  bool is_stopping_ = false;
  std::vector<Duration> latencies_;
  std::size_t failed_reads_ = 0;
  double quiet_p99_ms_ = 0;
};

TEST_F(RebuildTime, DISABLED_a_drive_takes_less_than_a_day_and_a_node_less_than_three) {
  ASSERT_NO_FATAL_FAILURE(fill());
  for (std::size_t i = 0; i < kNodes; ++i) {
    if (i != kVictim) cluster_->life(i)->calls.spawn(read_continuously(i));
  }
  pass(3s);
  quiet_p99_ms_ = p99_ms();

  pause_healing(true);
  cluster_->kill(kVictim, Cluster::Death::process);
  cluster_->disk(kVictim).hook = [](DiskOperation, const std::string& path) -> Result<void> {
    if (path.starts_with("/data/drives/5/")) return make_error(ErrorCode::Io, "the drive failed");
    return {};
  };
  cluster_->start(kVictim);
  for (int i = 0; i < 60 && (!cluster_->is_up(kVictim) || queued() == 0 ||
                             !cluster::are_drives_good(node(kVictim).status()));
       ++i)
    pass(1s);
  ASSERT_GT(queued(), 0U);
  EXPECT_LE(hours_to_rebuild("a drive of 20 TB", 20e12, queued()), 24);

  pause_healing(true);
  ASSERT_TRUE(run(meta::settings::kRebuildAfter.put(node(0).meta(), 1, soon())));
  cluster_->kill(kVictim, Cluster::Death::power);
  EXPECT_LE(hours_to_rebuild("a node of 240 TB", 240e12, chunk_count_), 72);
  EXPECT_EQ(failed_reads_, 0U);
}

}  // namespace
}  // namespace predastore::sim
