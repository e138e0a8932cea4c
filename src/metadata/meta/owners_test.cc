#include "meta/owners.h"

#include <gtest/gtest.h>

#include "meta/testing/meta_fixture.h"
#include "model/object_id.h"

namespace predastore::meta {
namespace {

class LostOwners : public MetaTest {
 protected:
  LostOwners() {
    TestMetaOptions options;
    options.limits.part_size_min_bytes = 1000;
    start(options);
  }
  // With an ordered id. Returns the last of its three chunks.
  ChunkLayout store(const std::string& bucket, const std::string& key) {
    PutObject command = objects_.put(bucket, key, 2500, context(bucket));
    ObjectPart& part = command.record.parts.front();
    part.object_id = make_ordered_id(command.record.incarnation, ++time_ms_, {});
    command.layouts = objects_.layouts(part, context(bucket));
    EXPECT_TRUE(run(service().put_object(command, soon())));
    return command.layouts.back();
  }
  void damage(const ChunkLayout& layout, std::uint8_t count) {
    std::vector<ShardKey> shards;
    for (std::uint8_t role = 0; role < count; ++role)
      shards.push_back({layout.object_id, layout.chunk_index, ShardRole{role}});
    ASSERT_TRUE(run(service().report_damage(shards, soon())));
  }
  OwnerPage list_lost() {
    OwnerQuery query;
    query.includes_lost = true;
    query.rows_max = 7;
    OwnerPage all;
    do {
      const OwnerPage page = run(fetch_owners(&service(), query, soon())).value();
      all.owners.insert(all.owners.end(), page.owners.begin(), page.owners.end());
      all.rows_read += page.rows_read;
      query.cursor = page.cursor;
    } while (!query.cursor.empty());
    return all;
  }

  std::uint64_t time_ms_ = 0;
};

TEST_F(LostOwners, are_all_named_once_and_intact_buckets_are_not_read) {
  for (const char* name : {"b-intact", "c"}) make_bucket(name);
  store("b-intact", "k");
  EXPECT_EQ(list_lost().rows_read, 0U);
  std::vector<std::string> expected;
  for (const std::string bucket : {"b", "c"}) {
    for (int i = 100; i < 175; ++i) {
      damage(store(bucket, std::to_string(i)), 2);
      expected.push_back(bucket + "/" + std::to_string(i));
    }
  }
  damage(store("b", "repairable"), 1);
  const OwnerPage lost = list_lost();
  std::vector<std::string> names;
  for (const ChunkOwner& owner : lost.owners) names.push_back(owner.bucket + "/" + owner.key);
  EXPECT_EQ(names, expected);
  EXPECT_EQ(lost.rows_read, 151U);
}

TEST_F(LostOwners, name_the_damaged_version_and_not_its_successor) {
  damage(store("b", "k"), 2);
  ASSERT_TRUE(run(service().set_versioning("b", Versioning::enabled, soon())));
  store("b", "k");
  const OwnerPage lost = list_lost();
  ASSERT_EQ(lost.owners.size(), 1U);
  EXPECT_EQ(lost.owners[0].version_id, "null");
  EXPECT_FALSE(lost.owners[0].is_current);
}

// The parts have hashed ids, which name no bucket.
TEST_F(LostOwners, include_an_upload_and_then_its_object) {
  UploadRecord upload;
  CompleteUpload complete;
  complete.bucket = upload.bucket = "b";
  complete.key = upload.key = "k";
  upload = run(service().create_upload(upload, soon())).value();
  complete.upload_id = upload.upload_id;
  complete.incarnation = upload.incarnation;
  const PutPart replaced = objects_.put_part(upload, 2, 2000, context());
  ASSERT_TRUE(run(service().put_part(replaced, soon())));
  damage(replaced.layouts.back(), 3);
  EXPECT_EQ(list_lost().owners.at(0).upload_id, upload.upload_id);
  std::vector<ChunkLayout> chunks;
  for (std::uint16_t number = 1; number <= 3; ++number) {
    const PutPart command = objects_.put_part(upload, number, 2000, context());
    ASSERT_TRUE(run(service().put_part(command, soon())));
    complete.parts.push_back({PartNumber{number}, to_hex(as_bytes(command.part.etag_md5))});
    if (number > 1) chunks.push_back(command.layouts.back());
  }
  ASSERT_TRUE(run(service().complete_upload(complete, soon())));
  for (const ChunkLayout& chunk : chunks) damage(chunk, 3);
  const OwnerPage lost = list_lost();
  ASSERT_EQ(lost.owners.size(), 1U);
  EXPECT_EQ(lost.owners[0].upload_id, "");
  EXPECT_EQ(lost.owners[0].size_bytes, 6000U);
  ASSERT_TRUE(erase("k"));
  EXPECT_TRUE(list_lost().owners.empty());
}

}  // namespace
}  // namespace predastore::meta
