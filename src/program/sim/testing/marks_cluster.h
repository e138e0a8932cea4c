#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "object/testing/bodies.h"
#include "sim/node_program.h"
#include "telemetry/log.h"

namespace predastore::sim {

// Whole nodes whose drives return to snapshots. No client reads, and no audit is scheduled, so only
// the drive marks can reveal a lost shard.
class MarksCluster {
 public:
  using Snapshot = std::shared_ptr<SimDisk::Inode>;
  using Rewrite = std::function<void(meta::pb::Command&)>;
  struct Drive {
    std::size_t machine = 0;
    std::size_t index = 0;
  };

  // `rewrite` changes every command before it is proposed.
  MarksCluster(std::uint64_t seed, Rewrite rewrite)
      : random(seed), scheduler_(seed), rewrite_(std::move(rewrite)) {
    telemetry::set_log_level(telemetry::LogLevel::error);
    tunables.write_epoch_interval = 2s;
    tunables.heartbeat_interval = 100ms;
  }
  ~MarksCluster() {
    EXPECT_TRUE(cluster_->shut_down());
    EXPECT_EQ(cluster_->problem().value_or(""), "");
    scheduler_.settle();
  }
  MarksCluster(const MarksCluster&) = delete;
  MarksCluster& operator=(const MarksCluster&) = delete;

  // Creates a cluster with shards on every drive, and at most three voters.
  void create(std::size_t count) {
    const auto make = [this, count](std::size_t machine, Life& life) {
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, count, tunables,
                                           std::size_t{3});
    };
    cluster_ = std::make_unique<Cluster>(scheduler_, random.next(), count, NetworkOptions{},
                                         DiskOptions{}, make);
    for (std::size_t i = 0; i < count; ++i) start(i);
    pass(4s);
    BucketRecord bucket;
    bucket.name = "bucket";
    EXPECT_TRUE(run(0, node(0).meta().create_bucket(bucket, soon())));
    put(12);
  }
  void start(std::size_t machine) {
    cluster_->start(machine);
    const bool is_up = scheduler_.run([&] { return cluster_->is_up(machine); }, soon());
    PREDA_ASSERT(is_up);
    node(machine).meta().rewrite_command = rewrite_;
  }
  void kill(std::size_t machine) {
    cluster_->kill(machine, random.chance(0.5) ? Cluster::Death::power : Cluster::Death::process);
  }
  void step_clock(std::size_t machine) { cluster_->life(machine)->host.clock.wall_offset += 1min; }
  Snapshot snapshot(Drive drive) {
    return cluster_->disk(drive.machine)
        .copy_entries(NodeProgram::drive_directory(drive.index), "drive.id");
  }
  // Restarts the node. A null snapshot leaves only the drive's identity.
  void roll_back(Drive drive, const Snapshot& saved) {
    cluster_->kill(drive.machine, Cluster::Death::power);
    cluster_->disk(drive.machine)
        .replace_entries(NodeProgram::drive_directory(drive.index), saved, "drive.id");
    start(drive.machine);
  }

  // With a delay, the upload has two chunks, and commits that long after storing the first.
  void begin_put(std::size_t machine, Duration delay = {}) {
    const std::shared_ptr<Life> life = cluster_->life(machine);
    ++uploads_running_;
    life->calls.spawn(upload(life.get(), delay));
  }
  void wait_for_uploads() {
    wait_for("the uploads", [this] { return uploads_running_ == 0; });
  }
  void put(std::size_t count) {
    const std::size_t expected = acknowledged_.size() + count;
    for (std::size_t i = 0; i < count; ++i) begin_put(0);
    wait_for_uploads();
    EXPECT_EQ(acknowledged_.size(), expected);
  }
  void delete_oldest() {
    const std::vector<std::string> keys{acknowledged_.front().first};
    acknowledged_.erase(acknowledged_.begin());
    EXPECT_TRUE(run(0, node(0).meta().delete_objects("bucket", keys, {}, soon())));
  }
  void wait_for_repairs() {
    wait_for("the repairs", [this] {
      const auto state = run(0, node(0).meta().cluster_state(soon()));
      return state && state->repair_pending == 0;
    });
  }
  void expect_all_readable() {
    for (const auto& [key, bytes] : acknowledged_) {
      const auto reader = run(0, node(0).objects().get("bucket", key));
      ASSERT_TRUE(reader) << key;
      object::testing::TextSink sink;
      EXPECT_TRUE(run(0, (*reader)->send({0, bytes.size() - 1}, sink))) << key;
      EXPECT_TRUE(sink.text == bytes) << key;
    }
  }

  // Rule 10: once the node counts as verified, every shard that a layout places on it is on one of
  // its drives or in the repair queue. Returns the number of shards that are not.
  std::size_t count_unnoticed(std::size_t machine) {
    node::Node& at = node(machine);
    wait_for("the verification", [&] { return !at.care().status().is_verifying.value_or(true); });
    const NodeId id = cluster_->node_of(machine);
    const auto page = run(machine, at.meta().layouts_on(id, {}, 4000, soon())).value();
    std::size_t count = 0;
    for (const ChunkLayout& layout : page.layouts) {
      for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
        const ShardPlace& place = layout.places[role];
        if (place.node != id || !place.is_stored || place.is_missing) continue;
        const ShardKey key{layout.object_id, layout.chunk_index, ShardRole{role}};
        const auto stored = run(machine, at.drives().stat({key, layout.pool}, soon()));
        if (stored && stored->stamp.write_id == place.write_id) continue;
        const auto now =
            run(machine, at.meta().repair_item(key.object_id, key.chunk_index, soon()));
        if (now && now->layout.places[role] == place &&
            std::ranges::count(now->damaged, key.role) == 0)
          ++count;
      }
    }
    return count;
  }
  std::uint64_t full_checks(std::size_t machine) {
    return node(machine).care().status().reconcile.passes;
  }

  node::Node& node(std::size_t machine) { return node_at(cluster_->life(machine)); }
  FileSystem& files(std::size_t machine) { return *cluster_->life(machine)->host.files; }
  Instant soon() const { return scheduler_.now() + 30s; }
  void pass(Duration time) {
    scheduler_.run([] { return false; }, scheduler_.now() + time);
  }
  void wait_for(const char* what, const std::function<bool()>& condition) {
    const Instant until = scheduler_.now() + 180s;
    while (!condition()) {
      ASSERT_TRUE(scheduler_.now() < until) << "timed out waiting for " << what;
      pass(50ms);
    }
  }
  template <class T>
  T run(std::size_t machine, Task<T> task) {
    auto result = try_run(cluster_->life(machine)->host.process, std::move(task), soon() + 300s);
    PREDA_ASSERT(result.has_value());
    return *std::move(result);
  }

  Tunables tunables;
  SimRandom random;

 private:
  Task<void> upload(Life* life, Duration delay) {
    std::string bytes(20'000 + (delay > 0s ? tunables.chunk_size_bytes : 0), '\0');
    random.fill(std::as_writable_bytes(std::span{bytes}));
    object::testing::TextBody body{bytes};
    body.is_announced = false;
    body.clock = &life->host.clock;
    body.before_end = delay;
    const std::string key = std::to_string(++key_count_);
    object::PutRequest request;
    request.bucket = "bucket";
    request.key = key;
    request.body = &body;
    object::ObjectStore& objects = static_cast<NodeProgram&>(*life->program).node().objects();
    const auto stored = co_await objects.put(std::move(request));
    if (stored && !life->is_dead) acknowledged_.emplace_back(key, std::move(bytes));
    --uploads_running_;
  }

  Scheduler scheduler_;
  Rewrite rewrite_;
  std::unique_ptr<Cluster> cluster_;
  std::vector<std::pair<std::string, std::string>> acknowledged_;
  std::size_t uploads_running_ = 0;
  std::uint64_t key_count_ = 0;
};

}  // namespace predastore::sim
