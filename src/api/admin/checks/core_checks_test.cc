#include "admin/checks/core_checks.h"

#include <gtest/gtest.h>

#include "cluster/testing/reports.h"

namespace predastore::admin {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;

// Of a node other than the one that runs the check, at the end of day 1.
std::string severity_of(cluster::CertificateState state, FeatureLevel level = kBuildFeatureLevel,
                        FeatureLevel next = FeatureLevel::first) {
  cluster::ClusterReport report = cluster::three_nodes();
  report.state.emplace().feature_level = level;
  report.upgrade.next = next;
  report.nodes[1].own = cluster::SelfReport{.certificates = std::move(state)};
  const std::vector<Finding> findings = check_nodes(report, WallTime{24h}).findings;
  if (findings.empty()) return "none";
  EXPECT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].cause.node, "n2");
  return findings[0].is_warning ? "warning" : "error";
}

TEST(CertificateCheck, a_prepared_renewal_is_only_a_warning) {
  EXPECT_EQ(severity_of({.ends_ms = 10 * kDayMs}), "warning");
  EXPECT_EQ(severity_of({.ends_ms = 10 * kDayMs}, FeatureLevel::fifth, FeatureLevel::sixth),
            "warning");
}

TEST(CertificateCheck, an_overdue_renewal_is_an_error) {
  EXPECT_EQ(severity_of({.ends_ms = 32 * kDayMs, .renewal_problem = "revoked"}), "none");
  EXPECT_EQ(severity_of({.ends_ms = 30 * kDayMs, .renewal_problem = "revoked"}), "error");
  EXPECT_EQ(severity_of({.ends_ms = 30 * kDayMs}, FeatureLevel::fifth), "error");
}

TEST(CertificateCheck, an_s3_certificate_is_a_warning_before_expiry_and_an_error_after_it) {
  EXPECT_EQ(severity_of({.s3_ends_ms = 20 * kDayMs}), "none");
  EXPECT_EQ(severity_of({.s3_ends_ms = 2 * kDayMs}), "warning");
  EXPECT_EQ(severity_of({.s3_ends_ms = 1}), "error");
}

}  // namespace
}  // namespace predastore::admin
