#include "copy/directory/directory_access.h"
#include "copy/source/source_lease.h"
#include "features/features.h"
#include "features/import/routes.h"
#include "importer/job/import_job.h"

namespace predastore::features {

void attach_import(Registry& registry, const Host& host, Shared& shared) {
  auto& directories = registry.create<copy::DirectoryAccess>(
      host.options.config.node_id, private_paths(host.options),
      host.options.config.startup.minio.static_key);
  const auto store_of = [&host, &shared, &directories](const LoopParts& loop) {
    return copy::LocalStore{
        loop.env,           loop.objects,          loop.meta,
        shared.key_service, host.options.has_room, copy::make_pull_runner(importer::select_task),
        &directories};
  };
  auto& worker = registry.create<copy::Worker>(store_of(host), "import-worker",
                                               [&directories] { directories.sweep(); });
  auto& sources = registry.create<copy::SourceLeases>(host.env);
  auto& context = registry.create<copy::ControlContext>(host.env, host.meta, shared.key_service,
                                                        &host.identities, &sources);
  const copy::OrderSender::Parts workers{host.options.config.node_id, worker, host.client,
                                         host.peers, host.meta};
  auto& job = registry.create<importer::ImportJob>(context.settings_target(), workers);

  context.orders = &job.orders();
  context.directories = &directories;
  shared.imports = &context;
  registry.task(worker);
  registry.job(JobKind::bucket_import, std::bind_front(&importer::ImportJob::run, &job));
  registry.messages({rpc::MessageType::import_order}, worker);
  for (const ImportRoutes rows : {import_iam_routes(), import_routes(), import_source_routes()})
    registry.routes(rows, context);
  registry.health({"imports", std::bind_front(check_imports, context)});
  registry.on_loop([&worker, store_of](LoopParts loop) { return worker.add_loop(store_of(loop)); });
  sources.allow_directories(workers.self, job.relay());
  registry.on(Event::draining, [&sources] { sources.stop(); });
}

}  // namespace predastore::features
