// Downloads that outlast what they read: the key is overwritten, deleted, or its bytes are brought
// under other ids, and the garbage is collected as the leader does it.
#include <gtest/gtest.h>

#include <functional>
#include <set>

#include "chunk/testing/test_cluster.h"
#include "meta/testing/test_meta.h"
#include "object/chunked_object_store.h"
#include "object/testing/bodies.h"

namespace predastore::object {
namespace {

using chunk::testing::bytes_of;
using testing::TextBody;
using testing::TextSink;

constexpr Duration kWriteEpoch = 60s;

ObjectOptions of_small_pages() {
  ObjectOptions options;
  options.chunk_size_bytes = 320 * 1024;
  options.read_window_bytes = 128 * 1024;
  options.layout_page_chunks = 2;
  options.read_watch_interval = kWriteEpoch / 3;
  return options;
}

class LongReadsTest : public ::testing::Test {
 protected:
  LongReadsTest() {
    run(meta_.open());
    BucketRecord bucket;
    bucket.name = "bucket";
    bucket.rs = {2, 1};
    EXPECT_TRUE(run(meta().create_bucket(bucket, soon())));
    put(old_);
  }
  ~LongReadsTest() override {
    run(store_.stop());
    run(chunks_.stop());
  }
  template <class T>
  T run(Task<T> task) {
    return cluster_.run(std::move(task));
  }
  void run(Task<void> task) { cluster_.run(std::move(task)); }
  meta::MetaService& meta() { return meta_.service(); }
  Instant soon() { return cluster_.in(10min); }

  void put(const std::string& bytes) {
    TextBody body{bytes};
    PutRequest request;
    request.bucket = "bucket";
    request.key = "key";
    request.body = &body;
    ASSERT_TRUE(run(store_.put(std::move(request))));
  }
  void erase() {
    std::vector<std::string> keys{"key"};
    ASSERT_TRUE(run(meta().delete_objects("bucket", std::move(keys), {}, soon())));
  }
  // The bytes of the object get another ObjectID, as when its scheme is changed.
  void move_elsewhere() {
    const auto found = run(meta().get_object("bucket", "key", 0, old_.size(), soon())).value();
    const auto context = run(meta().write_context("bucket", soon())).value();
    meta::MoveParts command;
    command.bucket = "bucket";
    command.key = "key";
    command.incarnation = context.bucket.incarnation;
    command.write_epoch = context.write_epoch;
    meta::MoveParts::Move move{found.record.parts[0].object_id, {}, 0};
    cluster_.random().fill(move.to.bytes);
    std::uint64_t at = 0;
    for (const ChunkLayout& layout : found.layouts) {
      chunk::ChunkTarget target;
      target.object_id = move.to;
      target.chunk_index = layout.chunk_index;
      target.rs = layout.rs;
      target.write_epoch = context.write_epoch;
      target.incarnation = context.bucket.incarnation;
      target = chunks_.placed(std::move(target), context.ring, "bucket", "key").value();
      const std::string bytes = old_.substr(at, layout.size_bytes);
      command.layouts.push_back(
          run(chunk::testing::write_chunk(chunks_, std::move(target), bytes)).value());
      at += layout.size_bytes;
    }
    command.moves.push_back(move);
    ASSERT_TRUE(run(meta().move_parts(std::move(command), soon())));
  }
  void end_write_epoch() {
    run(meta_.advance());
    ASSERT_TRUE(run(meta().garbage_done(delete_garbage_shards(), soon())));
  }
  std::vector<std::uint64_t> delete_garbage_shards() {
    std::vector<std::uint64_t> done;
    const auto queue = run(meta().garbage_queue(1000, soon())).value();
    for (const meta::GarbageItem& item : queue) {
      for (const ChunkLayout& layout : item.layouts) {
        for (std::size_t role = 0; role < layout.places.size(); ++role) {
          const ShardKey shard{layout.object_id, layout.chunk_index,
                               ShardRole{static_cast<std::uint8_t>(role)}};
          std::vector<shard::ShardRemoval> removals{{shard, layout.generation}};
          EXPECT_TRUE(run(cluster_.remove(layout.places[role].node, removals, soon())));
        }
      }
      done.push_back(item.id);
    }
    return done;
  }
  static Task<void> read(ChunkedObjectStore& store, BodySink& sink,
                         std::optional<Result<void>>& sent) {
    auto reader = co_await store.get("bucket", "key");
    if (!reader) {
      sent = reader.error();
      co_return;
    }
    sent = co_await (*reader)->send({0, (*reader)->record().size_bytes - 1}, sink);
  }
  // What a client gets that takes about 8 write epochs; `change` happens when it has begun.
  std::string read_slowly(const std::function<void()>& change) {
    TextSink sink;
    sink.clock = &cluster_.clock();
    sink.delay = 10s;  // for 64 KiB
    std::optional<Result<void>> sent;
    TaskGroup group{cluster_.env().executor, cluster_.clock()};
    group.spawn(read(store_, sink, sent));
    cluster_.advance(5s);
    change();
    for (int i = 0; !sent && i < 1000; ++i) {
      for (Duration passed{}; passed < kWriteEpoch; passed += 5s) cluster_.advance(5s);
      end_write_epoch();
    }
    (void)run(group.join());
    EXPECT_TRUE(*sent) << sent->error().to_string() << " after " << sink.text.size() << " bytes";
    return sink.text;
  }
  std::size_t stored() {
    std::size_t count = 0;
    for (std::uint64_t id = 1; id <= 3; ++id) count += cluster_.shard_count(NodeId{id});
    return count;
  }

  const std::string old_ = bytes_of(3'000'000, 1);
  chunk::testing::TestCluster cluster_{3};
  meta::TestMeta meta_{cluster_.env()};
  chunk::ChunkService chunks_{cluster_.env(), cluster_, chunk::ChunkOptions{}};
  ChunkedObjectStore store_{cluster_.env(), meta_.service(), chunks_, of_small_pages()};
};

TEST_F(LongReadsTest, a_replaced_object_is_read_to_its_end_and_then_goes) {
  const std::string now = bytes_of(400'000, 2);
  EXPECT_TRUE(read_slowly([&] { put(now); }) == old_);
  for (int i = 0; i < 3; ++i) end_write_epoch();
  EXPECT_EQ(stored(), 2U * 3U);  // two chunks of the new one
  EXPECT_TRUE(read_slowly([] {}) == now);
}

TEST_F(LongReadsTest, a_deleted_object_is_read_to_its_end_and_then_goes) {
  EXPECT_TRUE(read_slowly([this] { erase(); }) == old_);
  for (int i = 0; i < 3; ++i) end_write_epoch();
  EXPECT_EQ(stored(), 0U);
}

TEST_F(LongReadsTest, parts_that_were_moved_are_followed_also_when_the_object_goes_then) {
  EXPECT_TRUE(read_slowly([this] { move_elsewhere(); }) == old_);
  const auto move_and_erase = [this] {
    move_elsewhere();
    cluster_.advance(kWriteEpoch / 2);  // the watch has seen it
    erase();
  };
  EXPECT_TRUE(read_slowly(move_and_erase) == old_);
}

TEST_F(LongReadsTest, a_noncurrent_version_is_read_to_its_end) {
  const auto replace_and_destroy = [this] {
    ASSERT_TRUE(run(meta().set_versioning("bucket", Versioning::enabled, soon())));
    // A reader that followed the key would switch to this identical copy.
    put(old_);
    cluster_.advance(kWriteEpoch / 2);
    const auto newer = run(store_.head("bucket", "key")).value();
    std::vector<meta::VersionToDelete> entries{{"key", newer.version_id}};
    ASSERT_TRUE(run(meta().delete_versions("bucket", std::move(entries), soon())));
    erase();
  };
  EXPECT_TRUE(read_slowly(replace_and_destroy) == old_);
  for (int i = 0; i < 3; ++i) end_write_epoch();
  EXPECT_EQ(stored(), 10U * 3U);  // the null version stays
}

TEST_F(LongReadsTest, the_versions_of_a_key_are_placed_independently) {
  ASSERT_TRUE(run(meta().set_versioning("bucket", Versioning::enabled, soon())));
  std::set<std::uint64_t> hashes;
  for (int i = 0; i < 3; ++i) {
    put(bytes_of(400'000, 2));
    hashes.insert(run(meta().get_object("bucket", "key", 0, 0, soon()))->layouts[0].placement_hash);
  }
  EXPECT_EQ(hashes.size(), 3U);
}

TEST_F(LongReadsTest, a_read_that_garbage_collection_overtakes_reports_no_corruption) {
  const auto reader = run(store_.get("bucket", "key")).value();
  erase();
  for (int i = 0; stored() > 0 && i < 100; ++i) {
    run(meta_.advance());
    delete_garbage_shards();
  }
  ASSERT_EQ(stored(), 0U);
  TextSink sink;
  const auto sent = run(reader->send({0, old_.size() - 1}, sink));
  ASSERT_FALSE(sent);
  EXPECT_EQ(sent.error().code, ErrorCode::Unavailable) << sent.error().to_string();
}

TEST_F(LongReadsTest, a_read_of_a_repaired_and_then_collected_object_reports_no_corruption) {
  const auto reader = run(store_.get("bucket", "key")).value();
  meta::SwapLayout swap;
  swap.layout = run(meta().get_object("bucket", "key", 0, 0, soon())).value().layouts.at(0);
  swap.layout.generation = next(swap.layout.generation);
  swap.write_epoch = run(meta().cluster_state(soon())).value().write_epoch;
  ASSERT_TRUE(run(meta().swap_layout(swap, soon())));
  erase();
  for (int i = 0; stored() > 0 && i < 100; ++i) {
    run(meta_.advance());
    delete_garbage_shards();
  }
  ASSERT_EQ(stored(), 0U);
  TextSink sink;
  const auto sent = run(reader->send({0, old_.size() - 1}, sink));
  ASSERT_FALSE(sent);
  EXPECT_EQ(sent.error().code, ErrorCode::Unavailable) << sent.error().to_string();
}

TEST_F(LongReadsTest, without_the_watch_it_breaks) {
  ObjectOptions options = of_small_pages();
  options.read_watch_interval = 10h;
  ChunkedObjectStore careless{cluster_.env(), meta_.service(), chunks_, options};
  TextSink sink;
  sink.clock = &cluster_.clock();
  sink.delay = 10s;
  std::optional<Result<void>> sent;
  TaskGroup group{cluster_.env().executor, cluster_.clock()};
  group.spawn(read(careless, sink, sent));
  cluster_.advance(5s);
  erase();
  for (int i = 0; !sent && i < 100; ++i) {
    cluster_.advance(10s);
    if (i % 6 == 5) end_write_epoch();
  }
  ASSERT_TRUE(sent.has_value());
  EXPECT_FALSE(*sent);
  EXPECT_EQ(sink.text, old_.substr(0, sink.text.size()));
  (void)run(group.join());
  run(careless.stop());
}

}  // namespace
}  // namespace predastore::object
