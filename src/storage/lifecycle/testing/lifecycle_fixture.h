#pragma once

#include <string>
#include <utility>
#include <vector>

#include "lifecycle/job.h"
#include "meta/testing/meta_fixture.h"

namespace predastore::lifecycle {

inline constexpr std::int64_t kTestMidnightMs = 20'000 * meta::kDayMs;

inline Rule expiration_rule(std::uint32_t days, std::string prefix = {}) {
  return {.id = "expire " + prefix, .filter = {.prefix = prefix}, .expiration = Step{.days = days}};
}
inline Rule noncurrent_rule(std::uint32_t days, std::optional<std::uint32_t> newer = {}) {
  return {.id = "noncurrent", .noncurrent_expiration = Step{.days = days, .newer_versions = newer}};
}

// Real metadata and the real job, with a wall clock that the test sets.
class LifecycleTest : public meta::MetaTest {
 protected:
  LifecycleTest() { restart(); }

  void restart(FeatureLevel level = kBuildFeatureLevel) {
    meta::TestMetaOptions options;
    options.feature_level = level;
    options.stamp_time = [this] { return WallTime{std::chrono::milliseconds{now_ms_}}; };
    start(std::move(options));
  }
  meta::LifecycleClient client() { return meta::LifecycleClient{service()}; }
  meta::LifecycleStatus status() {
    return run(client().status(meta::LifecycleDetail::keys_due, soon())).value();
  }
  void set_rules(std::vector<Rule> rules, const std::string& bucket = "b") {
    rules_ = Configuration{std::move(rules)};
    ASSERT_TRUE(run(client().set_rules(rules_change(bucket, rules_), soon())));
  }
  void enable_versioning() {
    ASSERT_TRUE(run(service().set_versioning("b", Versioning::enabled, soon())));
  }
  void advance_days(std::int64_t days) {
    now_ms_ += days * meta::kDayMs;
    ASSERT_TRUE(run(client().advance_safe_time(soon())));
  }

  Result<void> try_job() {
    EXPECT_TRUE(run(client().start_job(soon())));
    jobs::JobRunnerOptions options;
    options.bytes_per_second = 0;
    jobs::JobRunner runner{host_.environment(), options, service(), [] { return true; }};
    jobs::JobControl control{runner, run(service().jobs(soon())).value().back()};
    LifecycleJob job{host_.environment(), service(), transitioner_};
    return run(job.run(&control));
  }
  // Returns the number of keys that the job examined.
  std::uint64_t run_job() {
    const std::uint64_t before = status().totals.keys_examined;
    const Result<void> done = try_job();
    EXPECT_TRUE(done) << done.error().to_string();
    return status().totals.keys_examined - before;
  }
  std::uint64_t run_day() {
    advance_days(1);
    return run_job();
  }

  std::vector<ObjectRecord> versions_of(const std::string& key) {
    meta::VersionQuery query{.bucket = "b", .prefix = key, .is_single_key = true};
    const meta::VersionPage page = run(service().list_versions(std::move(query), soon())).value();
    std::vector<ObjectRecord> records;
    for (const meta::ListedVersion& listed : page.versions) records.push_back(listed.record);
    return records;
  }
  void delete_version(const std::string& key, const std::string& version_id = {}) {
    std::vector<meta::VersionToDelete> entries{{key, version_id}};
    ASSERT_TRUE(run(service().delete_versions("b", std::move(entries), soon())));
  }
  void create_upload(const std::string& key) {
    meta::UploadRecord upload;
    upload.bucket = "b";
    upload.key = key;
    ASSERT_TRUE(run(service().create_upload(std::move(upload), soon())));
  }

  // What the job would submit for the due keys, so that a test can change them in between.
  meta::LifecycleBatch plan() {
    const meta::LifecyclePage page = run(client().next_page("b", soon())).value();
    meta::LifecycleBatch batch{page.basis};
    for (const meta::LifecycleKey& key : page.keys) {
      KeyEvaluator evaluator{
          rules_, key.key, {page.versioning, page.basis.calendar, page.safe_time_ms}};
      for (const ObjectRecord& version : key.versions) evaluator.add_version(version);
      evaluator.finish();
      const std::vector<Action> actions = evaluator.take_actions();
      batch.keys.push_back({key.key,
                            {actions.begin(), actions.end()},
                            evaluator.newer(),
                            key.row,
                            evaluator.next_due_ms()});
    }
    batch.ends_scan = page.ends_scan;
    return batch;
  }
  Result<meta::LifecycleCounts> submit(meta::LifecycleBatch batch) {
    return run(client().apply(std::move(batch), soon()));
  }

  std::int64_t now_ms_ = kTestMidnightMs + meta::kDayMs / 2;
  Configuration rules_;
  Transitioner transitioner_;
};

}  // namespace predastore::lifecycle
