#include "standby/mirror/history.h"

#include <gtest/gtest.h>

#include "base/text.h"

namespace predastore::standby {
namespace {

NamedValues numbered(std::int64_t number, std::size_t padding = 0) {
  return {{"key/" + std::to_string(number), std::string(padding, 'x')}};
}

TEST(MirrorHistory, has_the_state_of_every_time_since_the_horizon) {
  History history;
  for (const std::int64_t time_ms : {10, 20, 30}) history.append(numbered(time_ms), time_ms, 0);
  EXPECT_EQ(history.state_at(9).values, NamedValues{});
  EXPECT_EQ(history.state_at(19).values, numbered(10));
  history.append(numbered(40), 40, 25);
  EXPECT_EQ(history.entries.size(), 3u);
  EXPECT_FALSE(history.state_at(15).is_exact);
  EXPECT_TRUE(history.state_at(25).is_exact);
  EXPECT_EQ(history.state_at(25).values, numbered(20));
  EXPECT_EQ(history.state_at(0).values, numbered(40));
}

TEST(MirrorHistory, churn_evicts_no_earlier_state) {
  for (const auto& [count, padding] : {std::pair{300, 0u}, std::pair{16, 1u << 20}}) {
    History history;
    for (const std::int64_t time_ms : {1000, 2000}) history.append(numbered(time_ms), time_ms, 0);
    for (int i = 1; i <= count; ++i) history.append(numbered(i, padding), 3000 + i, 0);
    EXPECT_LE(history.entries.size(), padding == 0 ? History::kEntriesMax : 12);
    EXPECT_EQ(history.state_at(1999).values, numbered(1000));
    EXPECT_EQ(history.state_at(3000).values, numbered(2000));
    EXPECT_TRUE(history.state_at(0).values == numbered(count, padding));
    for (int i = 1; i <= count; i += 3) {
      const History::State state = history.state_at(3000 + i);
      EXPECT_EQ(state.is_exact, state.values == numbered(i, padding));
    }
  }
}

TEST(MirrorHistory, a_change_counts_even_if_it_was_reverted_or_merged) {
  const auto is_policy = [](std::string_view name) { return name == "policy"; };
  History history;
  history.append({{"policy", "open"}}, 10, 0);
  history.append({{"policy", "open"}, {"tags", "a"}}, 20, 0);
  EXPECT_FALSE(history.has_changed_after(5, is_policy));
  history.append({}, 30, 0);
  history.append({{"policy", "open"}}, 40, 0);
  EXPECT_TRUE(history.has_changed_after(25, is_policy));
  EXPECT_FALSE(history.has_changed_after(40, is_policy));
  history.append({{"policy", "open"}, {"tags", "b"}}, 50, 45);
  EXPECT_TRUE(history.has_changed_after(35, is_policy));
  EXPECT_FALSE(history.has_changed_after(45, is_policy));
}

TEST(MirrorHistory, the_stored_form_is_fixed) {
  const History::Changes changes{{"a", ""}, {"b", std::nullopt}, {"c", "v"}};
  const std::string stored = encode_changes(changes);
  EXPECT_EQ(to_hex(as_bytes(stored)),
            "01000000610100000000010000006200000000000100000063010100000076");
  EXPECT_EQ(decode_changes(stored), changes);
  EXPECT_FALSE(decode_changes(stored.substr(0, stored.size() - 1)));
}

}  // namespace
}  // namespace predastore::standby
