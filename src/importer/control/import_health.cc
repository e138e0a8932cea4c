#include "importer/control/import_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "meta/settings.h"

namespace predastore::importer {
namespace {

std::string affected_buckets_text(const std::string& first, std::uint64_t count) {
  if (count == 1) return "bucket " + first;
  return fmt::format("bucket {} and {} more", first, count - 1);
}

}  // namespace

ImportHealth judge_imports(const ImportOverview& overview, std::int64_t now_ms) {
  ImportHealth health;
  std::string first;
  std::string first_failing;
  for (const BucketImport& import : overview.imports) {
    if (!import.spec) continue;
    const ImportProgress& progress = import.progress;
    if (health.buckets++ == 0) first = import.bucket;
    const bool is_failing =
        !progress.error.empty() || (progress.last_pass && progress.last_pass->failed > 0);
    if (is_failing && health.failing_buckets++ == 0) first_failing = import.bucket;
    if (overview.state == ImportJobState::running)
      health.bytes_per_second += progress.bytes_per_second;
    health.lag_ms =
        std::max(health.lag_ms, now_ms - std::max(progress.caught_up_ms, progress.started_ms));
  }
  const bool is_paused = overview.state == ImportJobState::paused;
  health.is_suspended = is_paused || overview.state == ImportJobState::stopped;
  if (health.is_suspended)
    health.warnings.push_back(fmt::format("the import of {} is {}",
                                          affected_buckets_text(first, health.buckets),
                                          is_paused ? "paused" : "stopped"));
  else if (health.failing_buckets > 0)
    health.warnings.push_back(
        fmt::format("the import of {} is failing",
                    affected_buckets_text(first_failing, health.failing_buckets)));
  return health;
}

Task<Result<ImportHealth>> fetch_import_health(ControlContext context, Instant deadline) {
  context.not_after = deadline;
  std::string prefix = meta::settings::kImportSpec.key();
  std::string after;
  PREDA_CO_TRY(const auto specs, co_await context.meta.list_settings(
                                     std::move(prefix), std::move(after), 1, deadline));
  if (specs.settings.empty()) co_return ImportHealth{};
  PREDA_CO_TRY(const ImportOverview overview, co_await fetch_overview(context));
  co_return judge_imports(overview, context.env.clock.wall_now().time_since_epoch().count());
}

}  // namespace predastore::importer
