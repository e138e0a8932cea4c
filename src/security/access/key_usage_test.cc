#include "access/key_usage.h"

#include "access/testing/access_fixture.h"
#include "meta/settings.h"

namespace predastore::access {
namespace {

class KeyUsageTest : public AccessFixture {
 protected:
  std::int64_t use(KeyUsage& node) {
    node.record(*lookup(here_, key_).identity);
    return clock_.wall_now().time_since_epoch().count();
  }
  std::int64_t last_use(KeyUsage& node) { return run(node.fetch(soon())).value()[key_.id]; }
  void flush(KeyUsage& node) { ASSERT_TRUE(run(node.flush())); }
  void store(const std::string& id, std::int64_t used_ms) {
    ASSERT_TRUE(run(meta::settings::kKeyUsedMs.put(meta_.service(), used_ms, soon(), id)));
  }

  TestKey key_ = run(here_.add_user("ann", {}));
  KeyUsage first_{clock_, meta_.service(), here_.store()};
  KeyUsage second_{clock_, meta_.service(), elsewhere_.store()};
};

TEST_F(KeyUsageTest, a_first_use_is_stored_by_the_next_flush_and_later_ones_hourly) {
  const std::int64_t first_ms = use(first_);
  EXPECT_EQ(last_use(second_), 0);
  flush(first_);
  EXPECT_EQ(last_use(second_), first_ms);
  advance(10min);
  const std::int64_t later_ms = use(first_);
  flush(first_);
  EXPECT_EQ(last_use(first_), later_ms);
  EXPECT_EQ(last_use(second_), first_ms);
  advance(50min);
  flush(first_);
  EXPECT_EQ(last_use(second_), later_ms);
}

TEST_F(KeyUsageTest, a_delayed_node_does_not_replace_a_later_time) {
  use(first_);
  advance(1min);
  const std::int64_t later_ms = use(second_);
  flush(second_);
  advance(2h);
  flush(first_);
  EXPECT_EQ(last_use(second_), later_ms);
}

TEST_F(KeyUsageTest, times_of_removed_keys_and_of_wrong_clocks_are_dropped) {
  const std::int64_t used_ms = use(first_);
  store(key_.id, 2 * used_ms);
  store("REMOVED", used_ms);
  flush(first_);
  EXPECT_EQ(last_use(second_), used_ms);
  EXPECT_EQ(run(meta::settings::kKeyUsedMs.list(meta_.service(), soon())).value().size(), 1U);
}

TEST_F(KeyUsageTest, a_new_key_does_not_inherit_the_use_of_its_id) {
  use(first_);
  flush(first_);
  advance(1min);
  ASSERT_TRUE(change([this](Transaction& each) { return delete_key(each, key_.id); }));
  ASSERT_TRUE(change([this](Transaction& each) -> Result<void> {
    pb::AccessKey key = generate_key().value();
    key.set_id(key_.id);
    key.set_account(kTestAccount);
    PREDA_CHECK(create_key(each, key));
    return {};
  }));
  EXPECT_EQ(last_use(second_), 0);
  const std::int64_t used_ms = use(first_);
  flush(first_);
  EXPECT_EQ(last_use(second_), used_ms);
}

TEST_F(KeyUsageTest, a_session_counts_for_its_key_and_an_anonymous_caller_for_none) {
  first_.record(Identity{});
  first_.record({.access_key_id = "ASIA1",
                 .session = std::make_shared<const meta::pb::SessionToken>(),
                 .source_key_id = key_.id});
  EXPECT_EQ(run(first_.fetch(soon())).value().size(), 1U);
  EXPECT_GT(last_use(first_), 0);
}

}  // namespace
}  // namespace predastore::access
