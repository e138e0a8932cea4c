// Other loops than the metadata's own read the state, while it changes and while it is replaced.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <atomic>
#include <filesystem>

#include "env/call_on.h"
#include "env/loop_threads.h"
#include "meta/queries/queries.h"
#include "meta/testing/raw_machine.h"

namespace predastore::meta {
namespace {

std::string name_of(int number) { return "bucket-" + std::to_string(number); }

struct Shared {
  std::atomic<int> newest = 0;  // bucket that was applied
  std::atomic<int> reads = 0;
  std::atomic<bool> is_over = false;
};

Task<void> read(StateMachine* machine, Shared* shared) {
  while (!shared->is_over) {
    const std::string name = name_of(shared->newest);
    pb::Query query;
    query.set_version(kQueryVersion);
    query.mutable_get_bucket()->set_bucket(name);
    pb::QueryAnswer answer;
    if (!machine->query_at_once(query, answer)) {
      const auto bytes = co_await machine->query(query.SerializeAsString());
      if (!bytes) {  // it is being replaced
        EXPECT_EQ(bytes.error().code, ErrorCode::Unavailable) << bytes.error().to_string();
        continue;
      }
      EXPECT_TRUE(answer.ParseFromString(*bytes));
    }
    EXPECT_EQ(answer.buckets().buckets_size(), 1) << name;
    ++shared->reads;
    shared->reads.notify_all();
  }
}

void make_bucket(RawMachine& state, std::uint64_t session, int number) {
  BucketRecord bucket;
  bucket.name = name_of(number);
  bucket.incarnation = Incarnation{static_cast<std::uint64_t>(number) + 1};
  bucket.rs = {2, 1};
  pb::Command command;
  *command.mutable_create_bucket()->mutable_bucket() = to_message(bucket);
  EXPECT_EQ(state.apply(std::move(command), session, bucket.incarnation.value()).code(), 0U);
}

TEST(SharedState, other_loops_read_all_that_was_applied_also_after_it_was_replaced) {
  std::string base = std::filesystem::temp_directory_path() / "predastore-shared-XXXXXX";
  ASSERT_NE(::mkdtemp(base.data()), nullptr);
  {
    RawMachine state{base + "/state"};
    state.initialise();
    const std::uint64_t session = state.open_session();
    make_bucket(state, session, 0);
    Shared shared;
    LoopThreads others{2};
    TaskGroup readers{state.env().executor, state.env().clock};
    for (std::size_t i = 0; i < others.size(); ++i) {
      auto call = [&] { return read(&state.machine(), &shared); };
      readers.spawn(call_on(others.loop(i).executor(), std::move(call)));
    }
    for (int number = 1; number <= 40; ++number) {
      make_bucket(state, session, number);
      shared.newest = number;
      if (number % 8 == 0) {
        EXPECT_TRUE(state.run(state.machine().checkpoint(base + "/copy")));
        EXPECT_TRUE(state.run(state.machine().install(base + "/copy")));
      }
      shared.reads.wait(shared.reads);
    }
    shared.is_over = true;
    EXPECT_TRUE(state.run(readers.join()));
  }
  std::filesystem::remove_all(base);
}

}  // namespace
}  // namespace predastore::meta
