// Connects a node to the import in importer/.
#include <functional>

#include "node/node.h"
#include "node/node_parts.h"

namespace predastore::node {

// An import bypasses the meter: it must not count as client load, for which repair slows down.
void Node::open_import() {
  Parts& parts = *parts_;
  const importer::LocalStore store{env_, *parts.objects, meta(), parts.key_service.get(),
                                   options_.has_room};
  parts.import_worker = std::make_unique<importer::Worker>(store);
  const importer::OrderSender::Parts workers{config().node_id, *parts.import_worker, parts.client,
                                             *parts.heal_peers, meta()};
  parts.import_job = std::make_unique<importer::ImportJob>(
      importer::SettingsTarget{env_, meta(), parts.key_service.get(), *parts.identities}, workers);
  parts.server.handle(rpc::MessageType::import_order,
                      std::bind_front(&importer::Worker::answer, parts.import_worker.get()));
  parts.growing->job_runner().handle(
      JobKind::bucket_import, std::bind_front(&importer::ImportJob::run, parts.import_job.get()));
}

}  // namespace predastore::node
