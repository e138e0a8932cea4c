#include "importer/job/source_guard.h"

#include <fmt/format.h>

#include <utility>

namespace predastore::importer {
namespace {

constexpr std::size_t kGuardSampleVersions = 8;

}  // namespace

Task<Result<void>> SourceGuard::check() {
  const bool is_resumed = !before_shared_key_.empty();
  PREDA_CO_TRY(bool is_shared, co_await find_shared_version(before_shared_key_));
  if (!is_shared && is_resumed) {
    PREDA_CO_TRY(is_shared, co_await find_shared_version(std::string{}));
  }
  if (is_shared || unlisted_.empty()) co_return Result<void>{};
  for (const SourceVersion& version : unlisted_) {
    PREDA_CO_TRY(const bool exists,
                 co_await source_.exists(context_.source_bucket, version.key, version.version_id));
    if (exists) co_return Result<void>{};
  }
  co_return make_error(
      ErrorCode::Conflict,
      fmt::format(
          "the source bucket {} has none of the imported versions, so it may have been "
          "emptied or created again. Nothing more is removed. To keep what was copied, run "
          "`predastore import cancel {}`. To remove it, repeat `import start` for this bucket with "
          "--follow-emptied",
          context_.source_bucket.name, context_.bucket));
}

// Usually the first page of each side has one.
Task<Result<bool>> SourceGuard::find_shared_version(std::string after_key) {
  unlisted_.clear();
  LocalListing local{meta_, clock_, {.bucket = context_.bucket, .key_marker = after_key}};
  SourceListing listing{source_, context_.source_bucket, after_key};
  std::optional<SourceKey> listed = SourceKey{};
  for (;;) {
    PREDA_CO_TRY(const std::vector<LocalVersion> versions, co_await local.take_key());
    if (versions.empty()) co_return false;
    const std::string& key = versions.front().version.key;
    while (listed && listed->key < key) {
      PREDA_CO_TRY(listed, co_await listing.next());
    }
    std::vector<SourceVersion> at_source;
    if (listed && listed->key == key) at_source = std::move(listed->versions);
    for (VersionTask& task : plan_key(at_source, versions, true)) {
      if (task.action == kCheckAction) {
        before_shared_key_ = std::move(after_key);
        co_return true;
      }
      if (task.action == kRemoveAction && unlisted_.size() < kGuardSampleVersions)
        unlisted_.push_back(std::move(task.version));
    }
    after_key = key;
  }
}

}  // namespace predastore::importer
