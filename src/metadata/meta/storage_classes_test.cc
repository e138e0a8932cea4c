#include <gtest/gtest.h>

#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

class StorageClasses : public MetaTest {
 protected:
  StorageClasses() {
    TestMetaOptions options;
    options.node_count = 5;
    options.limits.inline_max_bytes = 4096;
    start(options);
  }
  Result<void> set_rs(const std::string& name, std::optional<RsConfig> rs) {
    return run(service().set_storage_class({{name, rs}, true, false}, soon()));
  }
  Result<void> set_compression(const std::string& name, Compression compression) {
    return run(service().set_storage_class({{name, {}, compression}, false, true}, soon()));
  }
  Topology topology() { return run(service().topology(soon())).value(); }
};

TEST_F(StorageClasses, override_only_the_settings_that_are_set) {
  ASSERT_TRUE(set_rs("STANDARD_IA", RsConfig{2, 3}));
  ASSERT_TRUE(set_compression("GLACIER_IR", Compression::zstd));
  const WriteContext standard = in_storage_class(context(), "STANDARD");
  EXPECT_EQ(standard.bucket.rs, (RsConfig{2, 1}));
  EXPECT_EQ(standard.inline_max_bytes, 4096U);
  const WriteContext wide = in_storage_class(context(), "STANDARD_IA");
  EXPECT_EQ(wide.bucket.rs, (RsConfig{2, 3}));
  EXPECT_EQ(wide.compression, standard.compression);
  EXPECT_EQ(wide.inline_max_bytes, 0U) << "five voters tolerate only two failures";
  const WriteContext compressed = in_storage_class(context(), "GLACIER_IR");
  EXPECT_EQ(compressed.bucket.rs, standard.bucket.rs);
  EXPECT_EQ(compressed.compression, Compression::zstd);
  EXPECT_EQ(compressed.inline_max_bytes, 4096U);
}

TEST_F(StorageClasses, are_changed_setting_by_setting_and_removed_without_any) {
  ASSERT_TRUE(set_rs("STANDARD_IA", RsConfig{3, 2}));
  ASSERT_TRUE(set_compression("STANDARD_IA", Compression::lz4));
  EXPECT_EQ(topology().classes.at(0),
            (predastore::StorageClass{"STANDARD_IA", RsConfig{3, 2}, Compression::lz4}));
  ASSERT_TRUE(set_rs("STANDARD_IA", std::nullopt));
  ASSERT_TRUE(set_compression("STANDARD_IA", Compression::by_default));
  EXPECT_TRUE(topology().classes.empty());
}

TEST_F(StorageClasses, invalid_names_and_schemes_change_nothing) {
  for (const char* name : {"STANDARD", "GLACIER", "DEEP_ARCHIVE", "standard_ia", ""})
    EXPECT_EQ(code_of(set_rs(name, RsConfig{2, 1})), ErrorCode::InvalidArgument) << name;
  EXPECT_EQ(code_of(set_rs("STANDARD_IA", RsConfig{17, 1})), ErrorCode::InvalidArgument);
  EXPECT_EQ(code_of(set_rs("STANDARD_IA", RsConfig{4, 2})), ErrorCode::Conflict);
  EXPECT_TRUE(topology().classes.empty());
}

TEST_F(StorageClasses, keep_the_ring_from_shrinking_below_their_scheme) {
  ASSERT_TRUE(set_rs("STANDARD_IA", RsConfig{3, 2}));
  RingRecord ring = topology().ring;
  ring.slots.pop_back();
  EXPECT_EQ(run(service().new_ring(ring.epoch, ring, soon())).error().detail,
            "the storage class STANDARD_IA needs 5 nodes, the ring would have 4");
  ASSERT_TRUE(set_rs("STANDARD_IA", RsConfig{2, 2}));
  EXPECT_TRUE(run(service().new_ring(ring.epoch, ring, soon())));
}

}  // namespace
}  // namespace predastore::meta
