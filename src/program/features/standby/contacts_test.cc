#include <gtest/gtest.h>

#include "access/testing/access_fixture.h"
#include "features/standby/status.h"

namespace predastore::features {
namespace {

using standby::Condition;

// The fixture's cluster is the source.
class StandbyContacts : public access::AccessFixture {
 protected:
  Result<void> send(const standby::Report& sent) {
    return run(standby::record_contact(&meta_.service(), encode_json(sent), soon()));
  }
  void report(Condition condition) { send({"ab", 1, condition}).value(); }
  void watch(Duration time) {
    for (; time > 0s; time -= standby::SilenceDetector::kInterval) {
      advance(standby::SilenceDetector::kInterval);
      run(detector_.check(&meta_.service(), soon())).value();
    }
  }
  std::string summary() {
    const Standbys standbys = run(fetch_standbys(&meta_.service(), soon())).value();
    std::string text = standbys.empty() ? "none" : standbys.front().state;
    for (const cluster::Problem& finding : judge_standbys(standbys).problems)
      text += finding.is_warning() ? " warning" : " degraded";
    return text;
  }

  standby::SilenceDetector detector_;
};

TEST_F(StandbyContacts, a_new_leader_continues_to_count_the_silence) {
  report(Condition::following);
  watch(90s);
  detector_ = {};
  watch(90s);
  EXPECT_EQ(summary(), "silent degraded");
}

TEST_F(StandbyContacts, silence_degrades_the_source_until_a_report_or_the_operator_ends_it) {
  for (int round = 0; round < 2; ++round) {
    report(Condition::following);
    watch(170s);
    EXPECT_EQ(summary(), "following");
    watch(10s);
    EXPECT_EQ(summary(), "silent degraded");
  }
  run(standby::forget_contact(&meta_.service(), "ab", soon())).value();
  EXPECT_EQ(summary(), "none");
}

TEST_F(StandbyContacts, the_downtime_of_the_source_is_no_alarm_unless_the_standby_stays_behind) {
  report(Condition::following);
  advance(20min);
  watch(30s);
  EXPECT_EQ(summary(), "following");
  report(Condition::failing);
  report(Condition::lagging);
  EXPECT_EQ(summary(), "failing");
  watch(1min);
  report(Condition::lagging);
  EXPECT_EQ(summary(), "lagging degraded");
  report(Condition::following);
  EXPECT_EQ(summary(), "following");
}

TEST_F(StandbyContacts, a_standby_that_stops_for_changing_reasons_degrades_the_source) {
  for (int i = 0; i < 7; ++i) {
    report(i % 2 == 0 ? Condition::failing : Condition::lagging);
    watch(10s);
  }
  EXPECT_EQ(summary(), "failing degraded");
  for (const Condition each : {Condition::following, Condition::paused, Condition::lagging})
    report(each);
  EXPECT_EQ(summary(), "lagging degraded");
}

TEST_F(StandbyContacts, a_late_report_does_not_revive_a_standby_that_has_ended) {
  report(Condition::ended);
  report(Condition::paused);
  EXPECT_EQ(summary(), "none");
  send({"ab", 2, Condition::copying}).value();
  EXPECT_EQ(summary(), "copying warning");
  send({"ab", 2, Condition::ended}).value();
  watch(3min);
  EXPECT_TRUE(run(standby::kContacts.list(meta_.service(), soon())).value().empty());
}

TEST_F(StandbyContacts, a_restored_record_does_not_degrade_the_source) {
  report(Condition::paused);
  advance(1s);
  const std::int64_t now_ms = clock_.wall_now().time_since_epoch().count();
  run(meta::settings::kRecoveredMs.put(meta_.service(), now_ms, soon())).value();
  EXPECT_EQ(summary(), "unknown");
  watch(3min);
  EXPECT_EQ(summary(), "silent warning");
  report(Condition::paused);
  EXPECT_EQ(summary(), "paused degraded");
}

TEST_F(StandbyContacts, repeated_malformed_and_excess_reports_store_nothing) {
  for (int i = 10; i < 74; ++i) send({std::to_string(i)}).value();
  const std::size_t entries = meta_.replica().log.size();
  EXPECT_TRUE(send({"10"}));
  EXPECT_FALSE(send({.id = "10", .complete_until_ms = -1}));
  EXPECT_EQ(send({"not hex"}).error().detail, "The report is malformed.");
  EXPECT_FALSE(send({"ab"}));
  EXPECT_EQ(meta_.replica().log.size(), entries);
}

}  // namespace
}  // namespace predastore::features
