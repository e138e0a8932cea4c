#include "standby/sync/renamed_data.h"

#include <utility>

#include "copy/versions/local_range.h"
#include "meta/client/requests.h"
#include "meta/standby.pb.h"
#include "meta/state/records.h"

namespace predastore::standby {
namespace {

constexpr std::uint32_t kRenamedLookupPage = 250;

bool has_data_of(const ObjectRecord& record, const copy::SourceVersion& version) {
  return record.etag == version.etag && record.size_bytes == version.size_bytes;
}

Task<Result<RetainedId>> find_retained_data(copy::OrderScope& scope,
                                            const copy::VersionTask& task) {
  meta::pb::ListRetained query;
  query.set_bucket(scope.context().bucket);
  query.set_prefix(task.sync->renamed_from);
  query.set_is_single_key(true);
  query.set_max_entries(kRenamedLookupPage);
  RetainedId latest{};
  do {
    PREDA_CO_TRY(const meta::pb::RetainedPage page,
                 co_await scope.local().meta.fetch(query, scope.deadline()));
    for (const meta::pb::RetainedVersion& version : page.versions()) {
      PREDA_CO_TRY(const ObjectRecord record, meta::from_message(version.object()));
      // An earlier removal is not this rename, and may be that of another owner's object.
      if (has_data_of(record, task.version) && record.removed_ms > task.sync->after_ms)
        latest = record.retained_id;
    }
    query.set_cursor(page.cursor());
  } while (!query.cursor().empty());
  if (latest == RetainedId{}) co_return make_error(ErrorCode::NotFound);
  co_return latest;
}

}  // namespace

// The removal of the old name runs concurrently, so the live object is tried first.
Task<std::unique_ptr<object::ObjectReader>> open_renamed(copy::OrderScope& scope,
                                                         const copy::VersionTask& task) {
  if (task.sync->renamed_from.empty()) co_return nullptr;
  object::ObjectName name{scope.context().bucket, task.sync->renamed_from};
  const object::ReadScope everything;
  auto reader = co_await scope.local().objects.open(name, everything);
  if (!reader || !has_data_of((*reader)->record(), task.version)) {
    const Result<RetainedId> retained = co_await find_retained_data(scope, task);
    if (!retained) co_return nullptr;
    name.retained_id = *retained;
    reader = co_await scope.local().objects.open(name, everything);
  }
  if (!reader) co_return nullptr;
  co_return *std::move(reader);
}

Task<Result<void>> copy_renamed(copy::OrderScope& scope, const copy::VersionTask& task,
                                const copy::VersionDetails& details, object::ObjectReader& reader) {
  const ObjectRecord& record = reader.record();
  if (!has_data_of(record, task.version)) co_return make_error(ErrorCode::Conflict);
  if (const auto& has_room = scope.local().has_room; has_room && !has_room())
    co_return make_error(ErrorCode::NoSpace);
  if (record.encryption.is_encrypted()) {
    PREDA_CO_TRY(crypto::Secret key, co_await copy::unwrap_data_key(scope, record.encryption));
    PREDA_CO_CHECK(reader.unlock(std::move(key)));
  }
  if (copy::is_copied_in_parts(task.version))
    co_return co_await copy::copy_in_parts(scope, task, &reader);
  copy::OpenedVersion opened{details,
                             std::make_unique<copy::ReusedRange>(reader, 0, record.size_bytes)};
  PREDA_CO_CHECK(co_await copy::copy_version(scope, task, &opened));
  co_return Result<void>{};
}

}  // namespace predastore::standby
