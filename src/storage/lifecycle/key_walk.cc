#include "lifecycle/key_walk.h"

#include <algorithm>
#include <utility>

namespace predastore::lifecycle {

Task<Result<std::vector<Action>>> KeyWalk::next(Instant deadline) {
  if (!std::exchange(is_started_, true)) {
    for (const meta::PendingUpload& upload : key_.uploads) evaluator_.add_upload(upload);
    for (const ObjectRecord& version : key_.versions) evaluator_.add_version(version);
    marker_ = key_.next_version_marker;
  } else {
    meta::VersionQuery query{.bucket = bucket_,
                             .prefix = key_.key,
                             .key_marker = key_.key,
                             .version_id_marker = marker_,
                             .max_entries = meta::kLifecyclePageVersions,
                             .is_single_key = true};
    PREDA_CO_TRY(const meta::VersionPage page,
                 co_await objects_.list_versions(std::move(query), deadline));
    for (const meta::ListedVersion& listed : page.versions) evaluator_.add_version(listed.record);
    marker_ = page.is_truncated ? page.next_version_id_marker : std::string{};
  }
  if (is_done()) evaluator_.finish();
  std::vector<Action> actions = evaluator_.take_actions();
  aborted_count_ += static_cast<std::size_t>(
      std::ranges::count(actions, meta::LifecycleActionKind::abort_upload, &Action::kind));
  co_return actions;
}

// The page has the oldest uploads. The others can be due only if all of these were.
std::optional<std::int64_t> KeyWalk::next_due_ms() const {
  if (key_.has_more_uploads && aborted_count_ == key_.uploads.size()) return now_ms_;
  return evaluator_.next_due_ms();
}

}  // namespace predastore::lifecycle
