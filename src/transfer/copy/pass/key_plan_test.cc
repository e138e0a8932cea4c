#include "copy/pass/key_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "base/text.h"
#include "copy/pass/pass_ledger.h"

namespace predastore::copy {
namespace {

// The local versions of one key, as the metadata orders them.
class KeyModel {
 public:
  void execute(const VersionTask& task) {
    std::erase_if(by_position_, [&](const auto& entry) {
      return entry.second.version_id == task.version.version_id;
    });
    // As in apply, a position that is taken rejects the version until the next pass.
    if (task.action == Action::copy) by_position_.emplace(*from_hex(task.position), task.version);
  }
  std::vector<LocalVersion> listing() const {
    std::vector<LocalVersion> versions;
    for (auto each = by_position_.rbegin(); each != by_position_.rend(); ++each)
      versions.push_back({each->second, each->first});
    return versions;
  }

 private:
  std::map<std::string, SourceVersion> by_position_;
};

TEST(KeyPlan, the_order_follows_the_source_through_ties_deletions_and_interrupted_passes) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random{seed};
    std::vector<SourceVersion> source;
    KeyModel local;
    for (int step = 0; step < 40; ++step) {
      const auto place = [&] { return static_cast<std::ptrdiff_t>(random() % source.size()); };
      const auto time_ms = static_cast<std::int64_t>(1000 * (1 + random() % 3));
      const SourceVersion added{"k", std::to_string(step), time_ms};
      if (source.empty() || random() % 2 == 0)
        source.insert(source.begin(), added);
      else if (random() % 2 == 0)
        source.insert(source.begin() + place(), added);
      else
        source.erase(source.begin() + place());
      for (const VersionTask& task : plan_key(source, local.listing(), false)) {
        if (task.action == Action::remove || random() % 3 > 0) local.execute(task);
      }
    }
    const std::size_t missing = source.size() - local.listing().size();
    const std::vector<VersionTask> last = plan_key(source, local.listing(), false);
    EXPECT_EQ(last.size(), missing) << "no version is copied twice; seed " << seed;
    for (const VersionTask& task : last) local.execute(task);
    EXPECT_TRUE(
        std::ranges::equal(source, local.listing(), {}, &SourceVersion::version_id,
                           [](const LocalVersion& each) { return each.version.version_id; }))
        << "seed " << seed;
  }
}

TEST(KeyPlan, a_placeholder_keeps_its_position_when_its_neighbours_change) {
  std::vector<SourceVersion> source{{"k", "skipped", 1000, "e"}, {"k", "old", 1000, "e"}};
  KeyModel local;
  std::vector<VersionTask> first = plan_key(source, {}, false);
  first.front().version.is_delete_marker = true;
  for (const VersionTask& task : first) local.execute(task);

  source = {{"k", "new", 1000, "e"}, source.front()};
  const std::vector<VersionTask> tasks = plan_key(source, local.listing(), false);
  ASSERT_EQ(tasks.size(), 3U);  // the removal, and both copies
  EXPECT_EQ(tasks[2].position, first.front().position);
  EXPECT_GT(tasks[1].position, first.front().position);
}

TEST(KeyPlan, a_replaced_null_version_is_copied_and_only_objects_are_checked) {
  const SourceVersion marker{.key = "k", .version_id = "m", .is_delete_marker = true};
  std::vector<SourceVersion> source{{"k", "null", 3000, "old"}, {"k", "v", 2000, "e"}, marker};
  KeyModel local;
  for (const VersionTask& task : plan_key(source, {}, false)) local.execute(task);
  source.front().etag = "new";
  const std::vector<VersionTask> tasks = plan_key(source, local.listing(), true);
  ASSERT_EQ(tasks.size(), 2U);
  EXPECT_EQ(tasks[0].action, Action::copy);
  EXPECT_EQ(tasks[0].version.etag, "new");
  EXPECT_EQ(tasks[1].action, Action::check);
  EXPECT_EQ(tasks[1].version.version_id, "v");
}

TEST(KeyPlan, a_new_version_goes_above_marked_versions_of_the_same_second) {
  KeyModel local;
  for (std::size_t count = 1; count <= 100; ++count) {
    const std::vector<SourceVersion> source{{"k", std::to_string(count), 1000}};
    local.execute(plan_key(source, local.listing(), false).back());
    ASSERT_EQ(local.listing().size(), count);
    ASSERT_EQ(local.listing().front().version.version_id, source.front().version_id);
  }
}

TEST(PassLedger, the_cursor_passes_only_whole_keys_whose_orders_have_ended) {
  PassLedger ledger;
  const auto first = ledger.begin();
  const auto second = ledger.begin();
  const auto third = ledger.begin();
  ledger.end(third, {"c", {.versions = 4}});
  EXPECT_FALSE(ledger.take_complete());
  ledger.end(first, {std::nullopt, {.versions = 1}, {}, {{Outcome::skipped}}});
  EXPECT_FALSE(ledger.take_complete());
  ledger.end(second, {"b", {.versions = 2}});
  const Tally complete = ledger.take_complete().value();
  EXPECT_EQ(complete.through_key, "c");
  EXPECT_EQ(complete.counts.versions, 7U);
  EXPECT_EQ(complete.differences.size(), 1U);
  EXPECT_EQ(ledger.difference_count(), 0U);
}

}  // namespace
}  // namespace predastore::copy
