#include <gmock/gmock.h>

#include "meta/client/requests.h"
#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

class MetaUploads : public MetaTest {
 protected:
  MetaUploads() {
    TestMetaOptions options;
    options.limits.part_size_min_bytes = 1000;
    start(options);
  }
  UploadRecord create(const std::string& key) {
    UploadRecord upload;
    upload.bucket = "b";
    upload.key = key;
    upload.headers["content-type"] = "text/plain";
    upload.user_metadata["colour"] = "blue";
    return run(service().create_upload(upload, soon())).value();
  }
  ObjectPart send(const UploadRecord& upload, std::uint16_t number, std::uint64_t size_bytes) {
    PutPart command = objects_.put_part(upload, number, size_bytes, context());
    const ObjectPart part = command.part;
    EXPECT_TRUE(run(service().put_part(std::move(command), soon())).has_value());
    return part;
  }
  static CompleteUpload complete_of(const UploadRecord& upload,
                                    const std::vector<ObjectPart>& parts) {
    CompleteUpload command;
    command.bucket = upload.bucket;
    command.key = upload.key;
    command.upload_id = upload.upload_id;
    command.incarnation = upload.incarnation;
    for (const ObjectPart& part : parts)
      command.parts.push_back({part.part_number, to_hex(as_bytes(part.etag_md5))});
    return command;
  }
  Result<ObjectRecord> complete(const UploadRecord& upload, const std::vector<ObjectPart>& parts,
                                Precondition precondition = {}) {
    CompleteUpload command = complete_of(upload, parts);
    command.precondition = std::move(precondition);
    return run(service().complete_upload(std::move(command), soon()));
  }
  static ChunkIndex second_chunk_of(const ObjectPart& part) {
    return ChunkIndex{(part.part_number.value() * kChunksPerPartMax) + 1};
  }
  void damage(const ObjectPart& part, std::uint8_t role) {
    const ShardKey shard{part.object_id, second_chunk_of(part), ShardRole{role}};
    ASSERT_TRUE(run(service().report_damage({shard}, soon())));
  }
  std::vector<GarbageItem> garbage() {
    run(meta_->advance(2));
    return run(service().garbage_queue(100, soon())).value();
  }
};

TEST_F(MetaUploads, those_that_are_open_are_counted_with_their_bytes) {
  const auto count = [this](std::int64_t old_before_ms) {
    return run(service().open_uploads(old_before_ms, soon())).value();
  };
  EXPECT_EQ(count(0).count, 0U);
  EXPECT_EQ(count(0).oldest_ms, 0);
  const UploadRecord first = create("k");
  const UploadRecord second = create("l");
  send(first, 1, 2000);
  send(second, 1, 1500);
  send(second, 1, 700);  // in the place of the one before
  EXPECT_EQ(count(0).count, 2U);
  EXPECT_EQ(count(0).bytes, 2700U);
  EXPECT_EQ(count(0).old_count, 0U);
  EXPECT_EQ(count(second.initiated_ms + 1).old_count, 2U);
  EXPECT_EQ(count(0).oldest_ms, first.initiated_ms);
  ASSERT_TRUE(run(service().abort_upload("b", "k", first.upload_id, soon())));
  EXPECT_EQ(count(0).count, 1U);
  EXPECT_EQ(count(0).bytes, 700U);
}

TEST_F(MetaUploads, a_lost_part_replaces_no_object_until_it_is_sent_again) {
  const UploadRecord earlier = create("k");
  const ObjectRecord intact = complete(earlier, {send(earlier, 1, 1500)}).value();
  const UploadRecord upload = create("k");
  std::vector<ObjectPart> parts{send(upload, 1, 2000), send(upload, 3, 2000)};
  damage(parts[0], 0);  // within the parity
  damage(parts[1], 0);
  damage(parts[1], 2);
  const auto rejected = complete(upload, parts);
  ASSERT_EQ(reason_of(rejected), Reason::part_lost);
  EXPECT_EQ(argument_of(rejected.error()), "3");
  EXPECT_EQ(run(service().get_some_parts("b", "k", 0, 1, soon()))->record.etag, intact.etag);
  parts[1] = send(upload, 3, 2000);
  EXPECT_TRUE(complete(upload, parts));
}

TEST_F(MetaUploads, a_restore_rejects_a_copy_with_a_lost_part) {
  run(service().set_versioning("b", Versioning::enabled, soon())).value();
  const auto current_record = [this] {
    return run(service().get_some_parts("b", "k", 0, 1, soon())).value().record;
  };
  const auto store = [&] {
    const UploadRecord upload = create("k");
    complete(upload, {send(upload, 1, 2000)}).value();
    return current_record();
  };
  const ObjectRecord earlier = store();
  const ObjectRecord current = store();
  const UploadRecord upload = create("k");
  const auto stage_copy = [&] {
    PutPart command = objects_.put_part(upload, 1, 2000, context());
    command.part.etag_md5 = earlier.parts.at(0).etag_md5;
    run(service().put_part(command, soon())).value();
    return command.part;
  };
  pb::RestoreKey restore;
  restore.set_bucket("b");
  restore.set_incarnation(upload.incarnation.value());
  restore.set_key("k");
  restore.set_current_position(current.position);
  restore.set_version_id(earlier.version_id);
  restore.set_version_position(earlier.position);
  restore.set_upload_id(upload.upload_id);

  const ObjectPart lost = stage_copy();
  damage(lost, 0);
  damage(lost, 1);
  EXPECT_EQ(reason_of(run(service().submit(restore, soon()))), Reason::part_lost);
  EXPECT_EQ(current_record().version_id, current.version_id);
  const ObjectPart intact = stage_copy();
  EXPECT_TRUE(run(service().submit(restore, soon())));
  EXPECT_EQ(current_record().parts.at(0).object_id, intact.object_id);
}

TEST_F(MetaUploads, a_part_completes_once_repair_has_disproved_a_report) {
  const UploadRecord upload = create("k");
  const ObjectPart part = send(upload, 1, 2000);
  damage(part, 0);
  damage(part, 1);
  EXPECT_EQ(reason_of(complete(upload, {part})), Reason::part_lost);
  RepairItem item =
      run(service().repair_item(part.object_id, second_chunk_of(part), soon())).value();
  item.layout.generation = next(item.layout.generation);
  const SwapLayout swap{item.layout, context().write_epoch, {ShardRole{1}}, item.report_count};
  ASSERT_TRUE(run(service().swap_layout(swap, soon())));
  EXPECT_TRUE(complete(upload, {part}));
}

TEST_F(MetaUploads, below_level_23_apply_accepts_lost_parts) {
  TestMetaOptions options;
  options.feature_level = FeatureLevel::twenty_second;
  start(options);
  const UploadRecord upload = create("k");
  const ObjectPart part = send(upload, 1, 2000);
  damage(part, 0);
  damage(part, 1);
  EXPECT_TRUE(complete(upload, {part}));
}

TEST_F(MetaUploads, a_bucket_goes_with_its_uploads_and_their_space_comes_back) {
  const UploadRecord first = create("k");
  const UploadRecord second = create("l");
  send(first, 1, 2000);
  send(first, 2, 700);
  send(second, 1, 1500);
  ASSERT_TRUE(run(service().delete_bucket("b", soon())).has_value());
  EXPECT_EQ(code_of(run(service().get_upload("b", "k", first.upload_id, soon()))),
            ErrorCode::NotFound);
  make_bucket("b");  // another one: nothing of the old shows
  ListUploadsQuery query;
  query.bucket = "b";
  EXPECT_TRUE(run(service().list_uploads(query, soon()))->uploads.empty());
  EXPECT_EQ(code_of(complete(first, {})), ErrorCode::NotFound);
  std::size_t chunks = 0;
  for (const GarbageItem& item : garbage()) chunks += item.layouts.size();
  EXPECT_EQ(chunks, 0U);  // they were released by the tick just now
  for (const GarbageItem& item : garbage()) chunks += item.layouts.size();
  EXPECT_EQ(chunks, 5U);
  EXPECT_TRUE(run(service().layouts_after({}, 10, soon()))->empty());
}

TEST_F(MetaUploads, a_read_gets_the_parts_of_its_bytes_and_the_last_one) {
  const UploadRecord upload = create("k");
  std::vector<ObjectPart> parts;
  for (std::uint16_t number = 1; number <= 20; ++number)
    parts.push_back(send(upload, number, 1500));
  ASSERT_TRUE(complete(upload, parts).has_value());
  const auto some = [this](std::uint64_t first, std::uint64_t last) {
    return run(service().get_some_parts("b", "k", first, last, soon())).value();
  };
  const ObjectAndLayouts found = some(3000, 4500);
  EXPECT_THAT(found.record.parts, ::testing::ElementsAre(parts[2], parts[3], parts[19]));
  EXPECT_TRUE(found.has_some_parts);
  EXPECT_EQ(found.parts_begin, 3000U);
  EXPECT_EQ(found.layouts.size(), 3U);  // two of the third part, one of the fourth
  EXPECT_EQ(found.record.size_bytes, 30'000U);
  const auto part = run(service().get_part("b", "k", parts[4].part_number, soon())).value();
  EXPECT_THAT(part.record.parts, ::testing::ElementsAre(parts[4], parts[19]));
  EXPECT_EQ(part.parts_begin, 6000U);
  EXPECT_EQ(part.layouts.size(), 2U);
  EXPECT_TRUE(run(service().get_part("b", "k", PartNumber{21}, soon())).value().layouts.empty());
  EXPECT_TRUE(some(1, 0).record.parts.empty());
  EXPECT_EQ(some(1, 0).record.etag, found.record.etag);
  ASSERT_TRUE(put("plain").has_value());
  const auto plain = run(service().get_some_parts("b", "plain", 0, 0, soon())).value();
  EXPECT_FALSE(plain.has_some_parts);
  EXPECT_EQ(plain.record.parts.size(), 1U);
}

TEST_F(MetaUploads, complete_makes_the_object_of_the_parts_without_moving_them) {
  const UploadRecord upload = create("k");
  const ObjectPart second = send(upload, 2, 1500);
  const ObjectPart first = send(upload, 1, 2000);
  const ObjectRecord made = complete(upload, {first, second}).value();
  EXPECT_EQ(made.etag, to_hex(as_bytes(digest::md5(first.etag_md5 + second.etag_md5))) + "-2");
  EXPECT_EQ(made.size_bytes, 3500U);
  const ObjectAndLayouts stored = get("k").value();
  EXPECT_THAT(stored.record.parts, ::testing::ElementsAre(first, second));
  EXPECT_EQ(stored.record.headers.at("content-type"), "text/plain");
  EXPECT_EQ(stored.record.user_metadata.at("colour"), "blue");
  ASSERT_EQ(stored.layouts.size(), 4U);
  EXPECT_EQ(stored.layouts[2].chunk_index, ChunkIndex{2U << 16});
  // A range over the border of two parts.
  const auto border = get("k", 1999, 2000).value();
  ASSERT_EQ(border.layouts.size(), 2U);
  EXPECT_EQ(border.layouts[0], stored.layouts[1]);
  EXPECT_EQ(border.layouts[1], stored.layouts[2]);
  EXPECT_TRUE(garbage().empty());
  EXPECT_EQ(code_of(run(service().get_upload("b", "k", upload.upload_id, soon()))),
            ErrorCode::NotFound);
}

TEST_F(MetaUploads, a_repeated_complete_gets_the_same_answer) {
  const UploadRecord upload = create("k");
  const std::vector<ObjectPart> parts{send(upload, 1, 2000), send(upload, 2, 10)};
  const ObjectRecord first = complete(upload, parts).value();
  EXPECT_EQ(complete(upload, parts).value(), first);
  ASSERT_TRUE(put("k").has_value());  // the key is another object's by now
  EXPECT_EQ(complete(upload, parts).value(), first);
  EXPECT_NE(get("k")->record.etag, first.etag);
  EXPECT_EQ(code_of(complete(upload, {parts[0]})), ErrorCode::NotFound);
}

TEST_F(MetaUploads, what_complete_names_must_be_what_is_stored) {
  const UploadRecord upload = create("k");
  const ObjectPart small = send(upload, 1, 999);
  const ObjectPart large = send(upload, 2, 1000);
  EXPECT_EQ(complete(upload, {large, small}).error().detail, "part order");
  EXPECT_EQ(complete(upload, {large, large}).error().detail, "part order");
  EXPECT_EQ(complete(upload, {small, large}).error().detail, "part too small");
  EXPECT_EQ(code_of(complete(upload, {})), ErrorCode::InvalidArgument);
  ObjectPart wrong = large;
  wrong.etag_md5[0] ^= 1;
  EXPECT_EQ(complete(upload, {wrong}).error().detail, "part");
  ObjectPart absent = large;
  absent.part_number = PartNumber{3};
  EXPECT_EQ(complete(upload, {large, absent}).error().detail, "part");
  EXPECT_FALSE(get("k").has_value());
  EXPECT_TRUE(complete(upload, {large}).has_value());
}

TEST_F(MetaUploads, a_failed_precondition_leaves_the_upload_as_it_was) {
  ASSERT_TRUE(put("k").has_value());
  const UploadRecord upload = create("k");
  const ObjectPart part = send(upload, 1, 10);
  Precondition absent;
  absent.if_none_match_any = true;
  EXPECT_EQ(code_of(complete(upload, {part}, absent)), ErrorCode::Conflict);
  ASSERT_TRUE(erase("k").has_value());
  EXPECT_TRUE(complete(upload, {part}, absent).has_value());
}

TEST_F(MetaUploads, parts_that_are_not_named_become_garbage) {
  const UploadRecord upload = create("k");
  const ObjectPart named = send(upload, 1, 1000);
  const ObjectPart left = send(upload, 2, 1000);
  ASSERT_TRUE(complete(upload, {named}).has_value());
  const auto items = garbage();
  ASSERT_EQ(items.size(), 1U);
  ASSERT_EQ(items[0].layouts.size(), 1U);
  EXPECT_EQ(items[0].layouts[0].object_id, left.object_id);
}

TEST_F(MetaUploads, a_part_sent_again_replaces_the_first) {
  const UploadRecord upload = create("k");
  const ObjectPart first = send(upload, 1, 1000);
  const ObjectPart second = send(upload, 1, 2000);
  const auto parts = run(service().list_parts("b", "k", upload.upload_id, 0, 10, soon())).value();
  ASSERT_EQ(parts.parts.size(), 1U);
  EXPECT_EQ(parts.parts[0].part, second);
  const auto items = garbage();
  ASSERT_EQ(items.size(), 1U);
  EXPECT_EQ(items[0].layouts[0].object_id, first.object_id);
  EXPECT_EQ(code_of(complete(upload, {first})), ErrorCode::NotFound);
  EXPECT_TRUE(complete(upload, {second}).has_value());
}

TEST_F(MetaUploads, abort_releases_all_parts_at_once) {
  const UploadRecord upload = create("k");
  send(upload, 1, 1000);
  send(upload, 2, 1000);
  ASSERT_TRUE(run(service().abort_upload("b", "k", upload.upload_id, soon())).has_value());
  EXPECT_EQ(code_of(run(service().abort_upload("b", "k", upload.upload_id, soon()))),
            ErrorCode::NotFound);
  const auto items = garbage();
  ASSERT_EQ(items.size(), 1U);
  EXPECT_EQ(items[0].layouts.size(), 2U);
  EXPECT_FALSE(
      run(service().put_part(objects_.put_part(upload, 3, 10, context()), soon())).has_value());
}

TEST_F(MetaUploads, parts_are_listed_in_pages) {
  const UploadRecord upload = create("k");
  const std::vector<std::uint16_t> numbers{10000, 7, 256, 1};
  for (const std::uint16_t number : numbers) send(upload, number, 10);
  const auto first = run(service().list_parts("b", "k", upload.upload_id, 0, 3, soon())).value();
  EXPECT_TRUE(first.is_truncated);
  EXPECT_EQ(first.upload, upload);
  ASSERT_EQ(first.parts.size(), 3U);
  EXPECT_EQ(first.parts[2].part.part_number, PartNumber{256});
  const auto rest = run(service().list_parts("b", "k", upload.upload_id, 256, 3, soon())).value();
  EXPECT_FALSE(rest.is_truncated);
  ASSERT_EQ(rest.parts.size(), 1U);
  EXPECT_EQ(rest.parts[0].part.part_number, PartNumber{10000});
  EXPECT_EQ(
      code_of(run(service().put_part(objects_.put_part(upload, 10001, 10, context()), soon()))),
      ErrorCode::InvalidArgument);
}

TEST_F(MetaUploads, uploads_are_listed_by_key_and_then_by_age) {
  std::vector<UploadRecord> made;
  for (const char* key : {"a", "d/x", "d/y", "z", "a"}) made.push_back(create(key));
  ListUploadsQuery query;
  query.bucket = "b";
  query.delimiter = "/";
  query.max_entries = 2;
  std::vector<std::string> seen;
  for (;;) {
    const auto page = run(service().list_uploads(query, soon())).value();
    for (const std::string& prefix : page.common_prefixes) seen.push_back(prefix);
    for (const UploadRecord& upload : page.uploads) seen.push_back(upload.upload_id);
    if (!page.is_truncated) break;
    query.key_marker = page.next_key_marker;
    query.upload_id_marker = page.next_upload_id_marker;
  }
  std::vector<std::string> of_a{made[0].upload_id, made[4].upload_id};
  std::sort(of_a.begin(), of_a.end());
  EXPECT_THAT(seen, ::testing::ElementsAre(of_a[0], of_a[1], "d/", made[3].upload_id));
}

// Ticks take 1,000 away, once a minute: whoever completes more must not pile them up.
TEST_F(MetaUploads, records_of_completed_uploads_go_as_fast_as_new_ones_come) {
  TestMetaOptions options;
  options.limits.write_epochs = 3;
  options.limits.part_size_min_bytes = 1000;
  start(options);
  const auto complete_some = [this](int count) {
    for (int i = 0; i < count; ++i) {
      const UploadRecord upload = create("k");
      ASSERT_TRUE(complete(upload, {send(upload, 1, 10)}).has_value());
    }
  };
  complete_some(1500);
  run(meta_->advance(4));
  EXPECT_EQ(meta_->stored_count(kCompleted), 2 * 500U);  // a record, and a key for its expiry
  complete_some(150);
  EXPECT_EQ(meta_->stored_count(kCompleted), 2 * 150U);
}

}  // namespace
}  // namespace predastore::meta
