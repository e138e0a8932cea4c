#include "cli/import/pass_watch.h"

#include <fmt/format.h>

#include "cli/import/import_output.h"

namespace predastore::cli {
namespace {

constexpr Duration kImportFailureTolerance = 30s;

}  // namespace

CommandResult<void> ImportJobWatch::observe(const api::ImportList& list, Instant now) {
  if (list.state != "stopped")
    stopped_since_.reset();
  else if (!stopped_since_)
    stopped_since_ = now;
  const bool has_stopped = stopped_since_ && now - *stopped_since_ >= kImportFailureTolerance;
  if (list.state != "paused" && !has_stopped) return {};
  return CommandError{
      kExitFailed,
      fmt::format("the import job is {}. Run `predastore import resume`, then repeat this command",
                  list.state)};
}

PassWatch::PassWatch(const api::ImportList& before) : since_ms_(before.time_ms) {
  for (const api::BucketImport& import : before.imports) {
    if (import.active) old_passes_ms_[import.bucket] = import.pass_started_ms;
  }
}

// The leader's clock may be ahead of the responding node's, so the pass that was seen running does
// not count either. A new import has no older passes.
bool PassWatch::has_new_pass(const api::BucketImport& import) const {
  if (!import.last_pass) return false;
  const auto old = old_passes_ms_.find(import.bucket);
  return old == old_passes_ms_.end() ||
         (import.last_pass_started_ms >= since_ms_ && import.last_pass_started_ms > old->second);
}

std::optional<CommandResult<void>> PassWatch::observe(const api::ImportList& list, Instant now) {
  std::vector<std::string> errors;
  bool is_waiting = false;
  for (const api::BucketImport& import : list.imports) {
    if (import.error.empty()) failing_since_.erase(import.bucket);
    if (import.phase == "cancelled") {
      errors.push_back(fmt::format("the import of bucket {} was cancelled", import.bucket));
    } else if (import.active && has_new_pass(import)) {
      if (import.last_pass->held > 0) errors.push_back(held_removals_text(import));
      if (const std::uint64_t failed = import.last_pass->failed - import.last_pass->held)
        errors.push_back(fmt::format("bucket {}: {} failed. The next pass retries them",
                                     import.bucket, counted(failed, "version")));
    } else if (import.active && !import.error.empty()) {
      const Instant since = failing_since_.try_emplace(import.bucket, now).first->second;
      if (now - since < kImportFailureTolerance)
        is_waiting = true;
      else
        errors.push_back(fmt::format("bucket {} keeps failing: {}", import.bucket, import.error));
    } else if (import.active) {
      is_waiting = true;
    }
  }
  if (is_waiting) {
    CommandResult<void> job = job_.observe(list, now);
    return job ? std::nullopt : std::optional{std::move(job)};
  }
  if (errors.empty()) return CommandResult<void>{};
  return CommandResult<void>{errors_of_buckets("the import has not caught up", errors)};
}

}  // namespace predastore::cli
