#include "copy/orders/order.h"

#include <gtest/gtest.h>

namespace predastore::copy {
namespace {

TEST(Orders, actions_keep_their_released_names) {
  using enum Action;
  for (const auto& [name, action] : JsonMap<Action>{{"copy", copy},
                                                    {"remove", remove},
                                                    {"mark", mark},
                                                    {"check", check},
                                                    {"sync", sync},
                                                    {"verify", verify},
                                                    {"send", send},
                                                    {"recheck", recheck},
                                                    {"purge", unknown}}) {
    VersionTask task;
    ASSERT_TRUE(decode_json(R"({"action":")" + name + R"("})", task));
    EXPECT_EQ(task.action, action) << name;
  }
}

TEST(Orders, outcomes_keep_their_released_names) {
  using enum Outcome;
  for (const auto& [name, outcome] : JsonMap<Outcome>{{"done", done},
                                                      {"gone", gone},
                                                      {"kept", kept},
                                                      {"copied", copied},
                                                      {"skipped", skipped},
                                                      {"failed", failed},
                                                      {"changed", changed},
                                                      {"content", content},
                                                      {"setting", setting},
                                                      {"sent", sent},
                                                      {"obsolete", obsolete},
                                                      {"full", full},
                                                      {"unsafe", unsafe},
                                                      {"displaced", displaced},
                                                      {"purged", unknown}}) {
    TaskResult result;
    ASSERT_TRUE(decode_json(R"({"outcome":")" + name + R"("})", result));
    EXPECT_EQ(result.outcome, outcome) << name;
  }
}

}  // namespace
}  // namespace predastore::copy
