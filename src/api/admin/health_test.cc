#include "admin/health.h"

#include <gtest/gtest.h>

#include "admin/status.h"
#include "cluster/testing/reports.h"

namespace predastore::admin {
namespace {

constexpr cluster::Advice kQueueAdvice{"queue", "Empty the queue.", "queue ls --node {0}"};

api::Status status_with(const cluster::Health& health) {
  const cluster::ClusterReport report = cluster::three_nodes();
  return status_body(report, judge(report, health));
}

TEST(FeatureFindings, have_their_own_advice_and_do_not_reduce_the_failure_tolerance) {
  for (const bool is_warning : {true, false}) {
    cluster::Health health;
    health.add(kQueueAdvice, is_warning, "the queue is full", {"n2"});
    const api::Status status = status_with(health);
    EXPECT_EQ(status.state, is_warning ? "healthy" : "degraded");
    EXPECT_EQ(status.may_fail, "any 1 node");
    ASSERT_EQ(status.problems.size(), 1U);
    EXPECT_EQ(status.problems[0].code, "queue");
    EXPECT_EQ(status.problems[0].command, "predastore queue ls --node n2");
  }
}

TEST(FeatureFindings, no_failure_is_promised_that_would_lose_the_last_copy) {
  const auto with_key = [](int spare, std::vector<cluster::Holder> holders) {
    return status_with({.needs = {{cluster::NeedKind::key, spare, std::move(holders)}}});
  };
  EXPECT_EQ(with_key(1, {{NodeId{1}}, {NodeId{2}}}).failures_left, 1U);
  const api::Status status = with_key(0, {{NodeId{1}}});
  EXPECT_EQ(status.failures_left, 0U);
  EXPECT_EQ(status.tolerance.value().node.limit, "key");
  EXPECT_TRUE(status.readable);
  EXPECT_FALSE(with_key(-1, {}).readable);
  EXPECT_EQ(with_key(-1, {}).state, "degraded");
}

TEST(FeatureFindings, a_check_that_cannot_run_is_unknown) {
  for (const bool guards_data : {false, true}) {
    const cluster::ClusterReport report = cluster::three_nodes();
    FeatureHealth partial;
    partial.unknown = {"no response"};
    const auto features = combine_results(
        report, {{{"backups", {}, guards_data}, make_error(ErrorCode::Io, "disk error")},
                 {{"newer feature", {}}, make_error(ErrorCode::Unsupported, "low level")},
                 {{"targets", {}}, partial}});
    const api::Status status = status_body(report, judge(report, features));
    EXPECT_EQ(status.state, "degraded");
    EXPECT_EQ(status.failures_left, guards_data ? 0U : 1U);
    std::vector<std::string> unknown;
    for (const api::Problem& problem : status.problems) {
      if (problem.severity == "unknown") unknown.push_back(problem.resource);
    }
    EXPECT_EQ(unknown, (std::vector<std::string>{"backups", "targets"}));
  }
}

}  // namespace
}  // namespace predastore::admin
