#include "access/bucket/account_usage.h"

#include "access/testing/access_fixture.h"
#include "base/reason.h"

namespace predastore::access {
namespace {

using AccountUsageTest = AccessFixture;

TEST_F(AccountUsageTest, an_upload_in_flight_counts_until_it_fails) {
  AccountUsage usage;
  QuotaHold second{usage, clock_, meta_.service(), "root", 100};
  {
    QuotaHold first{usage, clock_, meta_.service(), "root", 100};
    ASSERT_TRUE(run(first.resize(60, soon())));
    advance(1min);
    EXPECT_EQ(reason_of(run(second.resize(41, soon()))), Reason::quota_exceeded);
    EXPECT_TRUE(run(second.resize(40, soon())));
    EXPECT_TRUE(run(first.resize(60, soon())));
  }
  EXPECT_TRUE(run(second.resize(100, soon())));
}

}  // namespace
}  // namespace predastore::access
