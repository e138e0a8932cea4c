#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "features/import/routes.h"
#include "meta/settings.h"

namespace predastore::features {
namespace {

constexpr cluster::Advice kImportAdvice{
    "import",
    "Fix the reported error, or resume the import. Its buckets reject writes until it ends.",
    "import status"};

std::string affected_buckets_text(const std::string& first, std::uint64_t count) {
  if (count == 1) return "bucket " + first;
  return fmt::format("bucket {} and {} more", first, count - 1);
}

}  // namespace

FeatureHealth judge_imports(const importer::ImportOverview& overview, std::int64_t now_ms) {
  std::uint64_t buckets = 0;
  std::uint64_t failing_buckets = 0;
  std::uint64_t bytes_per_second = 0;
  std::int64_t lag_ms = 0;
  std::string first;
  std::string first_failing;
  for (const importer::BucketImport& import : overview.imports) {
    if (!import.spec) continue;
    const importer::ImportProgress& progress = import.progress;
    if (buckets++ == 0) first = import.bucket;
    const bool is_failing =
        !progress.error.empty() || (progress.last_pass && progress.last_pass->failed > 0);
    if (is_failing && failing_buckets++ == 0) first_failing = import.bucket;
    if (overview.state == importer::ImportJobState::running)
      bytes_per_second += progress.bytes_per_second;
    lag_ms = std::max(lag_ms, now_ms - std::max(progress.caught_up_ms, progress.started_ms));
  }
  const bool is_paused = overview.state == importer::ImportJobState::paused;
  const bool is_suspended = is_paused || overview.state == importer::ImportJobState::stopped;
  FeatureHealth health;
  const auto warn = [&health](const std::string& affected, std::string_view state) {
    health.add_warning(kImportAdvice, fmt::format("the import of {} is {}", affected, state),
                       {.resource = affected});
  };
  if (is_suspended)
    warn(affected_buckets_text(first, buckets), is_paused ? "paused" : "stopped");
  else if (failing_buckets > 0)
    warn(affected_buckets_text(first_failing, failing_buckets), "failing");
  health.metrics.gauge("predastore_import_buckets", "Buckets that are being imported.", buckets);
  health.metrics.gauge("predastore_import_failing_buckets",
                       "Imports that cannot continue, or whose last pass had failed versions.",
                       failing_buckets);
  health.metrics.gauge("predastore_import_suspended",
                       "1 if the import job is paused or stopped while buckets are being imported.",
                       is_suspended ? 1 : 0);
  health.metrics.gauge("predastore_import_read_bytes_per_second",
                       "Recent rate of reads from the sources.", bytes_per_second);
  health.metrics.gauge("predastore_import_lag_seconds",
                       "Longest time since an import was last caught up, or since it started.",
                       static_cast<double>(lag_ms) / 1000);
  return health;
}

Task<Result<FeatureHealth>> check_imports(copy::ControlContext context, Instant deadline) {
  context.not_after = deadline;
  std::string prefix = meta::settings::kImportSpec.key();
  std::string after;
  const auto specs =
      co_await context.meta.list_settings(std::move(prefix), std::move(after), 1, deadline);
  if (!specs) co_return specs.error();
  Result<importer::ImportOverview> overview = importer::ImportOverview{};
  if (!specs->settings.empty()) overview = co_await importer::fetch_overview(context);
  if (!overview) co_return overview.error();
  co_return judge_imports(*overview, context.env.clock.wall_now().time_since_epoch().count());
}

}  // namespace predastore::features
