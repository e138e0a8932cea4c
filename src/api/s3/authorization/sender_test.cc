#include "meta/client/requests.h"
#include "meta/settings.h"
#include "s3/testing/access_fixture.h"
#include "s3wire/lineage.h"

namespace predastore::s3 {
namespace {

class ReplicaSender : public testing::AccessFixture {
 protected:
  void SetUp() override {
    AccessFixture::SetUp();
    meta::pb::SetReplication command;
    command.set_bucket("bucket");
    command.set_document("<ReplicationConfiguration/>");
    command.add_destinations()->set_target("target");
    command.add_rules();
    const meta::WriteDeadline until{deadline()};
    ASSERT_TRUE(wait(meta_->service().submit(std::move(command), until)));
  }
  unsigned put_replica(const std::string& statements) {
    const auto user = add_user(testing::statement("Allow", "s3:PutObject", "*") + statements);
    return status(user, "PUT", "/bucket/replica",
                  {{kReplicaHeader, "true"}, {"x-amz-meta-predastore-source", "elsewhere"}},
                  "data");
  }
  static std::string also(std::string_view effect, std::string_view action) {
    return "," + testing::statement(effect, action, "*");
  }

  const std::string reads_ = also("Allow", "s3:GetObject") + also("Allow", "s3:ListBucket");
};

TEST_F(ReplicaSender, needs_the_permission_in_a_new_cluster) {
  EXPECT_EQ(put_replica(reads_), 403U);
  EXPECT_EQ(put_replica(also("Allow", "s3:ReplicateObject")), 200U);
}

TEST_F(ReplicaSender, only_a_writer_gets_the_position_of_the_cluster) {
  const auto gets_position = [this](const std::string& more) {
    const auto user = add_user(testing::statement("Allow", "s3:ListBucket", "*") + more);
    const auto answer = send_as(user, "HEAD", "/bucket", {{kLineageHeader, "true"}});
    EXPECT_EQ(answer.status, 200U);
    return answer.headers.find(kTimelineHeader) != nullptr;
  };
  EXPECT_FALSE(gets_position(""));
  EXPECT_TRUE(gets_position(also("Allow", "s3:PutObject")));
}

TEST_F(ReplicaSender, keeps_working_in_a_cluster_that_was_created_without_the_setting) {
  ASSERT_TRUE(wait(meta::settings::kStrictSenders.clear(meta_->service(), deadline())));
  EXPECT_EQ(put_replica(reads_), 200U);
  EXPECT_EQ(put_replica(""), 403U);
  EXPECT_EQ(put_replica(reads_ + also("Deny", "s3:ReplicateObject")), 403U);
}

}  // namespace
}  // namespace predastore::s3
