#include "cluster/identity/presence.h"

#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

constexpr NodeId kNode{7};
const Presence kFirst{1, 10, "old"};
const Presence kSecond{2, 20, "copy"};

Instant at(Duration since) { return Instant{1000s} + since; }

TEST(Presence, a_copy_that_runs_beside_the_first_is_the_second) {
  PresenceBook book;
  for (int second = 0; second < 10; ++second)
    EXPECT_TRUE(book.hear(kNode, kFirst, at(second * 1s)).is_holder);
  // Nothing is certain yet: the first may have ended a moment ago.
  PresenceAnswer answer = book.hear(kNode, kSecond, at(9300ms));
  EXPECT_FALSE(answer.is_holder);
  EXPECT_FALSE(answer.is_contested);
  EXPECT_TRUE(book.clones(at(9300ms)).empty());
  answer = book.hear(kNode, kFirst, at(10s));
  EXPECT_TRUE(answer.is_holder);
  EXPECT_TRUE(answer.is_contested);
  EXPECT_EQ(answer.other, "copy");
  answer = book.hear(kNode, kSecond, at(10100ms));
  EXPECT_TRUE(answer.is_contested);
  EXPECT_EQ(answer.other, "old");
  EXPECT_EQ(answer.held_ms, 10100u);
  ASSERT_EQ(book.clones(at(11s)).size(), 1u);
  EXPECT_EQ(book.clones(at(11s)).front().where, "copy");
  EXPECT_TRUE(book.clones(at(3600s)).empty());
}

TEST(Presence, a_restart_at_the_same_place_has_the_identity_at_once) {
  PresenceBook book;
  (void)book.hear(kNode, kFirst, at(0s));
  const Presence again{3, kFirst.place, "old"};
  EXPECT_TRUE(book.hear(kNode, again, at(10ms)).is_holder);
  EXPECT_TRUE(book.hear(kNode, again, at(1s)).is_holder);
  EXPECT_TRUE(book.clones(at(1s)).empty());
}

TEST(Presence, a_machine_that_was_moved_has_the_identity_when_the_old_one_is_silent) {
  PresenceBook book;
  (void)book.hear(kNode, kFirst, at(0s));
  for (Duration now = 100ms; now <= kIdentityLease; now += 250ms) {
    const PresenceAnswer answer = book.hear(kNode, kSecond, at(now));
    EXPECT_FALSE(answer.is_holder);
    EXPECT_FALSE(answer.is_contested);
  }
  EXPECT_TRUE(book.hear(kNode, kSecond, at(kIdentityLease + 1ms)).is_holder);
  EXPECT_TRUE(book.clones(at(kIdentityLease + 1ms)).empty());
}

// A message of the old process that was under way when it ended is no sign of life.
TEST(Presence, what_is_heard_right_after_a_new_one_began_proves_nothing) {
  PresenceBook book;
  (void)book.hear(kNode, kFirst, at(0s));
  (void)book.hear(kNode, kSecond, at(1s));
  EXPECT_FALSE(book.hear(kNode, kFirst, at(1010ms)).is_contested);
  EXPECT_FALSE(book.hear(kNode, kSecond, at(2s)).is_contested);
}

// The memory of a running machine was copied too, so that both places look alike.
TEST(Presence, one_that_was_taken_for_gone_and_speaks_again_is_noticed) {
  PresenceBook book;
  (void)book.hear(kNode, kFirst, at(0s));
  const Presence twin{3, kFirst.place, "twin"};
  EXPECT_TRUE(book.hear(kNode, twin, at(1s)).is_holder);
  EXPECT_FALSE(book.hear(kNode, kFirst, at(2s)).is_holder);
  EXPECT_TRUE(book.hear(kNode, twin, at(3s)).is_contested);
  EXPECT_TRUE(book.hear(kNode, kFirst, at(4s)).is_contested);
}

TEST(Presence, of_two_exactly_one_gives_way_whoever_was_asked) {
  // One witness met the first one first, the other one, which was just started, met the copy first.
  PresenceRound first;
  first.add({true, true, 90'000, "copy"});
  first.add({false, true, 2'000, "copy"});
  EXPECT_FALSE(first.is_refused());
  PresenceRound second;
  second.add({false, true, 90'010, "old"});
  second.add({true, true, 2'010, "old"});
  EXPECT_TRUE(second.is_refused());
  EXPECT_EQ(second.other(), "old");
}

TEST(Presence, a_round_without_answers_is_clear) {
  EXPECT_TRUE(PresenceRound{}.is_clear());
  EXPECT_FALSE(PresenceRound{}.is_refused());
  PresenceRound round;
  round.add({true, false, 5, ""});
  EXPECT_TRUE(round.is_clear());
  round.add({false, false, 5'000, "old"});  // nobody knows whether that one lives
  EXPECT_FALSE(round.is_clear());
  EXPECT_FALSE(round.is_refused());
}

TEST(Presence, messages_read_back_and_broken_ones_are_refused) {
  const std::string bytes = encode_presence(kSecond);
  const auto presence = decode_presence(as_bytes(bytes));
  ASSERT_TRUE(presence.has_value());
  EXPECT_EQ(presence->incarnation, kSecond.incarnation);
  EXPECT_EQ(presence->place, kSecond.place);
  EXPECT_EQ(presence->where, kSecond.where);
  const std::string answer_bytes = encode_presence_answer({true, false, 12, "x"});
  const auto answer = decode_presence_answer(as_bytes(answer_bytes));
  ASSERT_TRUE(answer.has_value());
  EXPECT_TRUE(answer->is_holder);
  EXPECT_EQ(answer->held_ms, 12u);
  EXPECT_EQ(answer->other, "x");
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(decode_presence(as_bytes(bytes).first(size))) << size;
  for (std::size_t size = 0; size < answer_bytes.size(); ++size)
    EXPECT_FALSE(decode_presence_answer(as_bytes(answer_bytes).first(size))) << size;
}

}  // namespace
}  // namespace predastore::cluster
