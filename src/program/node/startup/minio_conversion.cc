#include "node/startup/minio_conversion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>

#include "admin/access/apply.h"
#include "base/size_text.h"
#include "features/features.h"
#include "features/import/minio_volumes.h"
#include "importer/control/import_control.h"
#include "importer/control/import_start.h"
#include "importer/iam/iam_import.h"
#include "meta/settings.h"
#include "model/rs_scheme.h"
#include "node/node.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kConversionLogInterval = 5s;
constexpr const char* kAcceptLossesAdvice =
    "To convert without these, set PREDASTORE_MINIO_ACCEPT_LOSSES=on";

// Written by the thread that plans.
struct PlanProgress {
  std::atomic<std::uint64_t> versions{0};
  std::atomic<std::uint64_t> bytes{0};
};

Task<void> log_plan_progress(StopSignal* done, const PlanProgress* progress) {
  for (bool is_running = true; is_running;) {
    telemetry::log_info(
        "made progress checking MinIO's volumes",
        {{"versions", progress->versions.load()}, {"bytes", progress->bytes.load()}});
    is_running = co_await done->sleep_for(kConversionLogInterval);
  }
}

Result<void> check_obstacles(const importer::DirectoryPlan& plan, bool accepts_losses) {
  for (const std::string& note : plan.notes)
    telemetry::log_info("checked MinIO's volumes", {{"note", note}});
  std::string list;
  for (const importer::Obstacle& each : plan.obstacles) {
    list += fmt::format("  {}: {}\n", each.subject, each.detail);
    if (accepts_losses)
      telemetry::log_warn("accepted a loss", {{"subject", each.subject}, {"detail", each.detail}});
  }
  if (plan.obstacle_count == 0 || accepts_losses) return {};
  return make_error(
      ErrorCode::Conflict,
      fmt::format("cannot convert MinIO's data without losses ({} in total):\n{}MinIO's files are "
                  "unchanged. Correct these with MinIO's image, or copy from a running MinIO with "
                  "`predastore import`. {}",
                  plan.obstacle_count, list, kAcceptLossesAdvice));
}

void log_accepted_differences(const importer::BucketImport& import) {
  if (import.progress.difference_count == 0) return;
  telemetry::log_warn("converted a bucket with losses; see `predastore import differences`",
                      {{"bucket", import.bucket}, {"losses", import.progress.difference_count}});
}

// Order of writes: the record with the fingerprint, the identities, the buckets, and the complete
// record. Each step can be repeated, and no client is served before the last one.
class MinioConversion {
 public:
  MinioConversion(Environment env, Node& node)
      : env_(env),
        node_(node),
        startup_(node.config().startup),
        context_(*node.features().imports),
        source_{features::minio_volumes_of(node.config())} {
    context_.new_bucket_rs = node.rs();
    if (startup_.minio.conversion_plan) plan_ = *startup_.minio.conversion_plan;
  }

  Task<Result<void>> run() {
    PREDA_CO_TRY(record_, co_await features::fetch_conversion(&node_.meta(), context_.deadline()));
    const auto load = [this] { return features::load_minio_stamps(source_.paths); };
    stamps_ = co_await run_blocking(env_.blocking, load);
    if (record_.is_complete) co_return co_await check_later_writes();
    if (record_.fingerprint.empty()) {
      // An operator may have chosen the name .predastore for an ordinary node.
      PREDA_CO_TRY(const auto buckets, co_await node_.meta().list_buckets(context_.deadline()));
      if (stamps_.empty() || !buckets.empty()) co_return Result<void>{};
    }
    if (is_read_only()) co_return incomplete(node_.config().read_only_reason);
    PREDA_CO_TRY(const bool can_import,
                 co_await node_.meta().has_reached(feature::kDirectoryImport, context_.deadline()));
    if (!can_import)
      co_return make_error(ErrorCode::Unavailable, "the new cluster is raising its feature level");
    PREDA_CO_CHECK(co_await prepare());
    const Result<void> copied = co_await copy_all();
    // MinIO takes no lock. Its writes can also fail the copy, and accepting losses would not help.
    PREDA_CO_TRY(const std::string fingerprint, co_await load_fingerprint());
    if (fingerprint != record_.fingerprint) co_return source_changed();
    PREDA_CO_CHECK(copied);
    co_return co_await complete();
  }

 private:
  Task<Result<void>> copy_all() {
    PREDA_CO_CHECK(co_await copy_identities());
    for (const std::string& bucket : plan_.buckets) {
      PREDA_CO_CHECK(co_await start_bucket(bucket));
      if (env_.clock.now() < log_at_) continue;
      PREDA_CO_TRY(const auto imports, co_await imports_.list(context_.deadline()));
      log_progress(imports);
    }
    co_return co_await wait_for_buckets();
  }

  void log_progress(const std::vector<importer::BucketImport>& imports) {
    log_at_ = env_.clock.now() + kConversionLogInterval;
    copy::Amount copied;
    for (const importer::BucketImport& import : imports)
      copied += copy::Amount{import.progress.versions_copied, import.progress.bytes_copied};
    telemetry::log_info(
        "made progress converting MinIO's data",
        {{"versions", fmt::format("{} of {}", copied.versions, plan_.versions)},
         {"size", fmt::format("{} of {}", size_text(copied.bytes), size_text(plan_.bytes))}});
  }

  bool is_read_only() const { return !node_.config().read_only_reason.empty(); }

  static Error incomplete(const std::string& reason) {
    return make_error(
        ErrorCode::Conflict,
        fmt::format("cannot complete the conversion of MinIO's data: {}. MinIO's files are "
                    "unchanged, and the next start resumes the conversion",
                    reason));
  }

  Error source_changed() const {
    return make_error(
        ErrorCode::Conflict,
        fmt::format("MinIO's data has changed during its conversion. Stop MinIO, and mount all "
                    "drives. To convert again, move the incomplete copy {} out of {}",
                    features::kConvertedDirectory, fmt::join(source_.paths, ", ")));
  }

  Task<Result<void>> save() {
    return meta::settings::kMinioConversion.put(node_.meta(), encode_json(record_),
                                                context_.deadline());
  }

  Task<Result<std::string>> load_fingerprint() {
    telemetry::log_info("started to check MinIO's volumes for changes");
    const auto walk = [this] { return importer::fingerprint_directories(source_.paths); };
    co_return co_await run_blocking(env_.blocking, walk);
  }

  Task<Result<void>> prepare() {
    if (plan_.fingerprint.empty()) {
      PREDA_CO_CHECK(co_await plan_conversion(env_, source_.paths, &startup_, &plan_));
    }
    record_.has_losses = record_.has_losses || plan_.obstacle_count > 0;
    if (record_.fingerprint == plan_.fingerprint) co_return Result<void>{};
    if (!record_.fingerprint.empty()) co_return source_changed();
    record_.fingerprint = plan_.fingerprint;
    co_return co_await save();
  }

  // The plan has reported all other losses.
  Task<Result<void>> copy_identities() {
    if (!plan_.has_identities) co_return Result<void>{};
    importer::IamImportOptions options;
    if (plan_.has_root_keys && startup_.root_key)
      options.root_user = startup_.root_key->access_key_id;
    PREDA_CO_TRY(const auto report,
                 co_await importer::import_iam(context_, &node_.access(), source_, options));
    for (const importer::IamItem& item : report.items) {
      if (item.outcome != importer::IamOutcome::conflict) continue;
      record_.has_losses = true;
      telemetry::log_warn("failed to convert an identity",
                          {{"name", item.name}, {"detail", item.reason}});
      if (!startup_.minio.accepts_losses)
        co_return incomplete(fmt::format("identities conflict. {}", kAcceptLossesAdvice));
    }
    co_return Result<void>{};
  }

  Task<Result<void>> start_bucket(std::string bucket) {
    PREDA_CO_TRY(const auto stored, co_await imports_.find(bucket, context_.deadline()));
    if (stored && stored->progress.phase == importer::Phase::finished) co_return Result<void>{};
    const importer::ImportSpec spec{.source = {.directories = source_}, .source_bucket = bucket};
    if (!stored) {  // otherwise the job has resumed it, and may finish it at any time
      PREDA_CO_CHECK(
          co_await importer::start_import(context_, bucket, spec, node_.config().region));
    }
    PREDA_CO_CHECK(co_await importer::run_import_job(context_));
    // The copy verifies the data, and the fingerprint covers later changes of the metadata.
    const importer::FinishRequest request{.accepts_differences = startup_.minio.accepts_losses,
                                          .checks_versions = false};
    PREDA_CO_CHECK(co_await importer::request_finish(context_, bucket, request));
    co_return Result<void>{};
  }

  Task<Result<void>> wait_for_buckets() {
    for (;;) {
      PREDA_CO_TRY(const auto overview, co_await importer::fetch_overview(context_));
      if (overview.state == importer::ImportJobState::stopped)
        co_return incomplete("the import job has stopped");
      for (const importer::BucketImport& import : overview.imports) {
        if (import.progress.phase == importer::Phase::finished) {
          record_.has_losses = record_.has_losses || import.progress.difference_count > 0;
        } else if (importer::pending_finish_id(import) == 0) {
          co_return co_await explain_failure(&import);
        }
      }
      if (overview.state == importer::ImportJobState::idle) {
        std::ranges::for_each(overview.imports, log_accepted_differences);
        co_return Result<void>{};
      }
      if (env_.clock.now() >= log_at_) log_progress(overview.imports);
      co_await sleep_for(env_.clock, 50ms + 1ms * std::ssize(overview.imports));
    }
  }

  Task<Result<void>> explain_failure(const importer::BucketImport* import) {
    const importer::ImportProgress& progress = import->progress;
    if (!progress.finish_error.empty() || progress.difference_pages == 0)
      co_return incomplete(fmt::format(
          "bucket {}: {}", import->bucket,
          progress.finish_error.empty() ? "its import was not finished" : progress.finish_error));
    PREDA_CO_TRY(const auto page,
                 co_await imports_.differences(import->bucket, 0, context_.deadline()));
    for (const copy::Difference& each : page.differences)
      telemetry::log_error(
          "failed to convert a version or setting",
          {{"bucket", import->bucket}, {"key", each.key}, {"detail", each.detail}});
    co_return incomplete(fmt::format("bucket {} has {} differences; see the log. {}",
                                     import->bucket, progress.difference_count,
                                     kAcceptLossesAdvice));
  }

  // The stamps are older than the last comparison of the fingerprint, so they hide no write.
  Task<Result<void>> complete() {
    const auto measure = [this] {
      return features::measure_minio_files(source_.paths, plan_.buckets);
    };
    record_.file_bytes = co_await run_blocking(env_.blocking, measure);
    record_.stamps = stamps_;
    record_.is_complete = true;
    PREDA_CO_CHECK(co_await save());
    telemetry::log_info("converted MinIO's data",
                        {{"buckets", plan_.buckets.size()},
                         {"versions", plan_.versions},
                         {"losses", record_.has_losses ? "accepted" : "none"}});
    co_return Result<void>{};
  }

  // A missing drive has no stamp, and so does not count as a change.
  Task<Result<void>> check_later_writes() {
    if (std::ranges::includes(record_.stamps, stamps_)) co_return Result<void>{};
    // The value changes with MinIO's next start, so a forgotten variable hides nothing.
    const std::string consent = "until-" + stamps_.back();
    if (startup_.minio.ignored_writes != consent) {
      const Result<std::string> found = co_await load_fingerprint();
      if (!found || *found != record_.fingerprint)
        co_return make_error(
            ErrorCode::Conflict,
            fmt::format(
                "MinIO has used {} since the conversion: {}. To serve Predastore's data without "
                "MinIO's changes, set PREDASTORE_MINIO_IGNORE_WRITES={}. To convert again, "
                "without Predastore's changes, move {} out of each volume",
                fmt::join(source_.paths, ", "),
                found ? "its data has changed" : found.error().detail, consent,
                features::kConvertedDirectory));
    }
    record_.stamps = stamps_;
    if (!is_read_only()) (void)co_await save();  // a node with a full disk must still start
    co_return Result<void>{};
  }

  Environment env_;
  Node& node_;
  const StartupOptions& startup_;
  copy::ControlContext context_;
  copy::DirectorySpec source_;
  importer::ImportStore imports_{context_.meta};
  importer::DirectoryPlan plan_;
  features::ConversionRecord record_;
  std::vector<std::string> stamps_;
  Instant log_at_ = env_.clock.now();
};

}  // namespace

// With a declared key, the start waits for the metadata anyway. It then also notices an incomplete
// conversion whose source has disappeared.
bool has_minio_volumes(const Config& config) {
  const std::vector<std::string> volumes = features::minio_volumes_of(config);
  if (config.startup.root_key) return !volumes.empty();
  return std::ranges::any_of(volumes, importer::is_minio_drive);
}

Task<Result<void>> plan_conversion(Environment env, std::vector<std::string> volumes,
                                   const StartupOptions* startup, importer::DirectoryPlan* plan) {
  const RsConfig scheme = automatic_rs(volumes.size());
  importer::DirectoryPlanOptions options{
      {scheme, kInlineDefaultBytes, copies_for(scheme, volumes.size())}};
  options.reads_data = false;  // the copy verifies it, and a second read would double the time
  if (startup->root_key) options.root_user = startup->root_key->access_key_id;
  if (const auto& declared = startup->minio.webhooks; declared && declared->targets) {
    for (const auto& target : *declared->targets) options.targets.insert(target.first);
  }
  PlanProgress progress;
  options.on_progress = [&progress](const importer::DirectoryPlan& so_far) {
    progress.versions = so_far.versions;
    progress.bytes = so_far.bytes;
    return true;
  };
  StopSignal done{env.clock};
  TaskGroup logging{env.executor, env.clock};
  logging.spawn(log_plan_progress(&done, &progress));
  const auto walk = [&] { return importer::plan_directories(volumes, options, env.random); };
  Result<importer::DirectoryPlan> planned = co_await run_blocking(env.blocking, walk);
  done.stop();
  (void)co_await logging.join();
  if (!planned)
    co_return make_error(ErrorCode::Conflict,
                         fmt::format("cannot convert MinIO's data: {}. MinIO's files are unchanged",
                                     planned.error().detail));
  *plan = *std::move(planned);
  co_return check_obstacles(*plan, startup->minio.accepts_losses);
}

Task<Result<void>> convert_minio_volumes(Environment env, Node* node) {
  MinioConversion conversion{env, *node};
  for (;;) {
    Result<void> converted = co_await conversion.run();
    if (converted) co_return converted;
    const ErrorCode code = converted.error().code;
    if (code != ErrorCode::Unavailable && code != ErrorCode::TimedOut &&
        code != ErrorCode::NotLeader)
      co_return converted;
    telemetry::log_warn("failed to check or convert MinIO's volumes; retrying",
                        {{"error", converted.error().to_string()}});
    co_await sleep_for(env.clock, 1s);
  }
}

}  // namespace predastore::node
