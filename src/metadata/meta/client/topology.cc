#include <algorithm>

#include "base/build_name.h"
#include "base/codec.h"
#include "meta/bootstrap.h"
#include "meta/client/requests.h"
#include "meta/client/write_contexts.h"
#include "meta/service/answers.h"
#include "meta/state/pool_table.h"
#include "meta/topology_service.h"

namespace predastore::meta {
namespace {

std::string text_of(const ObjectId& id) { return std::string{as_text(id.span())}; }

}  // namespace

Task<Result<JobRecord>> TopologyService::start_job(JobKind kind, std::string argument,
                                                   Instant deadline) {
  pb::StartJob request;
  request.set_kind(static_cast<std::uint32_t>(kind));
  request.set_argument(std::move(argument));
  return decoded(submit(std::move(request), deadline));
}

Task<Result<std::vector<JobRecord>>> TopologyService::jobs(Instant deadline) {
  pb::ListJobs request;
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  co_return records_of(found.jobs());
}

Task<Result<JobRecord>> TopologyService::claim_job(JobId id, std::uint64_t claim_before,
                                                   NodeId worker, Instant deadline) {
  pb::ClaimJob request;
  request.set_id(id.value());
  request.set_claim_before(claim_before);
  request.set_worker(worker.value());
  return decoded(submit(std::move(request), deadline));
}

Task<Result<JobRecord>> TopologyService::report_job(JobId id, std::uint64_t claim, JobState state,
                                                    JobProgress progress, Instant deadline) {
  pb::ReportJob request;
  request.set_id(id.value());
  request.set_claim(claim);
  request.set_state(static_cast<std::uint32_t>(state));
  *request.mutable_progress() = to_message(progress);
  return decoded(submit(std::move(request), deadline));
}

Task<Result<JobRecord>> TopologyService::set_job_state(JobId id, JobState state, Instant deadline) {
  pb::SetJobState request;
  request.set_id(id.value());
  request.set_state(static_cast<std::uint32_t>(state));
  return decoded(submit(std::move(request), deadline));
}

Task<Result<void>> TopologyService::move_parts(MoveParts move, Instant deadline) {
  pb::MoveParts request;
  request.set_version_id(std::move(move.version_id));
  request.set_bucket(move.bucket);
  request.set_key(move.key);
  request.set_upload_id(move.upload_id);
  request.set_retained_id(move.retained_id.value());
  request.set_incarnation(move.incarnation.value());
  for (const MoveParts::Move& part : move.moves) {
    pb::PartMove* added = request.add_moves();
    added->set_from(text_of(part.from));
    added->set_to(text_of(part.to));
    added->set_chunk_size_bytes(part.chunk_size_bytes);
  }
  for (const ChunkLayout& layout : move.layouts) *request.add_layouts() = to_message(layout);
  request.set_write_epoch(move.write_epoch.value());
  if (move.class_change) {
    pb::ClassChange* change = request.mutable_class_change();
    change->set_storage_class(move.class_change->storage_class);
    change->set_expected_etag(move.class_change->expected_etag);
    change->set_expected_modified_ms(move.class_change->expected_modified_ms);
    change->set_lifecycle_generation(move.class_change->lifecycle_generation);
  }
  request.set_is_relink(move.is_relink);
  Result<void> moved = co_await submit(std::move(request), deadline);
  if (moved) co_return moved;
  co_return contexts_->after_refusal(move.bucket, std::move(moved).error());
}

// ---- nodes and rings

Task<Result<Topology>> TopologyService::topology(Instant deadline) {
  pb::GetTopology request;
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  Topology topology;
  PREDA_CO_TRY(topology.nodes, records_of(found.nodes()));
  for (const std::uint64_t id : found.draining()) topology.draining.insert(NodeId{id});
  PREDA_CO_TRY(topology.ring, from_message(found.ring()));
  topology.write_epoch = WriteEpoch{found.write_epoch()};
  for (const pb::EpochCount& epoch : found.epochs()) {
    topology.layouts_by_epoch[RingEpoch{epoch.epoch()}] = epoch.count();
    topology.layout_count += epoch.count();
    if (epoch.is_droppable()) topology.droppable.insert(RingEpoch{epoch.epoch()});
  }
  for (const pb::SchemeCount& scheme : found.schemes()) {
    const auto parity = static_cast<std::uint8_t>(scheme.parity_shards());
    topology.parity_min = std::min(topology.parity_min.value_or(parity), parity);
    topology.schemes.insert({static_cast<std::uint8_t>(scheme.data_shards()), parity});
  }
  PREDA_CO_TRY(topology.classes, records_of(found.classes()));
  pb::PoolsAnswer pools = found.pools();
  *pools.mutable_schemes() =
      found.schemes();  // also during an upgrade from a release without pools
  PREDA_CO_TRY(topology.pools, from_message(pools));
  co_return topology;
}

Task<Result<RingRecord>> TopologyService::ring(RingEpoch epoch, Instant deadline) {
  pb::GetRing request;
  request.set_epoch(epoch.value());
  return decoded(fetch(std::move(request), deadline));
}

Task<Result<OldRings>> TopologyService::old_rings(Instant deadline) {
  pb::GetOldRings request;
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  OldRings old;
  old.chunk_count = found.chunk_count();
  for (const std::uint64_t node : found.departed()) old.departed.insert(NodeId{node});
  co_return old;
}

Task<Result<void>> TopologyService::put_node(NodeRecord node, Instant deadline) {
  pb::PutNode request;
  *request.mutable_node() = to_message(node);
  return submit(std::move(request), deadline);
}

Task<Result<void>> TopologyService::set_node_state(NodeId node, NodeState state, Instant deadline) {
  pb::SetNodeState request;
  request.set_node(node.value());
  request.set_state(static_cast<std::uint32_t>(state));
  return submit(std::move(request), deadline);
}

Task<Result<void>> TopologyService::new_ring(RingEpoch from, RingRecord ring, Instant deadline) {
  pb::NewRing request;
  request.set_from(from.value());
  *request.mutable_ring() = to_message(ring);
  return submit(std::move(request), deadline);
}

Task<Result<JobRecord>> TopologyService::change_shape(ShapeChange change, Instant deadline) {
  pb::ChangeShape request;
  request.set_from(change.from.value());
  request.set_departed_count(change.departed_count);
  if (change.ring) *request.mutable_ring() = to_message(*change.ring);
  for (const RingRecord& each : change.pool_rings) *request.add_pool_rings() = to_message(each);
  for (const ShapeChange::NodeChange& node : change.nodes) {
    pb::NodeChange* added = request.add_nodes();
    added->set_node(node.node.value());
    added->set_from(static_cast<std::uint32_t>(node.from));
    added->set_to(static_cast<std::uint32_t>(node.to));
  }
  request.set_staged(std::move(change.staged));
  return decoded(submit(std::move(request), deadline));
}

Task<Result<void>> TopologyService::drop_ring(RingEpoch epoch, Instant deadline) {
  pb::DropRing request;
  request.set_epoch(epoch.value());
  return submit(std::move(request), deadline);
}

Task<Result<void>> TopologyService::raise_feature_level(FeatureLevel from, FeatureLevel to,
                                                        Instant deadline, std::string account_id) {
  pb::RaiseFeatureLevel request;
  if (account_id != kDefaultAccountId) request.set_account_id(std::move(account_id));
  request.set_from(static_cast<std::uint32_t>(from));
  request.set_to(static_cast<std::uint32_t>(to));
  request.set_build(std::string{build_name()});
  return submit(std::move(request), deadline);
}

}  // namespace predastore::meta
