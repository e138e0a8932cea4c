#include <gtest/gtest.h>

#include <set>
#include <string>

#include "meta/client/requests.h"
#include "meta/service/meta_proxy.h"
#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

class MetaClient : public MetaTest {};

TEST_F(MetaClient, a_request_needs_only_its_table_row) {
  pb::StartJob command;
  command.set_kind(static_cast<std::uint32_t>(JobKind::rebalance));
  const pb::Job job = run(service().submit(command, soon())).value();
  const pb::JobList list = run(service().fetch(pb::ListJobs{}, soon())).value();
  ASSERT_EQ(list.jobs_size(), 1);
  EXPECT_EQ(list.jobs(0).id(), job.id());
  EXPECT_EQ(code_of(run(service().submit(command, soon()))), ErrorCode::AlreadyExists);
}

TEST_F(MetaClient, an_operation_is_unsupported_until_the_cluster_has_its_level) {
  TestMetaOptions options;
  options.feature_level = kLowestServedLevel;
  start(options);
  const auto require = [this] {
    return run(service().require_level(kBuildFeatureLevel, "Test", soon()));
  };
  EXPECT_EQ(code_of(require()), ErrorCode::Unsupported);
  EXPECT_EQ(service().known_level(), kLowestServedLevel);

  ASSERT_TRUE(run(service().raise_feature_level(kLowestServedLevel, kBuildFeatureLevel, soon())));
  EXPECT_TRUE(require());
  EXPECT_EQ(service().known_level(), kBuildFeatureLevel);
}

TEST_F(MetaClient, a_change_through_a_proxy_invalidates_the_write_context_for_all_loops) {
  TestMetaOptions options;
  options.write_context_cache = 1h;
  start(options);
  const Environment env = host_.environment();
  MetaProxy proxy{env, env.executor, meta_->service(), &meta_->state()};
  EXPECT_EQ(context().bucket.quota_bytes, 0U);
  ASSERT_TRUE(run(proxy.set_bucket_options({"b", {}, {}, 7}, soon())));
  EXPECT_EQ(context().bucket.quota_bytes, 7U);
  ASSERT_TRUE(run(service().delete_bucket("b", soon())));
  EXPECT_EQ(code_of(run(proxy.write_context("b", soon()))), ErrorCode::NotFound);
}

TEST(MetaQueryTable, every_query_has_a_row) {
#define PREDA_ROW(Request, field, ...) #field,
  const std::set<std::string> rows{PREDA_META_QUERIES(PREDA_ROW) "state_hash"};
#undef PREDA_ROW
  const auto* body = pb::Query::descriptor()->FindOneofByName("body");
  for (int i = 0; i < body->field_count(); ++i)
    EXPECT_TRUE(rows.contains(body->field(i)->name())) << body->field(i)->name();
}

}  // namespace
}  // namespace predastore::meta
