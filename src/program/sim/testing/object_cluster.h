#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/text.h"
#include "cluster/health/cluster_view.h"
#include "cluster/testing/reports.h"
#include "kms/key_service.h"
#include "object/testing/bodies.h"
#include "outbound/testing/fake_network.h"
#include "sim/door.h"
#include "telemetry/log.h"

namespace predastore::sim {

// Whole nodes, and the versions that they have acknowledged. Requests go through `gateway_`.
class ObjectCluster : public ::testing::Test {
 protected:
  enum class Form : std::uint8_t { plain, encrypted, multipart };
  struct Stored {
    object::ObjectName name;
    std::string bytes;
    crypto::Secret data_key{};
  };

  ObjectCluster() {
    telemetry::set_log_level(telemetry::LogLevel::error);
    tunables_.write_epoch_interval = 2s;
    tunables_.heartbeat_interval = 100ms;
    tunables_.limits.part_size_min_bytes = 1000;
    tunables_.has_keyring = true;
  }
  ~ObjectCluster() override {
    EXPECT_TRUE(cluster_->shut_down());
    EXPECT_FALSE(cluster_->problem().has_value()) << *cluster_->problem();
    scheduler_.settle();
  }

  void start(std::size_t count) {
    const auto make = [this, count](std::size_t machine, Life& life) {
      life.host.external_network = &external_network_;
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, count,
                                           tunables_);
    };
    cluster_ =
        std::make_unique<Cluster>(scheduler_, 52, count, NetworkOptions{}, DiskOptions{}, make);
    for (std::size_t i = 0; i < count; ++i) cluster_->start(i);
    pass(4s);
    wait_until_served();
    if (tunables_.drive_pools.empty()) return;
    ASSERT_TRUE(holds_within(60s, [this] { return do_rings_match_drives(); }));
    ASSERT_TRUE(holds_within(60s, [this] { return are_jobs_over(); }));
  }
  // A cluster that is created below the lowest served level first raises its level.
  void wait_until_served() {
    if (tunables_.first_level >= kLowestServedLevel) return;
    ASSERT_TRUE(holds_within(60s, [this] {
      return cluster_->is_up(gateway_) && state().feature_level >= kLowestServedLevel;
    }));
    pass(4s);
  }
  // One machine with three SSDs and three HDDs, or nodes with one HDD, of which three have an SSD.
  // The bucket "hot" is on the SSDs, which are the pool `default`, and "cold" on the HDDs.
  void start_with_pools(std::size_t count) {
    const Pool hdd = hdd_pool();
    tunables_.drive_pools.assign(3, {Pool{}, hdd});
    tunables_.drive_pools.resize(count, {hdd});
    if (count == 1) tunables_.drive_pools = {{Pool{}, hdd, Pool{}, hdd, Pool{}, hdd}};
    start(count);
    create_bucket("hot", {2, 1});
    create_bucket("cold", {2, 1}, hdd);
  }
  void pass(Duration time) {
    scheduler_.run([] { return false; }, scheduler_.now() + time);
  }
  bool holds_within(Duration time, const std::function<bool()>& condition) {
    const Instant until = scheduler_.now() + time;
    while (!condition()) {
      if (scheduler_.now() >= until) return false;
      pass(250ms);
    }
    return true;
  }
  node::Node& node(std::size_t machine) { return Door{cluster_->life(machine)}.node(); }
  meta::MetaService& meta() { return node(gateway_).meta(); }
  Instant soon() const { return scheduler_.now() + 30s; }
  template <class T>
  T run_on(std::size_t machine, Task<T> task) {
    return try_run(cluster_->life(machine)->host.process, std::move(task), soon() + 300s).value();
  }
  template <class T>
  T run(Task<T> task) {
    return run_on(gateway_, std::move(task));
  }
  meta::ClusterState state() { return run(meta().cluster_state(soon())).value(); }
  cluster::Verdict verdict() {
    return cluster::judge(run(node(gateway_).view().look(scheduler_.now() + 2s)));
  }

  bool are_jobs_over() {
    return std::ranges::none_of(run(meta().jobs(soon())).value(),
                                [](const JobRecord& job) { return is_active(job.state); });
  }

  void create_bucket(const std::string& name, RsConfig rs, Pool pool = {}) {
    BucketRecord bucket;
    bucket.name = name;
    bucket.rs = rs;
    bucket.pool = pool;
    ASSERT_TRUE(run(meta().create_bucket(bucket, soon())));
    ASSERT_TRUE(run(meta().set_versioning(name, Versioning::enabled, soon())));
  }
  // Leaves the shard store no space, and the metadata enough.
  void fill(std::size_t machine) {
    SimDisk& disk = cluster_->disk(machine);
    disk.options.capacity_bytes = disk.used_bytes() + (60U << 20);
  }
  void make_room(std::size_t machine) {
    cluster_->disk(machine).options.capacity_bytes = DiskOptions{}.capacity_bytes;
    cluster_->disk(machine).separate_spaces.clear();
  }
  void replace_drive(std::size_t machine, std::size_t drive = 0) {
    cluster_->kill(machine, Cluster::Death::process);
    cluster_->disk(machine).wipe(NodeProgram::drive_directory(drive) + "/shards");
    cluster_->disk(machine).wipe(NodeProgram::drive_directory(drive) + "/kv");
  }
  std::vector<std::string> directories_of(std::size_t machine, Pool pool) const {
    const std::vector<Pool> pools = tunables_.pools_of(machine);
    std::vector<std::string> directories;
    for (std::size_t drive = 0; drive < pools.size(); ++drive) {
      if (pools[drive] == pool) directories.push_back(NodeProgram::drive_directory(drive));
    }
    return directories;
  }
  // Until make_room().
  void fill_pool(std::size_t machine, Pool pool) {
    for (const std::string& directory : directories_of(machine, pool))
      cluster_->disk(machine).separate_spaces[directory] = {1U << 30, 40U << 20};
  }
  // Until the hook of the disk is cleared.
  void fail_pool(std::size_t machine, Pool pool) {
    cluster_->disk(machine).hook = [failed = directories_of(machine, pool)](
                                       DiskOperation, const std::string& path) -> Result<void> {
      for (const std::string& directory : failed) {
        if (path.starts_with(directory + "/")) return make_error(ErrorCode::Io, "injected");
      }
      return {};
    };
  }

  // A version of three chunks, unless `object_bytes_` is changed.
  Result<void> put(const std::string& bucket, const std::string& key, Form form = Form::plain) {
    Stored version{{bucket, key}, std::string(object_bytes_, '\0')};
    SimRandom{stored_.size() + 1}.fill(std::as_writable_bytes(std::span{version.bytes}));
    object::testing::TextBody body{version.bytes};
    object::PutRequest request;
    request.bucket = bucket;
    request.key = key;
    request.body = &body;
    if (!storage_class_.empty()) request.headers[kStorageClassHeader] = storage_class_;
    if (form == Form::encrypted) {
      PREDA_TRY(const BucketRecord record, run(meta().get_bucket(bucket, soon())));
      PREDA_TRY(const kms::DataKey made, run(node(gateway_).key_service().generate(
                                             {bucket, record.incarnation, {}}, soon())));
      request.encryption.record = {EncryptionMode::sse_s3, made.wrapped.wrapped_key,
                                   made.wrapped.bucket_key_id};
      request.encryption.data_key = version.data_key = made.plaintext;
    }
    PREDA_TRY(const ObjectRecord record, form == Form::multipart
                                             ? put_in_parts(version)
                                             : run(node(gateway_).objects().put(request)));
    version.name.version_id = record.version_id;
    stored_.push_back(std::move(version));
    return {};
  }
  void put_each_form(const std::string& bucket, const std::string& prefix) {
    for (const Form form : {Form::plain, Form::encrypted, Form::multipart}) {
      const Result<void> stored =
          put(bucket, prefix + std::to_string(static_cast<int>(form)), form);
      ASSERT_TRUE(stored) << stored.error().to_string();
    }
  }
  std::size_t count_unreadable() {
    return static_cast<std::size_t>(
        std::ranges::count_if(stored_, [this](const Stored& each) { return !is_readable(each); }));
  }

  std::vector<ChunkLayout> layouts() { return run(meta().layouts_after({}, 4000, soon())).value(); }
  static int spare_shards(const ChunkLayout& layout) {
    return layout.rs.parity_shards -
           static_cast<int>(std::ranges::count(layout.places, true, &ShardPlace::is_missing));
  }
  bool all_have_scheme(RsConfig rs) {
    return std::ranges::all_of(layouts(), [rs](const ChunkLayout& layout) {
      return layout.rs == rs && spare_shards(layout) == rs.parity_shards;
    });
  }
  std::vector<shard::ShardInfo> shards_on(std::size_t machine) {
    return run_on(machine, node(machine).drives().inventory(std::nullopt, 10'000)).value();
  }
  std::size_t count_shards_in(Pool pool) {
    std::ptrdiff_t count = 0;
    for (std::size_t i = 0; i < cluster_->size(); ++i)
      count += std::ranges::count(shards_on(i), pool, &shard::ShardInfo::pool);
    return static_cast<std::size_t>(count);
  }
  // Shards of objects that are not on a working drive in the pool of their chunk (rule 47).
  std::size_t count_absent_from_pool() {
    std::set<std::tuple<NodeId, Pool, ShardKey, WriteId>> present;
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      if (!cluster_->is_up(i)) continue;
      for (const shard::ShardInfo& shard : shards_on(i))
        present.emplace(cluster_->node_of(i), shard.pool, shard.key, shard.stamp.write_id);
    }
    std::size_t count = 0;
    for (const ChunkLayout& layout : layouts()) {
      for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
        const ShardPlace& place = layout.places[role];
        const ShardKey key{layout.object_id, layout.chunk_index, ShardRole{role}};
        if (place.is_stored && !present.contains({place.node, layout.pool, key, place.write_id}))
          ++count;
      }
    }
    return count;
  }
  meta::ObjectAndLayouts find(const Stored& version) {
    const object::ObjectName& name = version.name;
    return run(meta().get_object(name.bucket, name.key, 0, 1U << 30, soon(), name.version_id))
        .value();
  }
  // Where the chunks of the acknowledged versions are.
  std::set<Pool> pools_of(const std::string& bucket) {
    std::set<Pool> pools;
    for (const Stored& version : stored_) {
      if (version.name.bucket != bucket) continue;
      for (const ChunkLayout& layout : find(version).layouts) pools.insert(layout.pool);
    }
    return pools;
  }
  // Shards on the drives that no object refers to.
  std::size_t count_unreferenced() {
    std::set<std::pair<ShardKey, NodeId>> named;
    for (const ChunkLayout& layout : layouts()) {
      for (std::uint8_t role = 0; role < layout.rs.width(); ++role)
        named.insert(
            {{layout.object_id, layout.chunk_index, ShardRole{role}}, layout.places[role].node});
    }
    std::size_t count = 0;
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      for (const shard::ShardInfo& shard : shards_on(i))
        count += named.contains({shard.key, cluster_->node_of(i)}) ? 0U : 1U;
    }
    return count;
  }

  Scheduler scheduler_{52};
  Tunables tunables_;
  outbound::FakeNetwork external_network_;
  std::unique_ptr<Cluster> cluster_;
  std::size_t gateway_ = 0;
  std::vector<Stored> stored_;
  std::size_t object_bytes_ = 300'000;
  std::string storage_class_;  // of the next versions that are not multipart

 private:
  bool do_rings_match_drives() {
    std::set<std::pair<NodeId, Pool>> in_rings;
    for (const RingRecord& ring : state().rings()) {
      for (const RingSlot& slot : ring.slots) {
        if (slot.weight > 0) in_rings.emplace(slot.node, ring.pool);
      }
    }
    std::set<std::pair<NodeId, Pool>> on_drives;
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      for (const Pool pool : tunables_.pools_of(i)) on_drives.emplace(cluster_->node_of(i), pool);
    }
    return in_rings == on_drives;
  }

  Result<ObjectRecord> put_in_parts(const Stored& version) {
    object::ObjectStore& objects = node(gateway_).objects();
    meta::UploadRecord upload;
    upload.bucket = version.name.bucket;
    upload.key = version.name.key;
    PREDA_TRY(upload, run(objects.create_upload(upload, soon())));
    meta::CompleteUpload complete;
    complete.bucket = upload.bucket;
    complete.key = upload.key;
    complete.upload_id = upload.upload_id;
    complete.incarnation = upload.incarnation;
    const std::size_t half = version.bytes.size() / 2;
    for (std::uint16_t number = 1; number <= 2; ++number) {
      object::testing::TextBody body{version.bytes.substr((number - 1U) * half, half)};
      const object::PutPartRequest request{upload.bucket, upload.key, upload.upload_id,
                                           PartNumber{number}, &body};
      PREDA_TRY(const meta::PartRecord part, run(objects.put_part(request)));
      complete.parts.push_back({PartNumber{number}, to_hex(as_bytes(part.part.etag_md5))});
    }
    return run(objects.complete_upload(complete, soon()));
  }

  bool is_readable(const Stored& version) {
    const auto reader = run(node(gateway_).objects().open(version.name, {}));
    if (!reader) return false;
    if ((*reader)->record().encryption.is_encrypted() && !(*reader)->unlock(version.data_key))
      return false;
    object::testing::TextSink sink;
    return run((*reader)->send({0, version.bytes.size() - 1}, sink)) && sink.text == version.bytes;
  }
};

}  // namespace predastore::sim
