#include <utility>

#include "copy/versions/version_tasks.h"
#include "model/limits.h"

namespace predastore::copy {
namespace {

Task<Result<void>> copy_delete_marker(OrderScope& scope, const VersionTask& task) {
  PREDA_CO_TRY(const SemaphoreHold slot, co_await scope.admit(0));
  meta::PutObject command;
  command.bucket = scope.context().bucket;
  command.key = task.version.key;
  command.record.incarnation = Incarnation{scope.context().incarnation};
  command.record.is_delete_marker = true;
  set_identity(task, command.record);
  PREDA_CO_CHECK(
      co_await scope.local().meta.import_version(std::move(command), scope.write_deadline()));
  co_return Result<void>{};
}

// Verifies the stored bytes of a plain version before its commit.
struct PlainApproval {
  const OrderContext& context;
  const VersionTask& task;
  const VersionDetails& details;
  crypto::Secret data_key;

  Task<Result<void>> approve(ObjectRecord& record) const {
    if (const auto md5 = md5_to_verify(context, task.version, details)) {
      if (record.parts.front().etag_md5 != object::etag_of_part(record.encryption, data_key, *md5))
        co_return etag_mismatch(context);
    }
    ObjectChecksum computed = record.checksum;
    PREDA_CO_CHECK(object::open_checksum(data_key, computed));
    PREDA_CO_CHECK(verify_checksum(context, details.checksum, computed));
    set_identity(task, record);
    co_return Result<void>{};
  }
};

Task<Result<void>> store_opened(OrderScope& scope, const VersionTask& task, OpenedVersion& opened) {
  const OrderContext& context = scope.context();
  const VersionDetails& details = opened.details;
  CopiedBody body{scope, std::move(opened.body), task.version.size_bytes,
                  details.checksum.algorithm};
  object::PutRequest put;
  put.bucket = context.bucket;
  put.key = task.version.key;
  put.headers = details.headers;
  put.user_metadata = details.user_metadata;
  put.lock = details.lock;
  put.precondition = repair_precondition(task);
  put.body = &body;
  put.import_epoch = ImportEpoch{context.import_epoch};
  PREDA_CO_TRY(put.encryption, co_await choose_encryption(scope, details));
  const PlainApproval approval{context, task, details, put.encryption.data_key};
  put.approve = [&approval](ObjectRecord& record) { return approval.approve(record); };
  PREDA_CO_CHECK(co_await scope.local().objects.put(std::move(put)));
  co_return Result<void>{};
}

Task<Result<void>> copy_plain_version(OrderScope& scope, const VersionTask& task) {
  PREDA_CO_TRY(const SemaphoreHold slot, co_await scope.admit(task.version.size_bytes));
  PREDA_CO_TRY(OpenedVersion opened, from_source(co_await scope.source().open(
                                         scope.context().source_bucket, task.version)));
  co_return co_await store_opened(scope, task, opened);
}

Task<Result<void>> store_version(OrderScope& scope, const VersionTask& task,
                                 OpenedVersion* opened) {
  if (opened != nullptr) return store_opened(scope, task, *opened);
  if (task.version.is_delete_marker) return copy_delete_marker(scope, task);
  if (is_copied_in_parts(task.version)) return copy_in_parts(scope, task);
  return copy_plain_version(scope, task);
}

}  // namespace

bool is_copied_in_parts(const SourceVersion& version) {
  return part_count_of(version.etag) > 0 || version.size_bytes > kPutSizeMaxBytes;
}

Task<Result<TaskResult>> copy_version(OrderScope& scope, const VersionTask& task,
                                      OpenedVersion* opened) {
  if (const auto& has_room = scope.local().has_room; has_room && !has_room())
    co_return make_error(ErrorCode::NoSpace, "the file system of the metadata is full");
  const Result<void> stored = co_await store_version(scope, task, opened);
  if (!stored && stored.error().code != ErrorCode::AlreadyExists) co_return stored.error();
  co_return TaskResult{Outcome::done};
}

}  // namespace predastore::copy
