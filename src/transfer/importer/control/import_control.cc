#include "importer/control/import_control.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "meta/settings.h"

namespace predastore::importer {
namespace {

constexpr int kControlAttemptsMax = 5;  // of a change that conflicts with the job or an operator

// Only the latest job can be active.
Task<Result<std::optional<JobRecord>>> fetch_import_job(copy::ControlContext context) {
  PREDA_CO_TRY(const auto jobs, co_await context.meta.jobs(context.deadline()));
  std::optional<JobRecord> latest;
  for (const JobRecord& job : jobs) {
    if (job.kind == JobKind::bucket_import) latest = job;
  }
  co_return latest;
}

Task<Result<ImportJobState>> fetch_import_job_state(copy::ControlContext context) {
  PREDA_CO_TRY(const auto job, co_await fetch_import_job(context));
  if (!job || !is_active(job->state)) co_return ImportJobState::stopped;
  co_return job->state == JobState::paused ? ImportJobState::paused : ImportJobState::running;
}

Task<Result<void>> require_active_import(copy::ControlContext context) {
  PREDA_CO_TRY(const ImportOverview overview, co_await fetch_overview(context));
  if (overview.state != ImportJobState::idle) co_return Result<void>{};
  co_return make_error(ErrorCode::Conflict,
                       "no bucket is being imported; see `predastore import status`");
}

Task<Result<void>> store_finish_request(copy::ControlContext context, BucketImport* import,
                                        FinishRequest request) {
  PREDA_CO_TRY(const ImportJobState state, co_await fetch_import_job_state(context));
  if (state != ImportJobState::running)
    co_return make_error(
        ErrorCode::Conflict,
        fmt::format("cannot finish the import of bucket {}: the import job is {}. Run `predastore "
                    "import resume` first",
                    import->bucket, state == ImportJobState::paused ? "paused" : "stopped"));
  request.id = pending_finish_id(*import);
  if (request.id != 0 && request == import->spec->finish) co_return Result<void>{};
  request.id = std::max(import->spec->finish.id, import->progress.finish_id) + 1;
  ImportSpec spec = *import->spec;
  spec.finish = request;
  if (request.keeps_deleted) spec.removal = {};
  ImportStore store{context.meta};
  PREDA_CO_CHECK(
      co_await store.replace_spec(import->bucket, *import->spec, spec, context.deadline()));
  import->spec = std::move(spec);
  co_return Result<void>{};
}

// A paused job would otherwise stay in `job ls` after its last import is cancelled.
Task<void> release_idle_import_job(copy::ControlContext context) {
  const auto state = co_await fetch_import_job_state(context);
  if (!state || *state != ImportJobState::paused) co_return;
  const auto overview = co_await fetch_overview(context);
  if (overview && overview->state == ImportJobState::idle) (void)co_await run_import_job(context);
}

}  // namespace

Task<Result<ImportOverview>> fetch_overview(copy::ControlContext context) {
  ImportOverview overview;
  PREDA_CO_TRY(overview.state, co_await fetch_import_job_state(context));
  ImportStore store{context.meta};
  PREDA_CO_TRY(overview.imports, co_await store.list(context.deadline()));
  if (std::ranges::none_of(overview.imports,
                           [](const auto& each) { return each.spec.has_value(); }))
    overview.state = ImportJobState::idle;
  if (overview.state == ImportJobState::stopped) {
    // An import may have started between the two reads.
    PREDA_CO_TRY(overview.state, co_await fetch_import_job_state(context));
  }
  co_return overview;
}

Task<Result<BucketImport>> require_import(copy::ControlContext context, std::string bucket) {
  ImportStore store{context.meta};
  PREDA_CO_TRY(auto import, co_await store.find(bucket, context.deadline()));
  if (import) co_return *std::move(import);
  co_return make_error(
      ErrorCode::NotFound,
      fmt::format("bucket {:.255} has no import; see `predastore import status`", bucket));
}

Task<Result<BucketImport>> require_running_import(copy::ControlContext context,
                                                  std::string bucket) {
  PREDA_CO_TRY(BucketImport import, co_await require_import(context, bucket));
  if (import.spec) co_return import;
  co_return make_error(
      ErrorCode::Conflict,
      fmt::format("the import of bucket {} has ended; see `predastore import status`", bucket));
}

Task<Result<void>> pause_imports(copy::ControlContext context) {
  PREDA_CO_CHECK(co_await require_active_import(context));
  PREDA_CO_TRY(const auto job, co_await fetch_import_job(context));
  if (!job || !is_active(job->state))
    co_return make_error(ErrorCode::Conflict,
                         "the import job is not running; see `predastore job ls`");
  PREDA_CO_CHECK(
      co_await context.meta.set_job_state(job->id, JobState::paused, context.deadline()));
  co_return Result<void>{};
}

Task<Result<void>> resume_imports(copy::ControlContext context) {
  PREDA_CO_CHECK(co_await require_active_import(context));
  co_return co_await run_import_job(context);
}

Task<Result<void>> wake_imports(copy::ControlContext context) {
  const std::uint64_t value = context.env.random.next_u64();
  co_return co_await meta::settings::kImportWakeUp.put(context.meta, value, context.deadline());
}

Task<Result<void>> run_import_job_unless_paused(copy::ControlContext context) {
  PREDA_CO_TRY(const ImportJobState state, co_await fetch_import_job_state(context));
  if (state == ImportJobState::paused) co_return Result<void>{};
  co_return co_await run_import_job(context);
}

Task<Result<void>> run_import_job(copy::ControlContext context) {
  PREDA_CO_TRY(const auto job, co_await fetch_import_job(context));
  if (job && job->state == JobState::running) co_return Result<void>{};
  if (job && (job->state == JobState::paused || job->state == JobState::failed)) {
    PREDA_CO_CHECK(
        co_await context.meta.set_job_state(job->id, JobState::running, context.deadline()));
    co_return Result<void>{};
  }
  std::string no_argument;
  const auto started = co_await context.meta.start_job(JobKind::bucket_import,
                                                       std::move(no_argument), context.deadline());
  if (!started && started.error().code != ErrorCode::AlreadyExists) co_return started.error();
  co_return Result<void>{};
}

Task<Result<BucketImport>> request_finish(copy::ControlContext context, std::string bucket,
                                          FinishRequest request) {
  for (int attempt = 1;; ++attempt) {
    PREDA_CO_TRY(BucketImport import, co_await require_import(context, bucket));
    if (!import.spec && import.progress.phase == Phase::finished) co_return import;
    if (!import.spec)
      co_return make_error(ErrorCode::Conflict,
                           fmt::format("the import of bucket {} was cancelled", bucket));
    const Result<void> stored = co_await store_finish_request(context, &import, request);
    if (stored) co_return import;
    if (stored.error().code != ErrorCode::Conflict || attempt == kControlAttemptsMax)
      co_return stored.error();
  }
}

std::uint64_t pending_finish_id(const BucketImport& import) {
  if (!import.spec || import.spec->finish.id <= import.progress.finish_id) return 0;
  return import.spec->finish.id;
}

Task<Result<BucketImport>> request_removal(copy::ControlContext context, std::string bucket,
                                           copy::Amount accepted) {
  PREDA_CO_TRY(BucketImport import, co_await require_running_import(context, bucket));
  PREDA_CO_TRY(const ImportJobState state, co_await fetch_import_job_state(context));
  if (state != ImportJobState::running)
    co_return make_error(ErrorCode::Conflict,
                         "the import job is not running. Run `predastore import resume` first");
  if (pending_finish_id(import) != 0)
    co_return make_error(
        ErrorCode::Conflict,
        fmt::format("bucket {} is being compared. Wait until `import finish` has ended", bucket));
  ImportSpec spec = *import.spec;
  if (spec.removal.id > import.progress.removal_id && spec.removal.accepted == accepted)
    co_return import;
  spec.removal = {std::max(spec.removal.id, import.progress.removal_id) + 1, accepted,
                  import.progress.removed() + accepted};
  ImportStore store{context.meta};
  PREDA_CO_CHECK(co_await store.replace_spec(bucket, *import.spec, spec, context.deadline()));
  import.spec = std::move(spec);
  co_return import;
}

Task<Result<BucketImport>> cancel_import(copy::ControlContext context, std::string bucket) {
  ImportStore store{context.meta};
  for (int attempt = 1;; ++attempt) {
    // The epoch is read first. If it still applies, the progress belongs to the same import.
    auto record = co_await context.meta.get_bucket(bucket, context.deadline());
    PREDA_CO_TRY(BucketImport import, co_await require_import(context, bucket));
    if (!import.spec && import.progress.phase == Phase::cancelled) co_return import;
    if (!import.spec)
      co_return make_error(ErrorCode::Conflict,
                           fmt::format("the import of bucket {} has already finished", bucket));
    if (!record) co_return record.error();
    import.spec.reset();
    import.progress.phase = next_phase(import.progress.phase, PhaseEvent::cancel_requested);
    import.progress.updated_ms = context.env.clock.wall_now().time_since_epoch().count();
    import.progress.bytes_per_second = 0;
    import.progress.error.clear();
    const Result<void> ended =
        co_await store.end(*std::move(record), import.progress, context.deadline());
    if (ended) {
      co_await release_idle_import_job(context);
      co_return import;
    }
    if (ended.error().code != ErrorCode::Conflict || attempt == kControlAttemptsMax)
      co_return ended.error();
  }
}

}  // namespace predastore::importer
