#include "minio_admin/key_deriver.h"

#include <gtest/gtest.h>

#include <deque>

#include "env/testing/fakes.h"

namespace predastore::minio_admin {
namespace {

class KeyDeriverTest : public ::testing::Test {
 protected:
  using Outcome = std::shared_ptr<std::optional<Result<BodyKey>>>;

  // Holds the work until the test runs it.
  struct HeldPool final : Blocking {
    void submit(Executor executor, std::function<void()> work,
                std::function<void()> done) override {
      held.emplace_back([=] {
        work();
        boost::asio::post(executor, done);
      });
    }
    std::deque<std::function<void()>> held;
  };

  Outcome start(const char* account, const char* user) {
    auto caller = std::make_shared<access::Identity>();
    caller->account.id = account;
    caller->unique_id = user;
    const KeyParameters parameters{"salt", CipherSuite::pbkdf2_aes};
    auto outcome = std::make_shared<Outcome::element_type>();
    world_.start(deriver_.derive(caller, caller->account.id != "first", parameters,
                                 world_.clock.now() + 10s),
                 outcome);
    world_.settle();
    return outcome;
  }
  void finish_one() {
    ASSERT_EQ(pool_.held.size(), 1U);
    pool_.held.front()();
    pool_.held.pop_front();
    world_.settle();
  }
  static bool is_derived(const Outcome& outcome) { return *outcome && (*outcome)->has_value(); }
  static bool is_rejected(const Outcome& outcome) { return *outcome && !is_derived(outcome); }

  fakes::TestWorld world_;
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  HeldPool pool_;
  KeyDeriver deriver_{{world_.loop.get_executor(), world_.clock, world_.random, files_, pool_},
                      {.per_principal = 1, .per_account = 2, .per_node = 3}};
};

TEST_F(KeyDeriverTest, derives_one_key_at_a_time_from_a_bounded_queue) {
  const Outcome first = start("a", "ann");
  EXPECT_TRUE(is_rejected(start("a", "ann")));
  const Outcome second = start("a", "bob");
  EXPECT_TRUE(is_rejected(start("a", "cem")));
  const Outcome third = start("b", "dan");
  EXPECT_TRUE(is_rejected(start("c", "eve")));
  const Outcome fourth = start("first", "root");
  finish_one();
  EXPECT_TRUE(is_derived(first));
  for (const Outcome& next : {second, third, fourth}) {
    EXPECT_FALSE(next->has_value());
    finish_one();
    EXPECT_TRUE(is_derived(next));
  }
  const Outcome again = start("a", "ann");
  finish_one();
  EXPECT_TRUE(is_derived(again));
}

TEST_F(KeyDeriverTest, waiting_ends_at_the_deadline_and_after_stop) {
  const Outcome running = start("a", "ann");
  const Outcome late = start("a", "bob");
  world_.run_for(11s);
  EXPECT_TRUE(is_rejected(late));
  const Outcome waiting = start("a", "bob");
  EXPECT_FALSE(waiting->has_value());
  deriver_.stop();
  finish_one();
  EXPECT_TRUE(is_derived(running));
  EXPECT_TRUE(is_rejected(waiting));
}

}  // namespace
}  // namespace predastore::minio_admin
