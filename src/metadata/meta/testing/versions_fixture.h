#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "env/host.h"
#include "env/run_task.h"
#include "meta/testing/scripted_meta.h"
#include "meta/testing/test_objects.h"

namespace predastore::meta {

inline constexpr std::int64_t kTestDayMs = 86'400'000;

// A bucket "b" that has never been versioned, on a ScriptedMeta.
class VersionsFixture : public ::testing::Test {
 protected:
  VersionsFixture() {
    TestMetaOptions options;
    options.limits.part_size_min_bytes = 1;
    run(meta_.open(options));
    BucketRecord bucket;
    bucket.name = "b";
    run(meta_.create_bucket(bucket, kNever)).value();
  }

  template <class T>
  T run(Task<T> task) {
    return run_until_done(host_.loop, std::move(task));
  }
  WriteContext context() { return run(meta_.write_context("b", kNever)).value(); }
  Result<BucketRecord> set_versioning(Versioning versioning) {
    return run(meta_.set_versioning("b", versioning, kNever));
  }
  void enable_locks(DefaultRetention retention = {}) {
    set_versioning(Versioning::enabled).value();
    run(meta_.set_bucket_lock("b", retention, kNever)).value();
  }

  Result<ObjectRecord> put(const std::string& key, std::uint64_t size_bytes = 100,
                           ObjectLock lock = {}, Precondition precondition = {}) {
    PutObject command = objects_.put("b", key, size_bytes, context());
    command.record.lock = lock;
    command.precondition = std::move(precondition);
    return run(meta_.put_object(std::move(command), kNever));
  }
  // Parts of 100 bytes each.
  CompleteUpload upload_parts(const std::string& key, std::uint16_t count, ObjectLock lock = {}) {
    UploadRecord upload;
    upload.bucket = "b";
    upload.key = key;
    upload.lock = lock;
    upload = run(meta_.create_upload(upload, kNever)).value();
    CompleteUpload complete{"b", key, upload.upload_id, upload.incarnation, {}, {}, {}};
    for (std::uint16_t number = 1; number <= count; ++number) {
      const PutPart part = objects_.put_part(upload, number, 100, context());
      run(meta_.put_part(part, kNever)).value();
      complete.parts.push_back({PartNumber{number}, to_hex(as_bytes(part.part.etag_md5))});
    }
    return complete;
  }
  ObjectRecord put_multipart(const std::string& key, std::uint16_t count, ObjectLock lock = {}) {
    return run(meta_.complete_upload(upload_parts(key, count, lock), kNever)).value();
  }
  Result<ObjectAndLayouts> get(const std::string& key, const std::string& version_id = {}) {
    return run(meta_.get_object("b", key, 0, ~std::uint64_t{0}, kNever, version_id));
  }
  DeleteResult erase(const std::string& key, const std::string& version_id = {},
                     bool bypasses_governance = false) {
    std::vector<VersionToDelete> entries{{key, version_id, {}, bypasses_governance}};
    return run(meta_.delete_versions("b", std::move(entries), kNever)).value().at(0);
  }
  VersionPage list(VersionQuery query = {"b"}) {
    return run(meta_.list_versions(std::move(query), kNever)).value();
  }
  std::vector<std::string> listed_ids() {
    std::vector<std::string> ids;
    for (const ListedVersion& version : list().versions)
      ids.push_back(version.record.version_selector());
    return ids;
  }
  BucketUse usage() { return run(meta_.bucket_uses(0, kNever)).value().at(0); }
  template <class T>
  static std::string detail_of(const Result<T>& result) {
    return result ? "no error" : result.error().detail;
  }

  ProductionHost host_{1};
  TestObjects objects_;
  ScriptedMeta meta_{host_.environment()};
};

}  // namespace predastore::meta
