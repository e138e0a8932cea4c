// Rebuilds on hard disks with RS(3,2), under client load. Sizes and transfer rates are scaled down
// by the same factor, so that every request takes its real time. scripts/soak runs RebuildTime,
// where PREDASTORE_REBUILD_CHUNKS is the number of chunks on the failed node.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "cluster/health/repair_outlook.h"
#include "meta/settings.h"
#include "object/testing/bodies.h"
#include "sim/node_program.h"
#include "telemetry/log.h"

namespace predastore::sim {
namespace {

constexpr double kShardBytes = 1 << 20;  // before scaling

struct RebuildSetup {
  std::size_t nodes = 0;
  std::uint32_t drives = 0;  // of each node
  std::size_t chunks = 0;    // on the victim
};

// A cluster whose clients read continuously. A rebuild must not double their p99 latency.
class RebuildRun {
 public:
  explicit RebuildRun(RebuildSetup setup) : setup_(setup) {
    boot();
    fill();
    for (std::size_t i = 0; i < setup_.nodes; ++i) {
      if (i != kVictim) cluster_->life(i)->calls.spawn(read_continuously(i));
    }
    pass(3s);
    quiet_p99_ms_ = p99_ms();
  }
  ~RebuildRun() {
    EXPECT_EQ(failed_reads_, 0U);
    is_stopping_ = true;
    pass(2s);
    EXPECT_TRUE(cluster_->shut_down());
    scheduler_.settle();
  }

  // These return rebuilt bytes per second.
  double rebuild_drive() {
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
    EXPECT_GT(queued(), 0U);
    return rebuild_rate("drive", queued());
  }
  double rebuild_node() {
    pause_healing(true);
    EXPECT_TRUE(run(meta::settings::kRebuildAfter.put(node(0).meta(), 1, soon())));
    cluster_->kill(kVictim, Cluster::Death::power);
    return rebuild_rate("node", setup_.chunks);
  }

 private:
  static constexpr std::size_t kVictim = 9;
  static constexpr std::size_t kScale = 64;
  static constexpr std::size_t kObjectBytes = 3 * (std::size_t{1} << 20) / kScale;
  static constexpr std::size_t kClientObjects = 400;

  void boot() {
    telemetry::set_log_level(telemetry::LogLevel::error);
    tunables_.rs = {3, 2};
    tunables_.drive_count = setup_.drives;
    tunables_.drive_give_up_after = 1s;
    tunables_.shard_file_size_bytes = 16 << 20;
    NetworkOptions network;
    network.latency_max = 200us;
    cluster_ = std::make_unique<Cluster>(scheduler_, 1, setup_.nodes, network, DiskOptions{},
                                         [this](std::size_t machine, Life& life) {
                                           return std::make_unique<NodeProgram>(
                                               cluster_->disk(machine), life, machine, setup_.nodes,
                                               tunables_, 3);
                                         });
    for (std::size_t i = 0; i < setup_.nodes; ++i) cluster_->start(i);
    pass(3s);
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
    for (std::size_t i = 0, on_victim = 0; i < kClientObjects || on_victim < setup_.chunks; ++i) {
      const std::string key = std::to_string(i);
      const auto nodes = ring.candidates(ring::placement_hash("bucket", key, ChunkIndex{0}), 5);
      const bool is_on_victim = std::ranges::count(nodes, cluster_->node_of(kVictim)) > 0;
      if (is_on_victim) ++on_victim;
      if (is_on_victim || i < kClientObjects) keys.push_back(key);
    }
    ASSERT_TRUE(run(put_keys(std::move(keys))));
    const std::uint64_t speed = repair::kDefaultDriveBytesPerSecond / kScale;
    ASSERT_TRUE(run(meta::settings::kDriveSpeed.put(node(0).meta(), speed, soon())));
    for (std::size_t i = 0; i < setup_.nodes; ++i)
      cluster_->disk(i).hard_disks.emplace(
          HardDisks::Options{"/data/drives/", 8ms, static_cast<double>(speed)});
  }

  Task<Result<void>> get(std::size_t machine, std::string key) {
    PREDA_CO_TRY(auto reader, co_await node(machine).objects().get("bucket", key));
    object::testing::TextSink sink;
    const ByteRange range{0, kObjectBytes - 1};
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
    for (std::size_t i = 0; i < setup_.nodes; ++i)
      count += cluster_->is_up(i) ? node(i).status().heal.chunks_repaired : 0;
    return count;
  }
  Instant time_of(std::uint64_t count) {
    const Instant deadline = scheduler_.now() + 10min;
    while (repaired() < count && scheduler_.now() < deadline) pass(20ms);
    EXPECT_GE(repaired(), count);
    return scheduler_.now();
  }
  // Heals `count` chunks, and measures between 20 % and 90 % of them.
  double rebuild_rate(const char* what, std::uint64_t count) {
    const std::uint64_t first = repaired() + count / 5;
    const std::uint64_t last = repaired() + count * 9 / 10;
    pause_healing(false);
    const Instant began = time_of(first);
    latencies_.clear();
    const double seconds = std::chrono::duration<double>(time_of(last) - began).count();
    const double rate = static_cast<double>(last - first) * kShardBytes / seconds;
    const double p99 = p99_ms();
    fmt::print("{} of {} x {}: {:.0f} MB/s for {:.1f} s; GET p99 {:.0f} ms, quiet {:.0f} ms\n",
               what, setup_.nodes, setup_.drives, rate / 1e6, seconds, p99, quiet_p99_ms_);
    EXPECT_LE(p99, 2 * quiet_p99_ms_) << what;
    pass(3s);
    return rate;
  }

  RebuildSetup setup_;
  Scheduler scheduler_{1};
  Tunables tunables_;
  std::unique_ptr<Cluster> cluster_;
  bool is_stopping_ = false;
  std::vector<Duration> latencies_;
  std::size_t failed_reads_ = 0;
  double quiet_p99_ms_ = 0;
};

// What `status` shows for the same cluster with full drives.
double estimated_drive_hours(const RebuildSetup& setup, std::uint64_t drive_bytes) {
  cluster::ClusterReport report;
  report.state.emplace().feature_level = kBuildFeatureLevel;
  report.repair_settings = repair::RepairSettings{};
  report.stored_schemes = {RsConfig{3, 2}};
  report.chunk_count =
      setup.nodes * setup.drives * drive_bytes / static_cast<std::uint64_t>(5 * kShardBytes);
  report.nodes.resize(setup.nodes);
  for (cluster::NodeReport& node : report.nodes) {
    node.drives.resize(setup.drives);
    for (shard::DriveInfo& drive : node.drives) drive.status.live_bytes = drive_bytes;
  }
  return cluster::drive_rebuild_seconds(report).value() / 3600;
}

TEST(RebuildRate, grows_with_the_number_of_drives_while_client_latency_stays_bounded) {
  // A stable p99 needs about 700 reads during the rebuild.
  const RebuildSetup few{.nodes = 10, .drives = 4, .chunks = 1200};
  const RebuildSetup many{.nodes = 10, .drives = 12, .chunks = 2400};
  const double slow = RebuildRun{few}.rebuild_node();
  EXPECT_GE(RebuildRun{many}.rebuild_node(), 2 * slow);
}

TEST(RebuildTime, DISABLED_a_drive_takes_less_than_a_day_and_a_node_less_than_three) {
  const char* chunks = std::getenv("PREDASTORE_REBUILD_CHUNKS");
  const RebuildSetup setup{32, 12, chunks == nullptr ? 8000 : std::strtoull(chunks, nullptr, 10)};
  RebuildRun run{setup};
  const double drive_hours = 20e12 / run.rebuild_drive() / 3600;
  const double node_hours = 240e12 / run.rebuild_node() / 3600;
  const double estimate = estimated_drive_hours(setup, 20'000'000'000'000);
  fmt::print("drive of 20 TB: {:.1f} hours, estimated {:.1f}; node of 240 TB: {:.1f} hours\n",
             drive_hours, estimate, node_hours);
  EXPECT_LE(drive_hours, 24);
  EXPECT_LE(node_hours, 72);
  EXPECT_NEAR(estimate, drive_hours, 0.2 * drive_hours);
}

}  // namespace
}  // namespace predastore::sim
