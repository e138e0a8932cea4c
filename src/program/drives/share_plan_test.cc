#include "drives/share_plan.h"

#include <gtest/gtest.h>

#include "crypto/key_wrap.h"

namespace predastore::drives {
namespace {

using crypto::Sharing;
using Holders = std::vector<ShareHolder>;

ShareGoal fresh_goal(Sharing sharing) { return {sharing, crypto::random_key().value(), 1}; }

Holders empty_holders(std::size_t count) {
  Holders holders;
  for (std::size_t slot = 0; slot < count; ++slot) holders.push_back({.slot = slot});
  return holders;
}

// As a new process that crashes after `writes` files.
Holders reshared(Holders holders, const ShareGoal& goal, int writes = 100,
                 const std::vector<crypto::Secret>& derived = {}) {
  crypto::BundleKeys keys;
  for (const crypto::Secret& key : derived) keys.add(key);
  for (const ShareHolder& holder : holders) keys.add(holder.bundle);
  const ShareSteps steps = plan_shares(holders, goal, keys).value();
  for (const auto& step : steps) {
    for (std::size_t i = 0; i < step.size() && writes > 0; ++i, --writes)
      holders[i].bundle = crypto::decode_bundle(crypto::encode_bundle(step[i])).value();
  }
  return holders;
}

bool reveal(const Holders& holders, const ShareGoal& goal) {
  crypto::BundleKeys keys;
  for (const ShareHolder& holder : holders) keys.add(holder.bundle);
  return keys.find(crypto::bundle_key_id(goal.key)).has_value();
}

void expect_threshold_of_two(const Holders& holders, const ShareGoal& goal) {
  for (const ShareHolder& a : holders) {
    for (const ShareHolder& b : holders)
      EXPECT_EQ(reveal({a, b}, goal), a.slot != b.slot) << a.slot << " and " << b.slot;
  }
}

TEST(SharePlan, any_two_drives_suffice_after_two_crashes_at_any_write) {
  const ShareGoal first = fresh_goal(Sharing::drives);
  Holders before = reshared(empty_holders(4), first);
  const ShareHolder removed = before.back();
  before.back() = before.front();  // the home directory on the first drive
  for (int crash = 0; crash < 9 * 9; ++crash) {
    Holders holders = reshared(before, fresh_goal(Sharing::drives), crash / 9);
    holders = reshared(holders, fresh_goal(Sharing::drives), crash % 9);
    expect_threshold_of_two(holders, first);
    holders = reshared(holders, fresh_goal(Sharing::drives));
    expect_threshold_of_two(holders, first);
    for (const ShareHolder& holder : holders) EXPECT_FALSE(reveal({holder, removed}, first));
    EXPECT_EQ(reshared(holders, fresh_goal(Sharing::drives))[0].bundle, holders[0].bundle);
  }
}

TEST(SharePlan, a_new_drive_combines_with_one_that_was_absent) {
  const ShareGoal first = fresh_goal(Sharing::drives);
  const Holders before = reshared(empty_holders(4), first);
  Holders holders = reshared({before[0], before[1], {.slot = 2}}, {});
  holders.push_back(before[3]);
  expect_threshold_of_two(holders, first);
  EXPECT_FALSE(reveal({reshared(holders, fresh_goal(Sharing::drives))[0], before[2]}, first));
}

TEST(SharePlan, a_new_drive_combines_with_one_that_rejects_its_new_share) {
  const ShareGoal first = fresh_goal(Sharing::drives);
  const Holders before = reshared(empty_holders(3), first);
  Holders holders = reshared({before[0], {.slot = 1}, before[2]}, fresh_goal(Sharing::drives), 2);
  expect_threshold_of_two(holders, first);
  holders = reshared(holders, fresh_goal(Sharing::drives));
  for (const ShareHolder& holder : holders) EXPECT_FALSE(reveal({holder, before[1]}, first));
}

TEST(SharePlan, one_drive_suffices_after_a_change_to_mirrors) {
  const ShareGoal first = fresh_goal(Sharing::drives);
  for (const auto& holder : reshared(reshared(empty_holders(3), first), fresh_goal(Sharing::none)))
    EXPECT_TRUE(reveal({holder}, first));
  EXPECT_TRUE(reshared(empty_holders(3), fresh_goal(Sharing::none))[0].bundle.shares.empty());
}

TEST(SharePlan, the_share_of_an_unknown_key_is_kept) {
  const ShareGoal first = fresh_goal(Sharing::drives);
  const Holders before = reshared(empty_holders(3), first);
  const Holders after =
      reshared({before[0], {.slot = 1}, {.slot = 2}}, fresh_goal(Sharing::drives));
  EXPECT_TRUE(reveal({after[0], before[1]}, first));
}

TEST(SharePlan, two_peers_replace_the_cluster_secret_but_not_the_next_one) {
  ShareGoal goal = fresh_goal(Sharing::peers);
  const ShareGoal next = fresh_goal(Sharing::peers);
  const Holders first = reshared(empty_holders(2), goal, 100, {goal.key, next.key});
  goal.peer_index = 2;
  const Holders second = reshared(empty_holders(1), goal, 100, {goal.key, next.key});
  EXPECT_FALSE(reveal(first, goal));
  EXPECT_TRUE(reveal({first[0], second[0]}, goal));
  EXPECT_FALSE(reveal({first[0], second[0]}, next));
}

}  // namespace
}  // namespace predastore::drives
