#include "s3/throttling/account_quota.h"

#include "s3/testing/access_fixture.h"

namespace predastore::s3::testing {
namespace {

class TenantLimits : public AccessFixture {
 protected:
  void limit(access::AccountLimits limits) {
    const access::Edit edit = [limits](access::Transaction& transaction) {
      return access::set_account_limits(transaction, kOtherAccount, limits);
    };
    ASSERT_TRUE(wait(access_->store().change(edit, deadline())));
  }
  unsigned upload(std::string target, std::size_t size_bytes) {
    return status(other_, "PUT", std::move(target), {}, std::string(size_bytes, 'x'));
  }
};

TEST_F(TenantLimits, the_quota_covers_all_buckets_of_one_account) {
  limit({.quota_bytes = 100});
  for (const char* name : {"/one", "/two"}) ASSERT_EQ(status(other_, "PUT", name), 200U);
  EXPECT_EQ(upload("/one/a", 60), 200U);
  EXPECT_EQ(upload("/two/a", 41), 403U);
  EXPECT_EQ(upload("/two/a", 40), 200U);
  EXPECT_EQ(status(root_, "PUT", "/bucket/large", {}, std::string(200, 'x')), 200U);
  EXPECT_EQ(status(other_, "DELETE", "/one/a"), 204U);
  EXPECT_EQ(upload("/two/b", 60), 200U);
}

TEST_F(TenantLimits, a_disabled_account_serves_no_caller) {
  ASSERT_EQ(status(other_, "PUT", "/one"), 200U);
  ASSERT_EQ(upload("/one/a", 1), 200U);
  ASSERT_EQ(status(other_, "DELETE", "/one?publicAccessBlock"), 204U);
  const std::string everyone =
      policy_of(statement("Allow", "s3:GetObject", "one/*", R"("Principal": "*")"));
  ASSERT_LT(status(other_, "PUT", "/one?policy", {}, everyone), 300U);
  for (const bool is_disabled : {true, false}) {
    limit({is_disabled});
    for (const access::TestKey& caller : {other_, root_, anonymous_})
      EXPECT_EQ(status(caller, "GET", "/one/a"), is_disabled ? 403U : 200U);
  }
}

}  // namespace
}  // namespace predastore::s3::testing
