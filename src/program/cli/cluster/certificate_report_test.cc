#include "cli/cluster/certificate_report.h"

#include <gtest/gtest.h>

namespace predastore::cli {
namespace {

StatusAnswer status_with_certificate(std::int64_t days_left, const std::string& response) {
  crypto::Holder presented;
  presented.ends_ms = days_left * 86'400'000;
  CertificateReport report{1000};
  report.add_node("n1", presented, response);
  StatusAnswer answer{R"({"state":"healthy"})", "healthy", {}, {}};
  report.apply_to(answer);
  return answer;
}

TEST(CertificateReport, a_prepared_renewal_is_only_a_warning) {
  const auto answer =
      status_with_certificate(10, R"({"feature_level":6,"certificate_renewal_problem":""})");
  EXPECT_EQ(answer.state, "healthy");
  EXPECT_EQ(answer.warnings.size(), 1U);
}

TEST(CertificateReport, renewal_does_not_wait_for_the_feature_level_to_rise) {
  const char* response =
      R"({"feature_level":5,"upgrade":{"next_level":6},"certificate_renewal_problem":""})";
  EXPECT_EQ(status_with_certificate(10, response).state, "healthy");
}

TEST(CertificateReport, an_overdue_renewal_degrades_the_cluster) {
  for (const char* response :
       {R"({"feature_level":5})", R"({"feature_level":5,"certificate_renewal_problem":""})",
        R"({"feature_level":6,"certificate_renewal_problem":"revoked"})"}) {
    EXPECT_EQ(status_with_certificate(31, response).state, "healthy") << response;
    const auto answer = status_with_certificate(29, response);
    EXPECT_EQ(answer.state, "degraded") << response;
    EXPECT_NE(answer.json.find("overdue"), std::string::npos) << response;
  }
}

TEST(CertificateReport, an_s3_certificate_warns_before_expiry_and_degrades_after_it) {
  const auto before = status_with_certificate(300, R"({"s3_certificate_ends_ms":2000})");
  EXPECT_EQ(before.state, "healthy");
  EXPECT_EQ(before.warnings.size(), 1U);
  EXPECT_EQ(status_with_certificate(300, R"({"s3_certificate_ends_ms":500})").state, "degraded");
}

}  // namespace
}  // namespace predastore::cli
