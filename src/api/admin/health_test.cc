#include "admin/health.h"

#include <gtest/gtest.h>

#include "admin/status.h"
#include "cluster/testing/reports.h"

namespace predastore::admin {
namespace {

constexpr cluster::Advice kQueueAdvice{"queue", "Empty the queue.", "queue ls --node {0}"};

api::Status status_with(const FeatureHealth& health) {
  const cluster::ClusterReport report = cluster::three_nodes();
  return status_body(report, judge_with_features(report, {FeatureHealth{}, health}));
}

TEST(FeatureFindings, have_their_own_advice_and_do_not_reduce_the_failure_tolerance) {
  for (const bool is_warning : {true, false}) {
    const Finding finding{{.node = "n2", .advice = &kQueueAdvice}, "the queue is full", is_warning};
    const api::Status status = status_with({.findings = {finding}});
    EXPECT_EQ(status.state, is_warning ? "healthy" : "degraded");
    EXPECT_EQ(status.failures_left, 1U);
    ASSERT_EQ(status.problems.size(), 1U);
    EXPECT_EQ(status.problems[0].code, "queue");
    EXPECT_EQ(status.problems[0].command, "predastore queue ls --node n2");
  }
}

TEST(FeatureFindings, no_failure_is_promised_that_would_lose_the_last_copy) {
  FeatureHealth health;
  health.copies = {2, {{.advice = &kQueueAdvice}, "too few copies"}};
  EXPECT_EQ(status_with(health).state, "healthy");
  health.copies->count = 1;
  const api::Status status = status_with(health);
  EXPECT_EQ(status.failures_left, 0U);
  EXPECT_EQ(status.problems.at(0).code, "queue");
  EXPECT_TRUE(status.readable);
  health.blocks_reads = true;
  EXPECT_FALSE(status_with(health).readable);
}

TEST(FeatureFindings, a_check_that_cannot_run_is_unknown) {
  for (const bool guards_data : {false, true}) {
    cluster::ClusterReport report = cluster::three_nodes();
    const auto features = collect_results(
        report, {{{"backups", {}, guards_data}, make_error(ErrorCode::Io, "disk error")},
                 {{"newer feature", {}}, make_error(ErrorCode::Unsupported, "low level")},
                 {{"targets", {}}, FeatureHealth{.unknown = {"no response"}}}});
    const api::Status status = status_body(report, judge_with_features(report, features));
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
