#include "repair/shape/shape_steps.h"

#include "meta/settings.h"

namespace predastore::repair {
namespace {

constexpr Duration kCallTimeout = 10s;

// A new job, or an active one, which runs from then on.
Task<Result<JobId>> ensure_job(Clock& clock, meta::MetaService& meta) {
  const auto started = co_await meta.start_job(JobKind::rebalance, {}, clock.now() + kCallTimeout);
  if (started) co_return started->id;
  if (started.error().code != ErrorCode::AlreadyExists) co_return started.error();
  PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await meta.jobs(clock.now() + kCallTimeout));
  for (const JobRecord& job : jobs) {
    if (job.kind != JobKind::rebalance || !is_active(job.state)) continue;
    if (job.state == JobState::running) co_return job.id;
    PREDA_CO_TRY(const JobRecord resumed, co_await meta.set_job_state(job.id, JobState::running,
                                                                      clock.now() + kCallTimeout));
    co_return resumed.id;
  }
  co_return make_error(ErrorCode::Unavailable, "the job has just ended; retry the request");
}

}  // namespace

Task<Result<JobId>> make_change(Clock& clock, meta::MetaService& meta, meta::ShapeChange change) {
  PREDA_CO_TRY(const meta::ClusterState state,
               co_await meta.cluster_state(clock.now() + kCallTimeout));
  if (state.feature_level >= feature::kAtomicTopology) {
    PREDA_CO_TRY(const JobRecord job,
                 co_await meta.change_shape(std::move(change), clock.now() + kCallTimeout));
    co_return job.id;
  }
  PREDA_CO_CHECK(co_await ensure_job(clock, meta));
  for (const auto& node : change.nodes) {
    if (node.to != meta::NodeState::active) continue;
    PREDA_CO_CHECK(co_await meta.set_node_state(node.node, node.to, clock.now() + kCallTimeout));
  }
  if (change.ring) {
    PREDA_CO_CHECK(co_await meta.new_ring(change.from, *change.ring, clock.now() + kCallTimeout));
  }
  for (const auto& node : change.nodes) {
    if (node.to == meta::NodeState::active) continue;
    PREDA_CO_CHECK(co_await meta.set_node_state(node.node, node.to, clock.now() + kCallTimeout));
  }
  if (!change.staged.empty()) {
    const meta::Setting<std::string> staged{meta::settings::kStagedRingName};
    PREDA_CO_CHECK(co_await staged.clear(meta, clock.now() + kCallTimeout));
  }
  // It may have ended before there was anything to move.
  co_return co_await ensure_job(clock, meta);
}

}  // namespace predastore::repair
