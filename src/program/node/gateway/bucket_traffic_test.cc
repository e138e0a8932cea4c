#include "node/gateway/bucket_traffic.h"

#include <gtest/gtest.h>

namespace predastore::node {
namespace {

class BucketTrafficTest : public ::testing::Test {
 protected:
  using Values = std::vector<double>;  // ok, client errors, server errors, received, sent

  void request(const std::string& bucket, unsigned status = 200, const char* code = "") {
    traffic_.count({.operation = "PutObject",
                    .code = code,
                    .status = status,
                    .bytes_in = 10,
                    .bytes_out = 1,
                    .bucket = bucket,
                    .has_bucket_permit = status != 403});
  }
  std::map<std::string, Values> series() const {
    admin::MetricsPage page;
    traffic_.describe(page);
    std::map<std::string, Values> found;
    for (const auto& family : page.families()) {
      for (const auto& each : family.metric)
        found[each.label[0].value].push_back(each.counter.value);
    }
    return found;
  }

  BucketTraffic traffic_;
};

TEST_F(BucketTrafficTest, missing_buckets_and_denied_requests_create_no_series) {
  request("invented", 403, "AccessDenied");
  request("deleted", 404, "NoSuchBucket");
  request("data");
  request("data", 403, "AccessDenied");
  request("data", 200, "InternalError");
  const std::map<std::string, Values> expected{{"_other", Values(5)}, {"data", {1, 1, 1, 30, 3}}};
  EXPECT_EQ(series(), expected);
}

TEST_F(BucketTrafficTest, further_buckets_share_one_label_until_others_are_idle) {
  for (std::size_t i = 0; i < BucketTraffic::kBucketsMax + 2; ++i) request(std::to_string(i));
  traffic_.expire(Instant{});
  EXPECT_EQ(series().size(), BucketTraffic::kBucketsMax + 1);
  EXPECT_EQ(series().at("_other")[0], 2);

  request("0");
  request("1", 403, "AccessDenied");
  traffic_.expire(Instant{} + BucketTraffic::kIdleAfter);
  request("new");
  traffic_.expire(Instant{} + 9 * BucketTraffic::kIdleAfter);
  EXPECT_EQ(series().size(), 3U);
  EXPECT_EQ(series().at("0")[0], 2);
  EXPECT_EQ(series().at("new")[0], 1);
}

}  // namespace
}  // namespace predastore::node
