#include "replication/push/item_window.h"

#include <gtest/gtest.h>
#include <malloc.h>

namespace predastore::push {
namespace {

using meta::ItemOutcome;

class ReplicationWindow : public ::testing::Test {
 protected:
  using Sequences = std::vector<std::uint64_t>;
  using Outcomes = std::map<std::uint64_t, ItemOutcome>;

  static meta::pb::ReplicationItem item(std::uint64_t sequence, const std::string& key,
                                        bool is_behind_failure = false) {
    meta::pb::ReplicationItem made;
    made.set_sequence(sequence);
    made.set_key(key);
    made.set_is_behind_failure(is_behind_failure);
    return made;
  }
  Sequences take(SizeClass size = SizeClass::small) {
    Sequences sequences;
    for (const WindowItem& each : window_.take(size))
      taken_[sequences.emplace_back(each.stored.sequence())] = each;
    return sequences;
  }
  void finish(std::uint64_t sequence, ItemOutcome outcome, std::uint64_t data_sequence = 0) {
    meta::pb::ReplicationResult result;
    result.set_outcome(static_cast<std::uint32_t>(outcome));
    result.mutable_mark()->set_data_sequence(data_sequence);
    window_.finish(taken_.at(sequence), result);
  }
  Outcomes store() {
    Outcomes outcomes;
    for (const auto& result : window_.results())
      outcomes[result.sequence()] = static_cast<ItemOutcome>(result.outcome());
    window_.on_stored(window_.results().size());
    return outcomes;
  }

  ItemWindow window_;
  std::map<std::uint64_t, WindowItem> taken_;
};

TEST_F(ReplicationWindow, the_next_item_of_a_key_waits_until_the_result_is_stored) {
  for (const auto& each : {item(1, "a"), item(2, "a"), item(3, "b")}) window_.add_queued(each);
  EXPECT_EQ(take(), (Sequences{1, 3}));
  finish(1, ItemOutcome::sent);
  EXPECT_EQ(take(), Sequences{});
  store();
  EXPECT_EQ(take(), Sequences{2});
}

TEST_F(ReplicationWindow, the_later_items_of_a_key_fail_with_the_first) {
  for (const auto& each : {item(1, "a"), item(2, "a")}) window_.add_queued(each);
  take();
  finish(1, ItemOutcome::failed);
  window_.add_queued(item(3, "a"));
  EXPECT_EQ(
      store(),
      (Outcomes{{1, ItemOutcome::failed}, {2, ItemOutcome::failed}, {3, ItemOutcome::failed}}));
  window_.add_queued(item(4, "a", true));
  EXPECT_EQ(store(), (Outcomes{{4, ItemOutcome::failed}}));
  EXPECT_TRUE(window_.is_empty());
  EXPECT_EQ(window_.size(), 0U);
}

TEST_F(ReplicationWindow, a_new_item_follows_the_retries_only_if_all_of_them_were_read) {
  meta::pb::ReplicationPage page;
  for (const auto& each : {item(1, "a"), item(2, "b")}) *page.add_items() = each;
  page.set_is_truncated(true);
  window_.add_failed(page);
  window_.add_failed(page);
  for (const auto& each : {item(8, "a", true), item(9, "b", true)}) window_.add_queued(each);
  EXPECT_EQ(take(), (Sequences{1, 2}));
  finish(1, ItemOutcome::sent);
  finish(2, ItemOutcome::sent);
  EXPECT_EQ(store().at(9), ItemOutcome::failed);
  EXPECT_EQ(take(), Sequences{8});
}

TEST_F(ReplicationWindow, an_abandoned_item_is_read_again_but_a_running_one_is_not_repeated) {
  const std::vector items{item(1, "a"), item(2, "b"), item(3, "a"), item(4, "b")};
  for (const auto& each : items) window_.add_queued(each);
  take();
  window_.abandon({taken_.at(1)});
  EXPECT_EQ(take(), Sequences{});
  EXPECT_EQ(window_.read_position(), 0U);
  for (const auto& each : items) window_.add_queued(each);
  EXPECT_EQ(take(), Sequences{1});
  finish(2, ItemOutcome::sent);
  store();
  EXPECT_EQ(take(), Sequences{4});
}

TEST_F(ReplicationWindow, overwritten_objects_and_repeated_deletes_need_no_order) {
  for (std::uint64_t sequence = 1; sequence <= 5; ++sequence) {
    auto change = item(sequence, "a");
    change.set_version_id("null");
    change.set_is_delete(sequence > 3);
    window_.add_queued(change);
  }
  take();
  finish(1, ItemOutcome::sent, 3);
  EXPECT_EQ(
      store(),
      (Outcomes{{1, ItemOutcome::sent}, {2, ItemOutcome::obsolete}, {4, ItemOutcome::obsolete}}));
  EXPECT_EQ(take(), Sequences{3});
}

TEST_F(ReplicationWindow, the_old_name_of_a_moved_object_is_deleted_last) {
  for (auto each : {item(1, "new"), item(2, "old"), item(3, "unrelated")}) {
    each.set_version_id("null");
    each.set_is_delete(each.key() != "new");
    each.set_size_bytes(each.key().size());
    window_.add_queued(each);
  }
  EXPECT_EQ(take(), (Sequences{1, 3}));
  finish(3, ItemOutcome::sent);
  store();
  EXPECT_EQ(take(), Sequences{});
  finish(1, ItemOutcome::sent);
  store();
  EXPECT_EQ(take(), Sequences{2});
}

TEST_F(ReplicationWindow, a_deletion_is_held_unless_the_new_name_has_arrived) {
  for (const auto outcome : {ItemOutcome::sent, ItemOutcome::failed, ItemOutcome::obsolete}) {
    for (const bool has_deferred : {false, true}) {
      window_ = ItemWindow{};
      meta::pb::ReplicationDestination destination;
      window_.observe(destination);
      for (auto each : {item(1, "new"), item(2, "old"), item(3, "newer")}) {
        each.set_version_id("null");
        each.set_is_delete(each.key() == "old");
        window_.add_queued(each);
      }
      take();
      finish(1, outcome);
      store();
      destination.set_next(4);
      destination.set_queued_count(2);
      destination.set_failed_count(outcome == ItemOutcome::failed ? 1 : 0);
      if (has_deferred) destination.mutable_next_scan()->set_deferred_since_ms(1);
      window_.observe(destination);
      ASSERT_EQ(take(), Sequences{2});
      EXPECT_EQ(taken_.at(2).may_be_last_name, has_deferred || outcome != ItemOutcome::sent);
    }
  }
}

// The sanitizers' allocators report no usage, so only the release build checks the memory.
TEST_F(ReplicationWindow, a_backlog_of_vanished_objects_takes_bounded_memory) {
  constexpr std::uint64_t kCount = 50'000;
  meta::pb::ReplicationDestination destination;
  window_.observe(destination);
  destination.set_next(2 * kCount);
  destination.set_queued_count(kCount);
  const std::size_t before_bytes = mallinfo2().uordblks;
  for (std::uint64_t sequence = 1; sequence <= kCount; ++sequence) {
    auto vanished = item(sequence, "new");
    vanished.set_size_bytes(sequence);
    vanished.set_is_obsolete(true);
    window_.add_queued(vanished);
    store();
    window_.observe(destination);
  }
  EXPECT_LT(mallinfo2().uordblks, before_bytes + (std::size_t{3} << 20));

  auto deletion = item(kCount + 1, "old");
  deletion.set_version_id("null");
  deletion.set_is_delete(true);
  deletion.set_size_bytes(kCount);
  window_.add_queued(deletion);
  take();
  EXPECT_TRUE(taken_.at(kCount + 1).may_be_last_name);
}

TEST_F(ReplicationWindow, a_large_object_does_not_share_an_order_with_small_ones) {
  auto large = item(1, "a");
  large.set_size_bytes(kLargeObjectBytes + 1);
  for (const auto& each : {large, item(2, "b")}) window_.add_queued(each);
  EXPECT_EQ(take(), Sequences{2});
  EXPECT_EQ(take(SizeClass::large), Sequences{1});
}

}  // namespace
}  // namespace predastore::push
