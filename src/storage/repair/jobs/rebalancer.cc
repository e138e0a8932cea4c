#include "repair/jobs/rebalancer.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "chunk/write_plan.h"
#include "digest/crc.h"
#include "repair/healing/repair_settings.h"
#include "repair/jobs/damage_check.h"
#include "telemetry/node_names.h"

namespace predastore::repair {
namespace {

// Older layouts are rewritten even if nothing moves, which bounds the number of rings.
constexpr std::uint32_t kRingEpochsKeptMax = 32;
constexpr std::uint64_t kRateStepBytes = 1U << 20;
constexpr Duration kSlotPollInterval = 500ms;
constexpr Duration kJournalWaitPerPass = 15s;
// The old copy of a moved shard is garbage, which is collected after 2 to 3 minutes.
constexpr Duration kFreedSpaceDelay = 5min;
constexpr std::size_t kNamedDamageMax = 100;

std::uint64_t shard_bytes_of(const ChunkLayout& layout) {
  const std::uint64_t k = layout.rs.data_shards;
  return (layout.size_bytes + k - 1) / k;
}

std::string chunk_name(const ObjectId& id) { return "chunk of " + to_hex(id.span().last(8)); }

Detour detour_of(const meta::Topology& topology, const std::set<NodeId>& up,
                 const OutageList& outages) {
  Detour detour;
  for (const auto& [node, outage] : outages.nodes) {
    if (outage.has_started && !up.contains(node)) detour.out.insert(node);
  }
  detour.open = up;
  for (const NodeId node : topology.closed()) detour.open.erase(node);
  for (const NodeRecord& node : topology.nodes) {
    if (node.is_departed) detour.departed.insert(node.node);
  }
  return detour;
}

}  // namespace

Rebalancer::Rebalancer(Environment env, RebalanceOptions options, meta::MetaService& meta,
                       chunk::ChunkService& chunks, shard::ShardService& shards, HealNodes& nodes,
                       std::function<void(const ShardKey&)> on_damage, jobs::Throttle::Load load)
    : env_(env),
      options_(std::move(options)),
      meta_(meta),
      chunks_(chunks),
      nodes_(nodes),
      mover_(env, MoveOptions{}, meta, chunks, shards, std::move(on_damage)),
      names_(env, meta),
      budget_(env.clock, std::move(load)),
      move_ended_(env.clock) {}

Task<Result<void>> Rebalancer::run(jobs::JobControl* control) {
  if (control->progress().items_done > 0) {
    // A previous leader may have relieved any node.
    const auto cluster = co_await meta_.cluster_state(call_deadline());
    if (cluster && cluster->garbage_pending > 0) {
      for (const RingRecord& each : cluster->rings()) {
        for (const RingSlot& slot : each.slots)
          relieved_at_[{slot.node, each.pool}] = env_.clock.now();
      }
    }
  }
  meta::RingSettlement seen;
  const auto pass = [this, control, &seen] { return one_pass(control, &seen); };
  for (;;) {
    // The last pass has read every layout and found nothing to move.
    PREDA_CO_CHECK(co_await control->repeat(options_.passes, pass));
    const auto settled = co_await meta::settle_ring(&meta_, seen, call_deadline());
    if (settled || settled.error().code != ErrorCode::Conflict) co_return settled;
    PREDA_CO_CHECK(co_await control->wait(kSlotPollInterval));
  }
}

// `seen` gets the state at the start of the pass.
Task<Result<jobs::JobPass>> Rebalancer::one_pass(jobs::JobControl* control,
                                                 meta::RingSettlement* seen) {
  Pass pass;
  pass.control = control;
  PREDA_CO_TRY(const meta::ClusterState cluster, co_await meta_.cluster_state(call_deadline()));
  pass.context.nameable_since = cluster.oldest_accepted();
  PREDA_CO_TRY(*seen, co_await meta::fetch_ring_settlement(&meta_, call_deadline()));
  PREDA_CO_CHECK(co_await refresh(&pass));
  pass.changed = 0;
  seen->ring_epoch = pass.last_epoch;
  seen->empty_nodes = pass.closed;
  jobs::begin_pass(control->progress(), conditions_of(pass, seen->change_count));
  TaskGroup tasks{env_.executor, env_.clock};
  const Result<void> scanned = co_await scan(&pass, &tasks);
  (void)co_await tasks.join();
  PREDA_CO_CHECK(scanned);
  co_await report_damage(&pass);
  if (options_.check_journal && pass.changed + pass.waiting + pass.failed + pass.damaged == 0) {
    PREDA_CO_CHECK(co_await wait_for_journal(&pass));
  }
  co_return static_cast<const jobs::JobPass&>(pass);
}

// A digest of everything whose change requires another pass.
std::string Rebalancer::conditions_of(const Pass& pass, std::uint64_t change_count) {
  std::string text = std::to_string(pass.last_epoch.value()) + " " + std::to_string(change_count);
  for (const NodeId node : pass.closed) text += " " + std::to_string(node.value());
  for (const auto& [pool, view] : pass.pools) {
    text.append("/").append(pool.stored());
    for (const NodeId node : view.detour.out) text += " " + std::to_string(node.value());
  }
  return std::to_string(digest::crc64nvme(as_bytes(text)));
}

// Operators switch a drained node off when the job is done. Passes continue during a long wait,
// because the ring may change again.
Task<Result<void>> Rebalancer::wait_for_journal(Pass* pass) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(call_deadline()));
  const Instant until = env_.clock.now() + kJournalWaitPerPass;
  for (const NodeRecord& node : topology.nodes) {
    if (node.is_departed || !topology.draining.contains(node.node)) continue;
    while (pass->waiting == 0) {
      const Result<void> released = co_await options_.check_journal(node.node, call_deadline());
      if (released) break;
      pass->control->progress().detail =
          jobs::waiting_text("node " + node.name + ": " + released.error().detail);
      PREDA_CO_CHECK(co_await pass->control->wait(kSlotPollInterval));
      if (env_.clock.now() >= until) ++pass->waiting;
    }
  }
  co_return Result<void>{};
}

// A layout does not name its object, so the names are searched for.
Task<void> Rebalancer::report_damage(Pass* pass) {
  if (pass->damaged_ids.empty()) co_return;
  std::set<ObjectId> ids;
  for (const auto& [id, error] : pass->damaged_ids) ids.insert(id);
  const auto names = co_await names_.find(std::move(ids), call_deadline());
  for (const auto& [id, error] : pass->damaged_ids) {
    const auto found = names.find(id);
    const std::string name =
        found == names.end() ? chunk_name(id) : found->second.bucket + "/" + found->second.key;
    pass->note(pass->control->progress(), name, error);
  }
}

Task<Result<void>> Rebalancer::refresh(Pass* pass) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(call_deadline()));
  // What is copied is stamped with an epoch that was taken before.
  pass->context.write_epoch = topology.write_epoch;
  for (const NodeRecord& node : topology.nodes) {
    if (node.is_departed) pass->context.departed.insert(node.node);
  }
  if (topology.last_epoch() != pass->last_epoch || topology.closed() != pass->closed) {
    for (const RingRecord& record : topology.rings()) {
      PREDA_CO_TRY(pass->pools[record.pool].ring, ring::Ring::make(record));
    }
    pass->last_epoch = topology.last_epoch();
    pass->closed = topology.closed();
    ++pass->changed;  // what was passed may have to move now: another pass
  }
  pass->control->progress().items_total = topology.layout_count;
  PREDA_CO_TRY(RepairSettings settings, co_await fetch_repair_settings(&meta_, call_deadline()));
  PREDA_CO_TRY(const auto rate, co_await meta::settings::kJobRate.get(meta_, call_deadline()));
  pass->has_rate_limit = rate.value_or(0) > 0;
  const std::set<NodeId> up = co_await nodes_.up(call_deadline());
  PoolCapacities capacities = nodes_.capacities();
  budget_.configure(capacities, settings.drive_bytes_per_second, settings.pool_drive_speeds);
  for (auto& [pool, view] : pass->pools) {
    view.up = serving_nodes(up, capacities[pool]);
    Detour detour = detour_of(topology, view.up, settings.pool_outages[pool]);
    if (detour.out != view.detour.out) ++pass->changed;
    view.detour = std::move(detour);
  }
  co_return Result<void>{};
}

// The cursor may be ahead of the moves in flight, so a pass is clean only until it plans one.
Task<Result<void>> Rebalancer::scan(Pass* pass, TaskGroup* tasks) {
  JobProgress& progress = pass->control->progress();
  for (bool is_last = false; !is_last;) {
    PREDA_CO_TRY(
        std::vector<ChunkLayout> layouts,
        co_await meta_.layouts_after(progress.cursor, options_.page_layouts, call_deadline()));
    if (layouts.empty()) break;
    is_last = layouts.size() < options_.page_layouts;
    std::string cursor = chunk_key(layouts.back().object_id, layouts.back().chunk_index);
    for (ChunkLayout& layout : layouts) {
      ++progress.items_seen;
      if (layout.ring_epoch > pass->last_epoch) continue;  // refresh() will cause another pass
      pass->pools.try_emplace(layout.pool);
      note_full_nodes(layout, *pass);
      std::optional<Plan> planned = plan(std::move(layout), *pass);
      if (!planned) continue;
      progress.clean_under.clear();
      if (full_destination(*planned)) planned->uses.clear();  // it will not use the budget
      PREDA_CO_CHECK(co_await wait_for_turn(pass, &*planned));
      for (const NodeId node : planned->nodes) pass->busy.emplace(node, planned->layout.pool);
      tasks->spawn(run_move(pass, *std::move(planned)));
    }
    pass->advance(progress, std::move(cursor));
    PREDA_CO_CHECK(co_await pass->control->step(0));
    PREDA_CO_CHECK(co_await refresh(pass));
  }
  co_return Result<void>{};
}

// Only a chunk that leaves a closed node, or one outside its ring, goes to a substitute for lack of
// space.
void Rebalancer::note_full_nodes(const ChunkLayout& layout, Pass& pass) const {
  PoolView& pool = pass.pools.at(layout.pool);
  pool.detour.full.clear();
  const auto is_left = [&](const ShardPlace& place) {
    return pass.closed.contains(place.node) ||
           std::ranges::count(pool.ring.drives(), place.node, &ring::Candidate::node) == 0;
  };
  if (std::ranges::none_of(layout.places, is_left)) return;
  for (const NodeId node : pool.detour.open) {
    if (!chunks_.health(layout.pool).has_room_for_moves(node, shard_bytes_of(layout)))
      pool.detour.full.insert(node);
  }
}

// None if the chunk stays as it is.
std::optional<Rebalancer::Plan> Rebalancer::plan(ChunkLayout layout, const Pass& pass) const {
  const PoolView& pool = pass.pools.at(layout.pool);
  const bool is_on_closed = std::ranges::any_of(layout.places, [&](const ShardPlace& place) {
    return place.is_stored && pass.closed.contains(place.node);
  });
  // Under the current ring, a place that is not the ring's is a substitute.
  const bool is_current = layout.ring_epoch == pool.ring.epoch() && !is_on_closed;
  Plan plan;
  plan.wanted = wanted_nodes(layout, pool.ring, pool.detour);
  if (!plan.wanted.empty()) plan.moves = moves_to(layout, plan.wanted);
  const bool stays =
      !plan.wanted.empty() && !is_on_closed &&
      std::ranges::all_of(plan.moves, [](const ShardMove& move) { return move.from == move.to; });
  if (stays && layout.ring_epoch.value() + kRingEpochsKeptMax > pool.ring.epoch().value())
    return std::nullopt;
  if (is_current && !can_return_home(plan.moves, pool)) return std::nullopt;
  plan.is_optional = is_current;
  plan.layout = std::move(layout);
  plan.ring_epoch = pool.ring.epoch();
  assign(plan, pass);
  return plan;
}

// Whether the reason for the substitutes has passed.
bool Rebalancer::can_return_home(const std::vector<ShardMove>& moves, const PoolView& pool) const {
  return !moves.empty() && std::ranges::all_of(moves, [&](const ShardMove& move) {
    return !move.is_missing && pool.up.contains(move.from) && pool.up.contains(move.to) &&
           chunks_.health(pool.ring.pool()).space_of(move.to) == ring::Space::ample;
  });
}

// The worker is a destination, so its shard crosses the network once.
void Rebalancer::assign(Plan& plan, const Pass& pass) {
  const auto bytes = static_cast<double>(shard_bytes_of(plan.layout));
  for (const ShardMove& move : plan.moves) {
    if (move.is_missing || pass.context.departed.contains(move.from)) continue;
    if (!plan.worker) plan.worker = move.to;
    plan.uses.push_back({move.from, bytes, 0, plan.layout.pool});
    plan.uses.push_back({move.to, 0, bytes, plan.layout.pool});
  }
  for (const DriveUse& use : plan.uses) plan.nodes.push_back(use.node);
  if (plan.nodes.empty()) plan.nodes.emplace_back();
}

// Waits for free slots, for the rate limit and for the budget. `plan` is the caller's.
Task<Result<void>> Rebalancer::wait_for_turn(Pass* pass, const Plan* plan) {
  const auto is_saturated = [this, pass, plan](NodeId node) {
    return pass->busy.count({node, plan->layout.pool}) >=
           budget_.transfers_max(node, plan->layout.pool, options_.at_once);
  };
  PREDA_CO_CHECK(co_await pass->control->step(0));
  while (std::ranges::any_of(plan->nodes, is_saturated)) {
    (void)co_await move_ended_.wait_until(env_.clock.now() + kSlotPollInterval);
    PREDA_CO_CHECK(co_await pass->control->step(0));
  }
  if (!plan->worker) co_return Result<void>{};
  std::uint64_t bytes = 0;
  for (const DriveUse& use : plan->uses) bytes += static_cast<std::uint64_t>(use.written_bytes);
  // In steps, so that a low rate does not delay progress reports and cancellation.
  while (pass->has_rate_limit && bytes > 0) {
    const std::uint64_t part = std::min(bytes, kRateStepBytes);
    PREDA_CO_CHECK(co_await pass->control->step(part));
    bytes -= part;
  }
  for (;;) {
    const Duration wait = budget_.try_charge(plan->uses, false);
    if (wait == Duration{}) co_return Result<void>{};
    PREDA_CO_CHECK(co_await pass->control->wait(wait));
  }
}

Task<void> Rebalancer::run_move(Pass* pass, Plan plan) {
  Result<void> moved = co_await try_move(pass, &plan);
  if (!moved)
    moved = co_await check_for_damage(&meta_, plan.layout, moved.error(), call_deadline());
  for (const NodeId node : plan.nodes) pass->busy.erase(pass->busy.find({node, plan.layout.pool}));
  move_ended_.notify_all();
  JobProgress& progress = pass->control->progress();
  if (moved) progress.items_done += plan.moves.size();
  for (const ShardMove& move : plan.moves) {
    if (moved && !move.is_missing) relieved_at_[{move.from, plan.layout.pool}] = env_.clock.now();
  }
  if (plan.is_optional) co_return;
  if (moved) {
    ++pass->changed;
    co_return;
  }
  if (moved.error().code == ErrorCode::NoSpace && expects_room(plan)) {
    ++pass->waiting;
    const std::string name = telemetry::node_name(full_destination(plan).value_or(NodeId{}));
    progress.detail = jobs::waiting_text("node " + name + " is freeing the space of moved shards");
    co_return;
  }
  // A worker that is stopping has not moved the chunk. A full node needs the operator.
  if (plan.worker && moved.error().code == ErrorCode::Cancelled)
    moved = chunk::node_obstacle(*plan.worker, moved.error());
  jobs::Setback setback = jobs::setback_of(moved.error());
  if (setback == jobs::Setback::cancelled) setback = jobs::Setback::overtaken;
  if (moved.error().code == ErrorCode::NoSpace) setback = jobs::Setback::failed;
  if (setback == jobs::Setback::damaged && pass->damaged_ids.size() < kNamedDamageMax) {
    pass->damaged_ids.emplace(plan.layout.object_id, moved.error());
  } else {
    pass->note(progress, chunk_name(plan.layout.object_id), moved.error(), setback);
  }
}

// `plan` is the caller's.
Task<Result<void>> Rebalancer::try_move(Pass* pass, const Plan* plan) {
  const ChunkLayout& layout = plan->layout;
  if (plan->wanted.empty())
    co_return make_error(ErrorCode::Unsupported,
                         "the ring has too few nodes for the chunk's scheme");
  for (const ShardMove& move : plan->moves) {
    if (plan->worker && !move.is_missing && !pass->context.departed.contains(move.from) &&
        !pass->pools.at(layout.pool).up.contains(move.to))
      co_return chunk::node_obstacle(move.to, make_error(ErrorCode::Unavailable));
  }
  PREDA_CO_CHECK(take_room(*plan));
  if (plan->worker) {
    MoveOrder order{layout.object_id, layout.chunk_index, layout.generation, plan->ring_epoch,
                    plan->wanted};
    PREDA_CO_TRY(const std::uint64_t bytes,
                 co_await nodes_.move_chunk(*plan->worker, std::move(order),
                                            env_.clock.now() + options_.order_timeout));
    pass->control->progress().bytes_done += bytes;
    co_return Result<void>{};
  }
  ChunkMover::Context context = pass->context;
  context.ring_epoch = plan->ring_epoch;
  context.control = pass->control;
  const auto moved = co_await mover_.move_chunk(&context, layout, plan->wanted);
  pass->control->progress().bytes_done += context.bytes_done;
  co_return moved;
}

std::optional<NodeId> Rebalancer::full_destination(const Plan& plan) const {
  for (const ShardMove& move : plan.moves) {
    if (!move.is_missing &&
        !chunks_.health(plan.layout.pool).has_room_for_moves(move.to, shard_bytes_of(plan.layout)))
      return move.to;
  }
  return std::nullopt;
}

bool Rebalancer::expects_room(const Plan& plan) const {
  const auto relieved =
      relieved_at_.find({full_destination(plan).value_or(NodeId{}), plan.layout.pool});
  return relieved != relieved_at_.end() && env_.clock.now() < relieved->second + kFreedSpaceDelay;
}

// All or nothing: a chunk that cannot move must not use up the room of its other destinations.
Result<void> Rebalancer::take_room(const Plan& plan) {
  if (const auto full = full_destination(plan))
    return make_error(ErrorCode::NoSpace, "node " + telemetry::node_name(*full) +
                                              " is too full: add capacity, or delete objects");
  for (const ShardMove& move : plan.moves) {
    if (!move.is_missing)
      (void)chunks_.health(plan.layout.pool)
          .take_room_for_moves(move.to, shard_bytes_of(plan.layout));
  }
  return {};
}

}  // namespace predastore::repair
