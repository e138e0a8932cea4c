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

TEST(AdminAnswer, an_empty_argument_is_not_mistaken_for_an_old_server) {
  for (const std::string path : {"/nodes//drain", "/nodes/"}) {
    AdminAnswer answer;
    answer.status = 404;
    answer.body = R"({"error":"no such admin API path: )" + path + R"("})";
    EXPECT_THAT(answer.message(), testing::StartsWith("an argument is empty")) << path;
  }
}

}  // namespace
}  // namespace predastore::cli
