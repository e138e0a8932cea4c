#include "node/gateway/loop_store.h"

#include <gtest/gtest.h>

#include "env/call_on.h"
#include "env/loop_threads.h"
#include "env/no_files.h"
#include "node/testing/test_cluster.h"

namespace predastore::node {
namespace {

// Three nodes, of which the first serves requests on three loops.
class LoopStoreTest : public testing::TestCluster {
 public:
  Environment env_of(std::size_t i) {
    Loop& loop = loops_.loop(i);
    return {loop.executor(), loop.clock(), host_.random, no_files_, host_.blocking};
  }
  LoopThreads loops_{2};
  NoFiles no_files_;
};

Task<Result<std::string>> put_and_get(LoopStore* store, std::string key, std::string text) {
  object::testing::TextBody body{text};
  body.is_announced = text.size() % 2 == 0;
  object::PutRequest request;
  request.bucket = "bucket";
  request.key = key;
  request.body = &body;
  PREDA_CO_CHECK(co_await store->objects().put(std::move(request)));
  PREDA_CO_TRY(auto reader, co_await store->objects().get("bucket", key));
  object::testing::TextSink sink;
  ByteRange range;
  range.last = text.size() - 1;
  PREDA_CO_CHECK(co_await reader->send(range, sink));
  co_return std::move(sink.text);
}

Task<void> use_store(LoopStoreTest* test, std::size_t loop, LoopStore* store, int seed) {
  for (int i = 0; i < 6; ++i) {
    const std::size_t size = i % 3 == 0 ? 5000 : 300'000 * static_cast<std::size_t>(i);
    const std::string text = testing::text_of(size + static_cast<std::size_t>(seed), seed + i);
    const std::string key = std::to_string(seed) + "/" + std::to_string(i);
    auto call = [&] { return put_and_get(store, key, text); };
    const auto got = co_await call_on(test->env_of(loop).executor, std::move(call));
    EXPECT_TRUE(got) << got.error().to_string();
    EXPECT_TRUE(got && *got == text) << key;
    // The node's own loop sees the same.
    const auto own = co_await test->get(*test->nodes_[0], key);
    EXPECT_TRUE(own && *own == text) << key;
  }
}

Task<Result<bool>> has_key(LoopStore* store, Instant deadline) {
  PREDA_CO_TRY(const auto key, co_await store->access().lookup("AKIDOFTHETESTTEST", "", deadline));
  co_return key.identity != nullptr;
}

Task<void> use_all_loops(LoopStoreTest* test) {
  co_await test->start_all();
  co_await test->make_bucket(*test->nodes_[0]);
  std::vector<LoopStore*> stores;
  for (std::size_t i = 0; i < 2; ++i)
    stores.push_back(*co_await test->nodes_[0]->open_store(test->env_of(i)));
  EXPECT_EQ(&stores[0]->chunks().health(), &stores[1]->chunks().health());
  TaskGroup users{test->host_.loop.executor(), test->host_.loop.clock()};
  for (int user = 0; user < 8; ++user) {
    const std::size_t loop = static_cast<std::size_t>(user) % 2;
    users.spawn(use_store(test, loop, stores[loop], 100 * user));
  }
  (void)co_await users.join();

  // A key that is disabled is good on no loop from the answer on.
  for (const bool is_enabled : {true, false, true}) {
    const auto set = co_await test->nodes_[0]->keys().set_enabled("AKIDOFTHETESTTEST", is_enabled,
                                                                  test->now() + 60s);
    EXPECT_TRUE(set);
    for (std::size_t i = 0; i < 2; ++i) {
      auto call = [store = stores[i], deadline = test->now() + 60s] {
        return has_key(store, deadline);
      };
      const auto found = co_await call_on(test->env_of(i).executor, std::move(call));
      EXPECT_TRUE(found && *found == is_enabled);
    }
  }
  co_await test->stop_all();
}

TEST_F(LoopStoreTest, requests_on_other_loops_see_the_same_objects_and_keys) {
  run(use_all_loops(this));
}

}  // namespace
}  // namespace predastore::node
