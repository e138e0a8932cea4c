#include "admin/buckets/declared_storage.h"

#include "access/testing/access_fixture.h"

namespace predastore::admin {
namespace {

// Three nodes. The pool hdd is on all of them, and ssd on one.
class DeclaredStorageTest : public access::AccessFixture {
 protected:
  DeclaredStorageTest() {
    for (const auto& [name, nodes] : {std::pair{"hdd", 3U}, std::pair{"ssd", 1U}}) {
      RingRecord ring = topology().ring;
      ring.pool = Pool::parse(name).value();
      ring.slots.resize(nodes);
      EXPECT_TRUE(run(meta_.service().new_ring(RingEpoch{0}, ring, soon())));
    }
  }

  Result<api::AppliedChanges> apply(std::string_view json, bool is_dry_run = false) {
    api::Manifest manifest{.dry_run = is_dry_run};
    EXPECT_TRUE(decode_json(json, manifest, {.is_strict = true}));
    return run(apply_manifest(target_, manifest));
  }
  meta::Topology topology() { return run(meta_.service().topology(soon())).value(); }
  std::string pool_of(const std::string& bucket) {
    const auto found = run(meta_.service().get_bucket(bucket, soon()));
    return found ? found->pool.name() : "";
  }

  ApplyTarget target_{env_, meta_.service(), here_.cache(), RsConfig{2, 1}, "us-east-1"};
};

TEST_F(DeclaredStorageTest, the_preview_matches_the_changes_and_a_repetition_has_none) {
  ASSERT_TRUE(apply(R"({"buckets": {"old": {}}})"));
  const char* file = R"({
      "buckets": {"old": {"pool": "hdd"}, "hot": {"pool": "default", "rs": "1+2"}, "any": {}},
      "classes": {"STANDARD_IA": {"pool": "hdd"}},
      "pools": {"default": {"overflow": "hdd"}, "hdd": {"new_buckets": true}}})";
  const api::AppliedChanges preview = apply(file, true).value();
  EXPECT_EQ(preview.changes.size(), 6U);
  EXPECT_EQ(encode_json(apply(file).value()), encode_json(preview));
  EXPECT_EQ(pool_of("old") + pool_of("hot") + pool_of("any"), "hdddefaulthdd");
  EXPECT_EQ(topology().classes.at(0).pool, topology().pools.overflow.at(Pool{}));
  EXPECT_TRUE(apply(file)->changes.empty());
}

TEST_F(DeclaredStorageTest, a_choice_that_does_not_fit_changes_nothing) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"("buckets": {"new": {"pool": "tape"}})", "unknown pool tape"},
      {R"("buckets": {"new": {"pool": "hdd", "rs": "4+2"}})", "needs 6"},
      {R"("buckets": {"new": {"pool": "ssd", "rs": "1+0"}})", "force = true"},
      {R"("pools": {"default": {"overflow": "ssd"}})", "needs 3"},
      {R"("pools": {"default": {"overflow": "hdd"}, "hdd": {"overflow": "default"}})", "cycle"}};
  for (const auto& [entries, text] : cases) {
    const Error error =
        apply(R"({"classes": {"GLACIER_IR": {"pool": "hdd"}},)" + entries + "}").error();
    EXPECT_EQ(error.code, ErrorCode::InvalidArgument);
    EXPECT_NE(error.detail.find(text), std::string::npos) << error.detail;
  }
  EXPECT_TRUE(topology().classes.empty());
  EXPECT_EQ(pool_of("new"), "");
  EXPECT_TRUE(apply(R"({"buckets": {"new": {"pool": "ssd", "rs": "1+0", "force": true}}})"));
  EXPECT_EQ(pool_of("new"), "ssd");
}

TEST_F(DeclaredStorageTest, one_file_reverses_an_overflow) {
  ASSERT_TRUE(apply(R"({"pools": {"hdd": {"overflow": "default"}}})"));
  ASSERT_TRUE(apply(R"({"pools": {"default": {"overflow": "hdd"}, "hdd": {"overflow": "none"}}})"));
  EXPECT_EQ(topology().pools.overflow.size(), 1U);
  EXPECT_EQ(topology().pools.overflow.at(Pool{}).name(), "hdd");
}

}  // namespace
}  // namespace predastore::admin
