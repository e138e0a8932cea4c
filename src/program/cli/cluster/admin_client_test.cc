#include "cli/cluster/admin_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::cli {
namespace {

TEST(AdminAnswer, only_an_unknown_route_suggests_an_upgrade) {
  AdminAnswer answer;
  answer.status = 404;
  answer.body = R"({"error":"no such admin API path: /v1/kms/recovery"})";
  EXPECT_THAT(answer.message(), testing::EndsWith("/v1/kms/recovery). Upgrade all nodes first"));
  answer.body = R"({"error":"NotFound: no such bucket"})";
  EXPECT_EQ(answer.message(), "no such bucket");
}

}  // namespace
}  // namespace predastore::cli
