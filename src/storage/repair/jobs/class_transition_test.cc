#include "repair/jobs/class_transition.h"

#include <gtest/gtest.h>

#include "repair/jobs/part_mover.h"
#include "repair/testing/job_fixture.h"

namespace predastore::repair::job_testing {
namespace {

class ClassTransitionTest : public JobTest {
 protected:
  Result<std::uint64_t> move(const ObjectRecord& version, const std::string& storage_class,
                             std::uint64_t lifecycle_generation = 0) {
    jobs::JobControl control = claimed();
    return run(transition_version(cluster_.env(), &meta(), &chunks_, &control,
                                  {"b", "k", version, storage_class, lifecycle_generation}));
  }
  std::string class_of(const std::string& version_id = {}) {
    return storage_class_of(find("k", version_id).record.headers);
  }
};

TEST_F(ClassTransitionTest, a_locked_noncurrent_version_changes_only_its_class_and_chunks) {
  enable_versioning();
  ASSERT_TRUE(run(meta().set_bucket_lock("b", {RetentionMode::compliance, 1, 0}, soon())));
  ASSERT_TRUE(set_class("STANDARD_IA", RsConfig{3, 2}, Compression::zstd));
  ObjectRecord expected = put("k", {kChunkBytes + 1, 500}, 1);
  ASSERT_EQ(expected.lock.retention.mode, RetentionMode::compliance);
  put("k", {100}, 9);
  EXPECT_EQ(move(expected, "STANDARD_IA").value(), kChunkBytes + 501);
  remove_garbage();
  expect_scheme("k", {3, 2}, expected.version_id);
  expect_bytes("k", bytes_of(kChunkBytes + 1, 2) + bytes_of(500, 3), expected.version_id);
  const ObjectRecord moved = find("k", expected.version_id).record;
  expected.headers[kStorageClassHeader] = "STANDARD_IA";
  for (std::size_t i = 0; i < 2; ++i) expected.parts[i].object_id = moved.parts[i].object_id;
  EXPECT_EQ(moved, expected);
  expect_scheme("k", {2, 1});
  EXPECT_EQ(class_of(), "STANDARD");
}

TEST_F(ClassTransitionTest, data_is_rewritten_only_for_another_scheme_or_compression) {
  const ObjectRecord version = put("k", {5000}, 1);
  EXPECT_EQ(move(version, "ONEZONE_IA").value(), 0U);
  EXPECT_EQ(class_of(), "ONEZONE_IA");
  EXPECT_EQ(find("k").record.parts, version.parts);
  ASSERT_TRUE(set_class("GLACIER_IR", std::nullopt, Compression::zstd));
  EXPECT_EQ(move(version, "GLACIER_IR").value(), 5000U);
  EXPECT_EQ(move(version, "GLACIER_IR").value(), 0U);
  expect_scheme("k", {2, 1});
  EXPECT_EQ(move(version, "STANDARD").value(), 5000U);
  EXPECT_TRUE(find("k").record.headers.empty());
  expect_bytes("k", bytes_of(5000, 1));
}

TEST_F(ClassTransitionTest, inline_data_moves_into_a_class_with_more_parity_than_the_voters) {
  const ObjectRecord version = put_inline("k", "small");
  ASSERT_TRUE(set_class("STANDARD_IA", RsConfig{3, 3}));
  EXPECT_EQ(move(version, "STANDARD_IA").value(), 5U);
  expect_scheme("k", {3, 3});
  expect_bytes("k", "small");
}

TEST_F(ClassTransitionTest, encrypted_data_moves_without_a_key_and_is_not_recompressed) {
  is_encrypted_ = true;
  // Only its tags make the first part longer than a chunk.
  const ObjectRecord version = put("k", {kChunkBytes + 17, 500}, 1);
  ASSERT_TRUE(set_class("GLACIER_IR", std::nullopt, Compression::zstd));
  EXPECT_EQ(move(version, "GLACIER_IR").value(), 0U);
  ASSERT_TRUE(set_class("STANDARD_IA", RsConfig{3, 3}));
  EXPECT_EQ(move(version, "STANDARD_IA").value(), version.size_bytes);
  expect_scheme("k", {3, 3});
  expect_bytes("k", bytes_of(kChunkBytes + 17, 2) + bytes_of(500, 3));
  EXPECT_EQ(find("k").record.encryption, version.encryption);
  EXPECT_EQ(find("k").record.parts[0].salt, version.parts[0].salt);

  EXPECT_EQ(move(put_inline("k", bytes_of(20, 4)), "STANDARD_IA").value(), 4U);
  expect_bytes("k", bytes_of(20, 4));
}

TEST_F(ClassTransitionTest, a_replaced_object_changed_rules_and_archive_classes_are_rejected) {
  const ObjectRecord replaced = put("k", {100}, 1);
  const ObjectRecord current = put("k", {100}, 2);
  EXPECT_EQ(move(replaced, "STANDARD_IA").error().code, ErrorCode::Conflict);
  EXPECT_EQ(move(current, "STANDARD_IA", 7).error().code, ErrorCode::Conflict);
  EXPECT_EQ(move(current, "GLACIER").error().code, ErrorCode::InvalidArgument);
  jobs::JobControl control = claimed();
  meta::MoveParts owner;
  owner.bucket = "b";
  owner.key = "k";
  PartMover mover{cluster_.env(), {}, meta(), chunks_, control, owner};
  ASSERT_TRUE(run(mover.open("STANDARD", "STANDARD_IA")));
  const meta::MoveParts::ClassChange stale{"STANDARD_IA", replaced.etag, replaced.last_modified_ms};
  EXPECT_EQ(run(mover.finish(stale)).error().code, ErrorCode::Conflict);
  EXPECT_EQ(find("k").record, current);
}

TEST_F(ClassTransitionTest, a_migration_follows_the_class_of_each_object) {
  put("standard", {5000}, 1);
  headers_[kStorageClassHeader] = "STANDARD_IA";
  put("k", {5000, 6000, 7000}, 1);
  ASSERT_TRUE(set_class("STANDARD_IA", RsConfig{3, 2}));
  set_scheme({1, 1});
  RsMigrationOptions options = few_passes();
  options.moves.batch_layouts = 1;
  RsMigration migration{cluster_.env(), options, meta(), chunks_};
  jobs::JobControl control = claimed();
  ASSERT_TRUE(run(migration.run(&control)));
  expect_scheme("standard", {1, 1});
  expect_scheme("k", {3, 2});
  ASSERT_TRUE(set_class("STANDARD_IA", std::nullopt));
  ASSERT_TRUE(migrate());
  expect_scheme("k", {1, 1});
  EXPECT_EQ(class_of(), "STANDARD_IA");
}

}  // namespace
}  // namespace predastore::repair::job_testing
