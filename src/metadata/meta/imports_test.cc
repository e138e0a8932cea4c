#include "meta/imports.h"

#include "meta/client/requests.h"
#include "meta/settings.h"
#include "meta/state/restore.h"
#include "meta/state/state.h"
#include "meta/testing/versions_fixture.h"

namespace predastore::meta {
namespace {

class MetaImports : public VersionsFixture {
 protected:
  Result<void> begin_import() {
    pb::BeginImport command;
    command.set_bucket("b");
    command.set_spec("spec");
    command.set_progress("progress");
    return run(meta_.submit(command, kNever));
  }
  WriteDeadline as_importer() {
    WriteDeadline deadline{kNever};
    deadline.import_epoch = run(meta_.get_bucket("b", kNever))->import_epoch;
    return deadline;
  }
  void end_import() {
    pb::EndImport command;
    command.set_bucket("b");
    command.set_progress("ended");
    run(meta_.submit(command, as_importer())).value();
  }
  PutObject foreign(const std::string& version_id, std::int64_t time_ms) {
    PutObject command = objects_.put("b", "k", 100, context());
    command.record.version_id = version_id;
    command.record.last_modified_ms = time_ms;
    command.record.etag = "etag-of-" + std::to_string(time_ms);
    return command;
  }
  Result<ObjectRecord> store_imported(const PutObject& command) {
    return run(meta_.import_version(command, as_importer()));
  }
  std::optional<std::string> stored_setting(const std::string& name) {
    return run(meta_.get_setting(name, kNever)).value();
  }
};

TEST_F(MetaImports, only_an_empty_bucket_can_be_imported) {
  set_versioning(Versioning::enabled).value();
  const std::string marker = erase("k").version_id;
  EXPECT_EQ(detail_of(begin_import()), "the bucket already holds objects");
  erase("k", marker);
  const CompleteUpload upload = upload_parts("k", 1);
  EXPECT_EQ(detail_of(begin_import()), "the bucket has incomplete multipart uploads");
  run(meta_.abort_upload("b", "k", upload.upload_id, kNever)).value();
  ASSERT_TRUE(begin_import());
  EXPECT_EQ(detail_of(begin_import()), "the bucket is being imported");
  EXPECT_EQ(run(meta_.jobs(kNever))->back().kind, JobKind::bucket_import);
}

TEST_F(MetaImports, clients_cannot_write_until_the_import_ends) {
  begin_import().value();
  store_imported(foreign("null", 1000)).value();
  UploadRecord upload;
  upload.bucket = "b";
  upload.key = "k";
  for (const std::string& detail :
       {detail_of(put("k")), detail_of(run(meta_.delete_objects("b", {"k"}, {}, kNever))),
        detail_of(run(meta_.delete_versions("b", {{"k", "null"}}, kNever))),
        detail_of(run(meta_.set_tagging("b", "k", "a=b", kNever))),
        detail_of(run(meta_.rename_object({"b", "k", "l", {}, {}, {}}, kNever))),
        detail_of(run(meta_.create_upload(upload, kNever))),
        detail_of(run(meta_.import_version(foreign("null", 2000), kNever))),
        detail_of(set_versioning(Versioning::enabled)),
        detail_of(run(meta_.delete_bucket("b", kNever)))})
    EXPECT_EQ(detail, "the bucket is being imported");
  end_import();
  EXPECT_EQ(get("k")->record.last_modified_ms, 1000);
  EXPECT_TRUE(put("k"));
}

TEST_F(MetaImports, a_worker_of_an_earlier_epoch_changes_nothing) {
  begin_import().value();
  const WriteDeadline first = as_importer();
  pb::UpdateImport advance;
  advance.set_bucket("b");
  advance.set_advances_epoch(true);
  run(meta_.submit(advance, first)).value();
  EXPECT_EQ(detail_of(run(meta_.import_version(foreign("null", 1), first))),
            "the import has ended or restarted");

  const WriteDeadline last = as_importer();
  end_import();
  const ObjectRecord of_client = put("k").value();
  EXPECT_EQ(detail_of(run(meta_.import_version(foreign("null", 1), last))),
            "the import has ended or restarted");
  EXPECT_EQ(detail_of(run(meta_.import_version(foreign("null", 1), kNever))),
            "the import has ended or restarted");
  EXPECT_EQ(detail_of(run(meta_.delete_versions("b", {{"k", "null"}}, last))),
            "the import has ended or restarted");
  EXPECT_EQ(get("k")->record.etag, of_client.etag);
}

TEST_F(MetaImports, a_null_version_is_replaced_even_by_an_older_one_but_not_by_itself) {
  begin_import().value();
  store_imported(foreign("null", 2000)).value();
  EXPECT_EQ(store_imported(foreign("null", 2000)).error().code, ErrorCode::AlreadyExists);
  store_imported(foreign("null", 1000)).value();
  EXPECT_EQ(get("k")->record.etag, "etag-of-1000");
  EXPECT_EQ(usage().objects, 1U);
  EXPECT_EQ(detail_of(store_imported(foreign("id", 3000))), "bucket state");
}

TEST_F(MetaImports, a_compliance_retention_protects_an_imported_version_from_its_import) {
  enable_locks();
  begin_import().value();
  PutObject locked = foreign("id", 1000);
  locked.record.lock.retention = {RetentionMode::compliance, meta_.time_ms + kTestDayMs};
  store_imported(locked).value();
  EXPECT_EQ(detail_of(store_imported(foreign("id", 2000))), "object lock");
  EXPECT_EQ(get("k", "id")->record.etag, "etag-of-1000");
}

TEST_F(MetaImports, a_staged_version_appears_only_with_all_its_parts) {
  set_versioning(Versioning::enabled).value();
  begin_import().value();
  UploadRecord upload;
  upload.bucket = "b";
  upload.key = "k";
  upload = run(meta_.create_upload(upload, as_importer())).value();
  PutObject command = foreign("id", 1000);
  command.record.size_bytes = 200;
  run(meta_.put_part(objects_.put_part(upload, 2, 100, context()), as_importer())).value();
  EXPECT_FALSE(run(meta_.import_version(command, as_importer(), upload.upload_id)));
  EXPECT_FALSE(get("k"));
  run(meta_.put_part(objects_.put_part(upload, 5, 100, context()), as_importer())).value();
  ASSERT_TRUE(run(meta_.import_version(command, as_importer(), upload.upload_id)));
  EXPECT_EQ(get("k", "id")->record.parts.back().part_number, PartNumber{5});
  EXPECT_EQ(usage().part_bytes, 0U);
  EXPECT_EQ(usage().object_bytes, 200U);
}

TEST_F(MetaImports, a_staged_version_with_a_lost_part_is_rejected) {
  begin_import().value();
  UploadRecord upload;
  upload.bucket = "b";
  upload.key = "k";
  upload = run(meta_.create_upload(upload, as_importer())).value();
  const PutPart part = objects_.put_part(upload, 1, 100, context());
  run(meta_.put_part(part, as_importer())).value();
  const ChunkLayout& layout = part.layouts.front();
  std::vector<ShardKey> shards;
  for (std::size_t role = 0; role < layout.places.size(); ++role)
    shards.push_back(
        {layout.object_id, layout.chunk_index, ShardRole{static_cast<std::uint8_t>(role)}});
  run(meta_.report_damage(shards, kNever)).value();
  const PutObject command = foreign("null", 1000);
  EXPECT_EQ(reason_of(run(meta_.import_version(command, as_importer(), upload.upload_id))),
            Reason::part_lost);
  EXPECT_FALSE(get("k"));
}

TEST_F(MetaImports, the_credentials_go_with_the_import_and_the_results_with_the_bucket) {
  begin_import().value();
  pb::UpdateImport update;
  update.set_bucket("b");
  update.add_pages("first");
  update.add_pages("second");
  run(meta_.submit(update, as_importer())).value();
  update.clear_pages();
  update.set_first_page(1);
  run(meta_.submit(update, as_importer())).value();
  const auto page = [this](std::uint32_t number) {
    return stored_setting(settings::kImportDifferences.key(difference_page_id("b", number)));
  };
  EXPECT_EQ(page(1), std::nullopt);
  end_import();
  EXPECT_EQ(stored_setting(settings::kImportSpec.key("b")), std::nullopt);
  EXPECT_EQ(page(0), "first");
  run(meta_.delete_bucket("b", kNever)).value();
  EXPECT_EQ(stored_setting(settings::kImportProgress.key("b")), std::nullopt);
  EXPECT_EQ(page(0), std::nullopt);
}

TEST_F(MetaImports, a_further_import_neither_interrupts_the_job_nor_is_missed_by_it) {
  begin_import().value();
  const JobId id = run(meta_.jobs(kNever))->back().id;
  const std::uint64_t claim = run(meta_.claim_job(id, 0, NodeId{1}, kNever))->claim;
  end_import();
  begin_import().value();
  EXPECT_EQ(run(meta_.report_job(id, claim, JobState::done, {}, kNever))->state, JobState::running);
  end_import();
  EXPECT_EQ(run(meta_.report_job(id, claim, JobState::done, {}, kNever))->state, JobState::done);
}

TEST_F(MetaImports, a_restore_or_a_recovery_pauses_the_job) {
  begin_import().value();
  const JobRecord job = run(meta_.jobs(kNever))->back();
  const auto restored =
      restored_value(kTopology, keys::job(job.id.value()), encode_record(to_message(job)));
  EXPECT_EQ(from_message(*decode_record<pb::Job>(**restored))->state, JobState::paused);
  run(meta_.submit(pb::Recover{}, kNever)).value();
  EXPECT_EQ(run(meta_.jobs(kNever))->back().state, JobState::paused);
}

TEST_F(MetaImports, a_new_import_does_not_resume_a_paused_job) {
  begin_import().value();
  run(meta_.submit(pb::Recover{}, kNever)).value();
  end_import();
  begin_import().value();
  const std::vector<JobRecord> jobs = run(meta_.jobs(kNever)).value();
  ASSERT_EQ(jobs.size(), 1U);
  EXPECT_EQ(jobs.back().state, JobState::paused);
}

}  // namespace
}  // namespace predastore::meta
