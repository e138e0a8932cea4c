#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/overload.h"
#include "chunk/chunk_service.h"
#include "ring/ring.h"
#include "shard/testing/test_support.h"

// For tests of chunks and of what stands on them: some nodes with real shard stores on disks in
// memory, on one loop in virtual time, and a ShardService over them that fails as told.
namespace predastore::chunk::testing {

// What is wrong with one node. Everything off: nothing.
struct NodeFaults {
  bool is_down = false;                     // refuses every call at once
  bool is_link_broken = false;              // reachable only through a relay
  bool is_overloaded = false;               // rejects every call as overload
  bool hangs = false;                       // never answers
  Duration delay{};                         // before every call; half of it to all of it
  std::optional<std::uint64_t> dies_after;  // is down after so many more calls
  bool loses_commit_answers = false;        // commits, and says nothing
  bool is_full = false;                     // takes no shard
  bool flips_bits = false;                  // segments arrive with a wrong byte
  std::set<std::uint64_t> dead_drives;      // take no shards, and give none
  std::set<std::uint64_t> hanging_drives;   // take shards, and do not answer their commits
  bool is_drive_full = false;               // the dead ones are only full
  bool shares_drives = false;               // takes the first drive, whatever that has
  // The answer to a fetch of this segment, alone or among others.
  std::function<std::optional<ErrorCode>(const ShardKey&, SegmentIndex)> segment_fault;
};

struct TestNode {
  explicit TestNode(NodeId node) : id(node) {}
  NodeId id;
  shard::testing::TestDisk disk;
  shard::testing::TestFiles files{disk};
  shard::testing::TestIndex index;
  std::unique_ptr<shard::ShardStore> store;
  NodeFaults faults;
  std::uint64_t drive_count = 1;
  std::map<ShardKey, ShortDriveId> drives;  // of each shard, numbered from 1
  // With `has_cache`, segments that were fetched before are returned without waiting.
  bool has_cache = false;
  std::map<ShardKey, std::map<std::uint32_t, shard::Segment>> cache;
  std::uint64_t call_count = 0;
  std::uint64_t fetch_count = 0;
  std::uint64_t relayed_count = 0;
  std::uint64_t fetched_segment_count = 0;
};

class TestCluster final : public shard::ShardService {
 public:
  explicit TestCluster(std::uint32_t node_count, std::uint64_t seed = 1) : random_(seed) {
    ring_record_.epoch = RingEpoch{1};
    ring_record_.vnodes_per_slot = 64;
    for (std::uint32_t i = 0; i < node_count; ++i) add_node();
  }
  ~TestCluster() override {
    for (auto& [id, node] : nodes_) {
      if (node->store) (void)run(node->store->close());
    }
  }

  Environment env() { return {loop_.get_executor(), clock_, random_, files_, blocking_}; }
  Clock& clock() { return clock_; }
  Random& random() { return random_; }
  Instant in(Duration duration) { return clock_.now() + duration; }
  // Nodes are numbered from 1.
  TestNode& node(std::uint64_t number) { return *nodes_.at(NodeId{number}); }
  TestNode& node(NodeId id) { return *nodes_.at(id); }
  std::size_t node_count() const { return nodes_.size(); }
  const RingRecord& ring_record() const { return ring_record_; }
  // As often as they have drives, so that each of a node's shards is on another one.
  std::vector<NodeId> candidates(std::uint64_t hash) const {
    const std::vector<NodeId> once =
        ring::Ring::make(ring_record_)->candidates(hash, nodes_.size());
    std::vector<NodeId> all;
    for (std::uint64_t i = 0; i < drive_count_; ++i)
      all.insert(all.end(), once.begin(), once.end());
    return all;
  }
  void set_drives(std::uint64_t count) {
    drive_count_ = count;
    for (auto& [id, node] : nodes_) node->drive_count = count;
  }
  void heal() {
    for (auto& [id, node] : nodes_) node->faults = {};
  }
  TestNode& add_node() {
    const NodeId id{nodes_.size() + 1};
    ring_record_.slots.push_back(
        {.slot = SlotId{static_cast<std::uint32_t>(nodes_.size())}, .node = id, .zone = {}});
    auto& added = *nodes_.emplace(id, std::make_unique<TestNode>(id)).first->second;
    open(added);
    return added;
  }

  // Runs everything until the task is done, in virtual time.
  template <class T>
  T run(Task<T> task) {
    auto result = std::make_shared<std::optional<T>>();
    boost::asio::co_spawn(loop_, keep(std::move(task), result), [](std::exception_ptr thrown) {
      if (thrown) std::rethrow_exception(thrown);
    });
    while (!*result) step();
    return std::move(**result);
  }
  void run(Task<void> task) {
    bool is_done = false;
    boost::asio::co_spawn(loop_, std::move(task), [&](std::exception_ptr thrown) {
      if (thrown) std::rethrow_exception(thrown);
      is_done = true;
    });
    while (!is_done) step();
  }

  // Lets time pass, and everything run that can.
  void advance(Duration duration) {
    settle();
    clock_.advance(duration);
    settle();
  }
  void settle() {
    do {
      loop_.restart();
    } while (loop_.poll() > 0);
  }

  // ---- ShardService

  Task<Result<std::unique_ptr<shard::ShardWriter>>> create(NodeId id, shard::PooledKey key,
                                                           shard::ShardStamp stamp, RoleSet apart,
                                                           Instant deadline) override {
    TestNode& at = node(id);
    PREDA_CO_CHECK(co_await pass(at, deadline));
    if (at.faults.is_full) co_return make_error(ErrorCode::NoSpace, "full");
    PREDA_CO_TRY(const ShortDriveId drive, choose_drive(at, key, apart));
    PREDA_CO_TRY(auto inner, at.store->create(key, stamp));
    std::unique_ptr<shard::ShardWriter> writer =
        std::make_unique<Writer>(*this, at, std::move(inner), key, drive, apart);
    co_return std::move(writer);
  }
  Task<Result<std::vector<shard::Segment>>> fetch(NodeId id, shard::PooledKey key, WriteId write_id,
                                                  SegmentIndex first, std::uint16_t count,
                                                  Instant deadline) override {
    TestNode& at = node(id);
    ++at.fetch_count;
    PREDA_CO_CHECK(co_await pass(at, deadline));
    for (std::uint32_t i = 0; i < count && at.faults.segment_fault; ++i) {
      const auto fault = at.faults.segment_fault(key, SegmentIndex{first.value() + i});
      if (fault) co_return make_error(*fault, "as the test wants it");
    }
    const auto held = at.drives.find(key);
    const std::uint64_t drive = held == at.drives.end() ? 0 : held->second.value();
    if (at.faults.dead_drives.contains(drive))
      co_return make_error(ErrorCode::Unavailable, "the drive is out of order");
    if (at.faults.hanging_drives.contains(drive)) {
      co_await sleep_until(clock_, deadline);
      co_return make_error(ErrorCode::TimedOut, "the drive does not answer");
    }
    std::vector<shard::Segment> cached;
    for (std::uint32_t i = first.value(); at.has_cache && at.cache[key].contains(i); ++i) {
      cached.push_back(at.cache[key][i]);
      if (cached.size() == count) co_return cached;
    }
    auto segments = co_await at.store->fetch(key, write_id, first, count, deadline);
    if (!segments) co_return segments;
    for (const shard::Segment& segment : *segments) {
      if (at.has_cache) at.cache[key][segment.index.value()] = segment;
    }
    at.fetched_segment_count += segments->size();
    if (at.faults.flips_bits)
      co_return make_error(ErrorCode::Corruption, "a segment arrived damaged");
    co_return segments;
  }
  Task<Result<std::vector<shard::Segment>>> fetch_relayed(NodeId id, shard::PooledKey key,
                                                          WriteId write_id, SegmentIndex first,
                                                          std::uint16_t count,
                                                          Instant deadline) override {
    TestNode& at = node(id);
    ++at.relayed_count;
    if (!at.faults.is_link_broken) co_return make_error(ErrorCode::Unavailable, "no relay");
    co_return co_await at.store->fetch(key, write_id, first, count, deadline);
  }
  Task<Result<shard::ShardInfo>> stat(NodeId id, shard::PooledKey key, Instant deadline) override {
    TestNode& at = node(id);
    PREDA_CO_CHECK(co_await pass(at, deadline));
    co_return co_await at.store->stat(key, deadline);
  }
  Task<Result<void>> remove(NodeId id, std::vector<shard::ShardRemoval> removals,
                            Instant deadline) override {
    TestNode& at = node(id);
    PREDA_CO_CHECK(co_await pass(at, deadline));
    co_return co_await at.store->remove(std::move(removals), deadline);
  }

  // One bit of a stored payload on a node's disk.
  void damage(NodeId id, const ShardKey& key) {
    const auto segments = run(node(id).store->fetch(key, WriteId{}, SegmentIndex{0}, 1, in(60s)));
    PREDA_ASSERT(segments.has_value());
    const std::string payload(segments->front().stored.text().substr(0, 64));
    for (auto& [name, inode] : node(id).disk.live_names) {
      const std::size_t at = inode->live.find(payload);
      if (at != std::string::npos) inode->live[at] = static_cast<char>(inode->live[at] ^ 1);
    }
  }

  std::uint64_t fetch_count() const {
    std::uint64_t count = 0;
    for (const auto& [id, node] : nodes_) count += node->fetch_count;
    return count;
  }
  // How many shards a node holds, whole.
  std::size_t shard_count(NodeId id) {
    return run(node(id).store->inventory(std::nullopt, 1'000'000)).value().size();
  }

 private:
  class Writer final : public shard::ShardWriter {
   public:
    Writer(TestCluster& cluster, TestNode& node, std::unique_ptr<shard::ShardWriter> inner,
           ShardKey key, ShortDriveId drive, RoleSet apart)
        : cluster_(cluster),
          node_(node),
          inner_(std::move(inner)),
          key_(key),
          drive_(drive),
          apart_(apart) {}
    std::vector<shard::ShardDrive> drives() const override {
      std::vector<shard::ShardDrive> drives;
      if (apart_.empty()) return drives;
      for (const auto& [key, drive] : node_.drives) {
        const bool is_of_chunk =
            key.object_id == key_.object_id && key.chunk_index == key_.chunk_index;
        if (is_of_chunk && (key == key_ || apart_.contains(key.role)))
          drives.push_back({key.role, drive});
      }
      return drives;
    }
    Task<Result<void>> append(std::vector<shard::Segment> segments, Instant deadline) override {
      PREDA_CO_CHECK(co_await cluster_.pass(node_, deadline));
      co_return co_await inner_->append(std::move(segments), deadline);
    }
    Task<Result<void>> commit(Instant deadline) override {
      PREDA_CO_CHECK(co_await cluster_.pass(node_, deadline));
      if (node_.faults.hanging_drives.contains(drive_.value())) {
        co_await sleep_until(cluster_.clock_, deadline);
        co_return make_error(ErrorCode::TimedOut, "the drive does not answer");
      }
      auto committed = co_await inner_->commit(deadline);
      if (!node_.faults.loses_commit_answers) co_return committed;
      co_await sleep_until(cluster_.clock_, deadline);
      co_return make_error(ErrorCode::TimedOut, "no answer");
    }
    Task<Result<WriteId>> commit_unless_stored(Instant deadline) override {
      PREDA_CO_CHECK(co_await cluster_.pass(node_, deadline));
      auto committed = co_await inner_->commit_unless_stored(deadline);
      if (!node_.faults.loses_commit_answers) co_return committed;
      co_await sleep_until(cluster_.clock_, deadline);
      co_return make_error(ErrorCode::TimedOut, "no answer");
    }

   private:
    TestCluster& cluster_;
    TestNode& node_;
    std::unique_ptr<shard::ShardWriter> inner_;
    ShardKey key_;
    ShortDriveId drive_;
    RoleSet apart_;
  };

  // Drives are numbered from 1, and dead or not; all of their shards are in the node's store.
  static Result<ShortDriveId> choose_drive(TestNode& at, const ShardKey& key, RoleSet apart) {
    if (apart.empty()) return at.drives[key] = ShortDriveId{1};
    for (std::uint64_t number = 1; number <= at.drive_count; ++number) {
      const ShortDriveId drive{number};
      const bool is_taken = std::ranges::any_of(at.drives, [&](const auto& held) {
        return held.second == drive && held.first.object_id == key.object_id &&
               held.first.chunk_index == key.chunk_index && apart.contains(held.first.role);
      });
      if (at.faults.dead_drives.contains(number) || (is_taken && !at.faults.shares_drives))
        continue;
      at.drives[key] = drive;
      return drive;
    }
    return make_error(at.faults.is_drive_full ? ErrorCode::NoSpace : ErrorCode::Unavailable,
                      "no drive is free for the shard");
  }

  // What happens to a call on its way.
  Task<Result<void>> pass(TestNode& at, Instant deadline) {
    ++at.call_count;
    if (at.faults.dies_after) {
      if (*at.faults.dies_after == 0) at.faults.is_down = true;
      if (*at.faults.dies_after > 0) --*at.faults.dies_after;
    }
    if (at.faults.delay > Duration{}) {
      const auto half = static_cast<std::uint64_t>(at.faults.delay.count()) / 2 + 1;
      const Instant until =
          clock_.now() + Duration{static_cast<Duration::rep>(half + random_.below(half))};
      co_await sleep_until(clock_, std::min(until, deadline));
      if (until >= deadline) co_return make_error(ErrorCode::TimedOut, "slow");
    }
    if (at.faults.hangs) {
      co_await sleep_until(clock_, deadline);
      co_return make_error(ErrorCode::TimedOut, "no answer");
    }
    if (at.faults.is_overloaded) co_return make_overload_error("busy");
    if (at.faults.is_down || at.faults.is_link_broken)
      co_return make_error(ErrorCode::Unavailable, "down");
    co_return Result<void>{};
  }

  void open(TestNode& node) {
    shard::ShardStoreOptions options;
    options.directory = "/drive";
    options.cluster.bytes[0] = std::byte{1};
    options.node = node.id;
    options.drive.bytes[0] = static_cast<std::byte>(node.id.value());
    options.reserve_bytes = 1024 * 1024;
    options.open_index =
        [&index = node.index](kv::RocksOptions) -> Result<std::unique_ptr<kv::KeyValueStore>> {
      return std::unique_ptr<kv::KeyValueStore>{
          std::make_unique<shard::testing::TestKeyValueStore>(index)};
    };
    Environment environment{loop_.get_executor(), clock_, random_, node.files, blocking_};
    auto opened = run(shard::ShardStore::open(environment, std::move(options)));
    PREDA_ASSERT(opened.has_value());
    node.store = std::move(*opened);
  }

  void step() {
    loop_.restart();
    if (loop_.poll() > 0) return;
    if (!clock_.fire_next()) throw std::runtime_error("everything waits for ever");
  }
  template <class T>
  static Task<void> keep(Task<T> task, std::shared_ptr<std::optional<T>> result) {
    result->emplace(co_await std::move(task));
  }

  boost::asio::io_context loop_;
  shard::testing::TestClock clock_;
  shard::testing::TestRandom random_;
  shard::testing::TestBlocking blocking_;
  shard::testing::TestDisk no_disk_;
  shard::testing::TestFiles files_{no_disk_};
  RingRecord ring_record_;
  std::uint64_t drive_count_ = 1;  // of each node
  std::map<NodeId, std::unique_ptr<TestNode>> nodes_;
};

// Bytes that are the same for the same seed, and else are not.
inline std::string bytes_of(std::size_t size, std::uint64_t seed) {
  std::string bytes(size, '\0');
  std::uint64_t state = seed * 0x9E3779B97F4A7C15ULL + 7;
  for (char& byte : bytes) {
    state = state * 6364136223846793005ULL + 1442695040888963407ULL;
    byte = static_cast<char>(state >> 56);
  }
  return bytes;
}

inline ChunkTarget target_of(const TestCluster& cluster, RsConfig rs, std::uint32_t number) {
  ChunkTarget target;
  target.object_id.bytes[0] = static_cast<std::byte>(number);
  target.object_id.bytes[1] = static_cast<std::byte>(number >> 8);
  target.rs = rs;
  target.ring_epoch = RingEpoch{1};
  target.placement_hash = ring::placement_hash("bucket", std::to_string(number), ChunkIndex{0});
  target.candidates = cluster.candidates(target.placement_hash);
  target.write_epoch = WriteEpoch{5};
  target.incarnation = Incarnation{9};
  return target;
}

inline Task<Result<ChunkLayout>> write_chunk(ChunkService& service, ChunkTarget target,
                                             std::string bytes) {
  const std::size_t step = stripe_size_bytes(target.rs);
  PREDA_CO_TRY(auto writer, service.create(std::move(target)));
  for (std::size_t at = 0; at < bytes.size(); at += step) {
    Buffer stripe = Buffer::copy_of(std::string_view{bytes}.substr(at, step));
    auto written = co_await writer->write(std::move(stripe), nullptr);
    if (!written) {
      writer->abandon();
      co_return written.error();
    }
  }
  co_return co_await writer->finish();
}

inline std::string joined(const std::vector<Buffer>& buffers) {
  std::string all;
  for (const Buffer& buffer : buffers) all += buffer.text();
  return all;
}

}  // namespace predastore::chunk::testing
