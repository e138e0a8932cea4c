#include "cluster/identity/certificate_schedule.h"

#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

class CertificateScheduleTest : public ::testing::Test {
 protected:
  std::int64_t day(std::int64_t number) const { return expiry_ms_ + ((number - 365) * 86'400'000); }

  crypto::CertificateAuthority ca_ = *crypto::CertificateAuthority::create(ClusterId{});
  crypto::CertificatePair issued_ = *ca_.issue(NodeId{1}, {});
  std::int64_t expiry_ms_ = crypto::holder_of(issued_.cert_pem)->ends_ms;
  CertificateSchedule schedule_{issued_, ca_.cert_pem()};
};

TEST_F(CertificateScheduleTest, the_certificate_stays_valid_for_years) {
  for (std::int64_t today = 0; today < 1500; today += 7) {
    const auto presented = crypto::holder_of(schedule_.select(day(today)).cert_pem);
    ASSERT_GE(presented->ends_ms, day(today + 1)) << today;
    ASSERT_EQ(presented->is_self_renewed, today > 364) << today;
  }
}

TEST_F(CertificateScheduleTest, a_corrected_clock_restores_the_ca_issued_certificate) {
  EXPECT_NE(schedule_.select(day(5000)).cert_pem, issued_.cert_pem);
  EXPECT_EQ(schedule_.select(day(1)).cert_pem, issued_.cert_pem);
}

TEST_F(CertificateScheduleTest, a_failure_is_reported_months_before_expiry) {
  CertificateSchedule schedule{issued_,
                               crypto::CertificateAuthority::create(ClusterId{})->cert_pem()};
  EXPECT_EQ(schedule.select(day(250)).cert_pem, issued_.cert_pem);
  EXPECT_FALSE(schedule.failure().empty());
}

}  // namespace
}  // namespace predastore::cluster
