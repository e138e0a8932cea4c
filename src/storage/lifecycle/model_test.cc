// Random rules, writes and stale batches, checked against a direct reading of AWS's rules. Safety:
// every lifecycle action was due at that moment. Liveness: after a day's job, nothing is due.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "env/testing/fakes.h"
#include "lifecycle/testing/lifecycle_fixture.h"

namespace predastore::lifecycle {
namespace {

constexpr auto kModelKeys = std::to_array<const char*>({"a/1", "a/2", "b"});

using History = std::vector<ObjectRecord>;

class LifecycleModel : public LifecycleTest {
 protected:
  std::uint32_t pick(std::uint32_t count) {
    return static_cast<std::uint32_t>(random_->below(count));
  }

  void set_random_rules() {
    std::vector<Rule> rules(1 + pick(3));
    for (Rule& rule : rules) {
      if (pick(3) == 0) rule.filter.prefix = pick(2) == 0 ? "a/" : "b";
      if (pick(3) == 0) rule.filter.tags = {"t=1"};
      if (pick(5) == 0) rule.filter.size_greater_than = 1;
      if (pick(3) == 0)
        rule.expiration = Step{.days = 1 + pick(4)};
      else if (pick(8) == 0)
        rule.expiration = Step{.date_ms = (now_ms_ / meta::kDayMs + pick(4)) * meta::kDayMs};
      else if (rule.filter.tags.empty() && !rule.filter.has_size())
        rule.expires_delete_markers = pick(2) == 0;
      if (pick(4) == 0) continue;
      rule.noncurrent_expiration = Step{.days = 1 + pick(3)};
      if (pick(2) == 0) rule.noncurrent_expiration->newer_versions = 1 + pick(2);
    }
    set_rules(std::move(rules));
  }

  void change_randomly(const std::string& key) {
    ++now_ms_;
    observe(key);
    const History history = versions_of(key);
    const std::uint32_t choice = history.empty() ? 0 : pick(11);
    if (choice < 4) {
      ASSERT_TRUE(put(key, 1 + pick(2)));
      return;
    }
    const std::string id =
        history[pick(static_cast<std::uint32_t>(history.size()))].version_selector();
    // Some of these requests are rejected, for example on a delete marker or without Object Lock.
    meta::ObjectLockChange lock{"b", key, id};
    if (choice == 4) delete_version(key);
    if (choice == 5) delete_version(key, id);
    if (choice == 6) delete_version(key, history.front().version_selector());
    if (choice == 7 || choice == 8)
      (void)run(service().set_tagging("b", key, pick(2) == 0 ? "t=1" : "", soon(), id));
    if (choice == 9) lock.legal_hold = pick(3) == 0 ? LegalHold::on : LegalHold::off;
    if (choice == 10)
      lock.retention = Retention{RetentionMode::compliance, now_ms_ + (1 + pick(4)) * meta::kDayMs};
    if (choice >= 9) (void)run(service().set_object_lock(std::move(lock), soon()));
  }

  bool has_aged(std::int64_t since_ms, std::uint32_t days) const {
    return now_ms_ / meta::kDayMs > since_ms / meta::kDayMs + days;
  }

  // The model's own record of when each version was replaced. Call it after every change.
  void observe(const std::string& key) {
    const History history = versions_of(key);
    for (std::size_t i = 0; i < history.size(); ++i) {
      const auto name = std::pair{key, history[i].position};
      if (i == 0)
        replaced_ms_.erase(name);
      else
        replaced_ms_.try_emplace(name, history[i - 1].last_modified_ms);
    }
  }
  std::int64_t noncurrent_since_ms(const std::string& key, const History& history,
                                   std::size_t index) const {
    const auto found = replaced_ms_.find({key, history[index].position});
    return found != replaced_ms_.end() ? found->second : history[index - 1].last_modified_ms;
  }

  bool is_removable(const std::string& key, const History& history, std::size_t index) const {
    const ObjectRecord& version = history[index];
    const bool is_locked =
        version.lock.legal_hold == LegalHold::on || !has_aged(version.lock.retention.until_ms, 0);
    return std::ranges::any_of(rules_.rules, [&](const Rule& rule) {
      const auto tags = version.headers.find(kTaggingHeader);
      if (!key.starts_with(rule.filter.key_prefix()) ||
          (!rule.filter.tags.empty() && tags == version.headers.end()) ||
          (rule.filter.size_greater_than && version.size_bytes <= 1))
        return false;
      if (index > 0) {
        const std::optional<Step>& step = rule.noncurrent_expiration;
        return step && !is_locked && index > step->newer_versions.value_or(0) &&
               has_aged(noncurrent_since_ms(key, history, index), step->days.value_or(0));
      }
      if (version.is_delete_marker && rule.expires_delete_markers == true)
        return has_aged(version.last_modified_ms, 0);
      if (!rule.expiration) return false;
      return rule.expiration->days ? has_aged(version.last_modified_ms, *rule.expiration->days)
                                   : now_ms_ >= rule.expiration->date_ms;
    });
  }

  std::map<std::string, History> snapshot() {
    std::map<std::string, History> histories;
    for (const char* key : kModelKeys) {
      observe(key);
      histories[key] = versions_of(key);
    }
    return histories;
  }

  void check_safety(const std::map<std::string, History>& before) {
    for (const auto& [key, history] : before) {
      const History after = versions_of(key);
      const auto has = [](const History& versions, const ObjectRecord& wanted) {
        return std::ranges::count(versions, wanted.position, &ObjectRecord::position) > 0;
      };
      const bool has_new_marker = !after.empty() && !has(history, after.front());
      if (has_new_marker) {
        ASSERT_TRUE(!history.empty() && !history.front().is_delete_marker);
        ASSERT_TRUE(after.front().is_delete_marker && is_removable(key, history, 0)) << key;
      }
      // A job that also scans examines a key twice, the second time with its new marker.
      History marked = history;
      if (has_new_marker) marked.insert(marked.begin(), after.front());
      for (std::size_t i = 0; i < history.size(); ++i) {
        if (has(after, history[i])) continue;
        // In a suspended bucket, the marker replaces the null version.
        if (has_new_marker && after.front().is_null_version() && history[i].is_null_version())
          continue;
        ASSERT_TRUE(is_removable(key, history, i) ||
                    (has_new_marker && is_removable(key, marked, i + 1)))
            << key << " lost version " << i;
        ASSERT_TRUE(i > 0 || after.empty()) << key << " has an older version as its current one";
      }
    }
  }

  void check_liveness() {
    for (const auto& [key, history] : snapshot()) {
      if (!history.empty() && history.front().last_modified_ms >= now_ms_) continue;  // tomorrow
      for (std::size_t i = 0; i < history.size(); ++i) {
        if (i == 0 && history[i].is_delete_marker && history.size() > 1) continue;
        ASSERT_FALSE(is_removable(key, history, i)) << key << " still has version " << i;
      }
    }
  }

  void run_random_day(bool may_change_versioning) {
    for (std::uint32_t count = pick(7); count > 0; --count) change_randomly(kModelKeys[pick(3)]);
    if (pick(10) == 0) set_random_rules();
    if (may_change_versioning && pick(6) == 0) {
      const auto versioning = pick(2) == 0 ? Versioning::enabled : Versioning::suspended;
      ASSERT_TRUE(run(service().set_versioning("b", versioning, soon())));
    }
    advance_days(1);
    if (pick(2) == 0) {
      const auto before = snapshot();
      run_job();
      check_safety(before);
      check_liveness();
      return;
    }
    meta::LifecycleBatch batch = plan();
    for (const meta::LifecycleKeyUpdate& update : batch.keys) {
      for (std::uint32_t count = update.actions.empty() ? 0 : pick(3); count > 0; --count)
        change_randomly(update.key);
    }
    const auto before = snapshot();
    ++now_ms_;
    ASSERT_TRUE(submit(std::move(batch)));
    check_safety(before);
  }

  std::optional<fakes::TestRandom> random_;
  std::map<std::pair<std::string, std::string>, std::int64_t> replaced_ms_;  // by key and position
};

TEST_F(LifecycleModel, only_due_versions_are_removed_and_none_is_forgotten) {
  std::uint64_t executed = 0;
  std::uint64_t skipped = 0;
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_.emplace(seed);
    restart();
    replaced_ms_.clear();
    const bool has_lock = seed % 3 != 0;
    if (has_lock) {
      enable_versioning();
      ASSERT_TRUE(run(service().set_bucket_lock("b", {}, soon())));
    }
    set_random_rules();
    for (int day = 0; day < 40; ++day) ASSERT_NO_FATAL_FAILURE(run_random_day(!has_lock)) << day;
    executed += status().totals.actions();
    skipped += status().totals.actions_skipped;
  }
  EXPECT_GT(executed, 50U);
  EXPECT_GT(skipped, 5U);
}

}  // namespace
}  // namespace predastore::lifecycle
