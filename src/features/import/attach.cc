#include "features/features.h"
#include "features/import/routes.h"
#include "importer/control/import_health.h"
#include "importer/control/source_lease.h"
#include "importer/job/import_job.h"

namespace predastore::features {
namespace {

constexpr cluster::Advice kImportAdvice{
    "import",
    "Fix the reported error, or resume the import. Its buckets reject writes until it ends.",
    "import status"};

Task<Result<FeatureHealth>> check_imports(importer::ControlContext context, Instant deadline) {
  FeatureHealth health;
  const auto imports = co_await importer::fetch_import_health(context, deadline);
  if (!imports) co_return health;
  for (const std::string& warning : imports->warnings)
    health.findings.push_back({{.advice = &kImportAdvice}, warning});
  health.metrics.gauge("predastore_import_buckets", "Buckets that are being imported.",
                       imports->buckets);
  health.metrics.gauge("predastore_import_failing_buckets",
                       "Imports that cannot continue, or whose last pass had failed versions.",
                       imports->failing_buckets);
  health.metrics.gauge("predastore_import_suspended",
                       "1 if the import job is paused or stopped while buckets are being imported.",
                       imports->is_suspended ? 1 : 0);
  health.metrics.gauge("predastore_import_read_bytes_per_second",
                       "Recent rate of reads from the sources.", imports->bytes_per_second);
  health.metrics.gauge("predastore_import_lag_seconds",
                       "Longest time since an import was last caught up, or since it started.",
                       static_cast<double>(imports->lag_ms) / 1000);
  co_return health;
}

}  // namespace

void attach_import(Registry& registry, const Host& host, Shared& shared) {
  const auto store_of = [&host, &shared](const LoopParts& loop) {
    return importer::LocalStore{loop.env, loop.objects, loop.meta, shared.key_service,
                                host.options.has_room};
  };
  auto& worker = registry.create<importer::Worker>(store_of(host));
  auto& sources = registry.create<importer::SourceLeases>(host.env);
  auto& context = registry.create<importer::ControlContext>(host.env, host.meta, shared.key_service,
                                                            &host.identities, &sources);
  const importer::OrderSender::Parts workers{host.options.config.node_id, worker, host.client,
                                             host.peers, host.meta};
  auto& job = registry.create<importer::ImportJob>(context.settings_target(), workers);

  registry.task(worker);
  registry.job(JobKind::bucket_import, std::bind_front(&importer::ImportJob::run, &job));
  registry.messages({rpc::MessageType::import_order}, worker);
  for (const ImportRoutes rows : {import_iam_routes(), import_routes(), import_source_routes()})
    registry.routes(rows, context);
  registry.health(std::bind_front(check_imports, context));
  registry.on_loop([&worker, store_of](LoopParts loop) { return worker.add_loop(store_of(loop)); });
  registry.on(Event::draining, [&sources] { sources.stop(); });
}

}  // namespace predastore::features
