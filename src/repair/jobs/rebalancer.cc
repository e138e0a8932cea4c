#include "repair/jobs/rebalancer.h"

#include <algorithm>

#include "base/text.h"
#include "chunk/paced_rebuild.h"
#include "chunk/shard_drives.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::repair {
namespace {

ShardKey key_of(const ChunkLayout& layout, ShardRole role) {
  return {layout.object_id, layout.chunk_index, role};
}

Task<void> pace(JobControl* control, std::uint64_t bytes) { (void)co_await control->step(bytes); }

std::string cursor_of(const ChunkLayout& layout) {
  return chunk_key(layout.object_id, layout.chunk_index);
}

}  // namespace

Task<Result<void>> Rebalancer::run(JobControl* control) {
  const auto pass = [this, control] { return one_pass(control); };
  co_return co_await control->repeat(options_.passes, pass);
}

Task<Result<JobPass>> Rebalancer::one_pass(JobControl* control) {
  Pass pass;
  PREDA_CO_CHECK(co_await run_pass(control, &pass));
  co_return JobPass{pass.changed, pass.failed};
}

Task<Result<void>> Rebalancer::run_pass(JobControl* control, Pass* pass) {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(call_deadline()));
  PREDA_CO_TRY(pass->ring, ring::Ring::make(topology.ring));
  PREDA_CO_TRY(const meta::ClusterState cluster, co_await meta_.cluster_state(call_deadline()));
  if (cluster.feature_level >= feature::kStrictRepair)
    pass->nameable_since = cluster.oldest_accepted();
  pass->write_epoch = topology.write_epoch;
  take_nodes(topology, pass);
  control->progress().items_total = topology.layout_count;
  for (bool is_last = false; !is_last;) {
    // What is copied is stamped with an epoch that was taken before.
    std::string after = control->progress().cursor;
    PREDA_CO_TRY(
        std::vector<ChunkLayout> layouts,
        co_await meta_.layouts_after(std::move(after), options_.page_layouts, call_deadline()));
    if (layouts.empty()) co_return Result<void>{};
    is_last = layouts.size() < options_.page_layouts;
    std::string cursor = cursor_of(layouts.back());
    PREDA_CO_CHECK(co_await run_page(control, pass, std::move(layouts)));
    control->progress().cursor = std::move(cursor);
    PREDA_CO_TRY(const meta::Topology now, co_await meta_.topology(call_deadline()));
    pass->write_epoch = now.write_epoch;
    const std::set<NodeId> closed = pass->closed;
    take_nodes(now, pass);
    if (now.ring.epoch == pass->ring.epoch() && pass->closed == closed) continue;
    PREDA_CO_TRY(pass->ring, ring::Ring::make(now.ring));
    ++pass->changed;  // what was passed may have to move now: another pass
  }
  co_return Result<void>{};
}

void Rebalancer::take_nodes(const meta::Topology& topology, Pass* pass) {
  pass->closed = topology.closed();
  pass->departed.clear();
  for (const NodeRecord& node : topology.nodes) {
    if (node.is_departed) pass->departed.insert(node.node);
  }
}

// By its epoch alone: a place that is not the ring's is a substitute, and stays until the next
// epoch, unless it is on a node that is to be empty.
bool Rebalancer::is_settled(const ChunkLayout& layout, const Pass& pass) const {
  return layout.ring_epoch == pass.ring.epoch() &&
         std::ranges::none_of(layout.places, [&](const ShardPlace& place) {
           return place.is_stored && pass.closed.contains(place.node);
         });
}

Task<Result<void>> Rebalancer::run_page(JobControl* control, Pass* pass,
                                        std::vector<ChunkLayout> layouts) {
  Semaphore slots{env_.clock, options_.at_once};
  TaskGroup tasks{env_.executor, env_.clock};
  Result<void> still_ours;
  for (ChunkLayout& layout : layouts) {
    ++control->progress().items_seen;
    if (is_settled(layout, *pass)) continue;
    (void)co_await slots.acquire(1, kNever);
    still_ours = co_await control->step(0);
    if (!still_ours) {
      slots.release(1);
      break;
    }
    tasks.spawn(move_chunk(control, pass, &slots, std::move(layout)));
  }
  (void)co_await tasks.join();
  co_return still_ours;
}

// `slots` has given one to this.
Task<void> Rebalancer::move_chunk(JobControl* control, Pass* pass, Semaphore* slots,
                                  ChunkLayout layout) {
  const SemaphoreHold slot{*slots, 1};
  const std::string name = to_hex(layout.object_id.span().last(8));
  const auto moved = co_await try_chunk(control, pass, std::move(layout));
  if (moved) {
    ++pass->changed;
    co_return;
  }
  const ErrorCode code = moved.error().code;
  if (code == ErrorCode::Cancelled) co_return;
  if (code == ErrorCode::NotFound || code == ErrorCode::Conflict) {
    ++pass->changed;  // deleted or changed meanwhile: the next pass sees what it is now
    co_return;
  }
  ++pass->failed;
  ++control->progress().errors;
  control->progress().detail = "chunk of " + name + ": " + moved.error().to_string();
}

Task<Result<void>> Rebalancer::try_chunk(JobControl* control, Pass* pass, ChunkLayout layout) {
  const Instant deadline = env_.clock.now() + options_.chunk_timeout;
  const std::vector<NodeId> wanted = wanted_nodes(layout, pass->ring);
  if (wanted.empty())
    co_return make_error(ErrorCode::Unsupported,
                         "the ring has too few nodes for the chunk's scheme");
  const std::vector<ShardMove> moves = moves_to(layout, wanted);
  PREDA_CO_CHECK(take_room(layout, moves));
  meta::SwapLayout swap;
  swap.write_epoch = pass->write_epoch;
  swap.layout = in_epoch(layout, pass->ring.epoch(), wanted);
  if (moves.empty()) {
    swap.layout.generation = next(swap.layout.generation);
  } else {
    PREDA_CO_TRY(Placed placed, co_await place_anew(control, pass, layout, moves, deadline));
    swap.layout = in_epoch(std::move(placed.layout), pass->ring.epoch(), wanted);
    swap.write_epoch = std::min(swap.write_epoch, placed.layout.write_epoch);
    swap.reports_seen = placed.reports_seen;
  }
  const auto swapped = co_await meta_.swap_layout(std::move(swap), call_deadline());
  if (!swapped) {
    // A repair of the same generation may have been faster, and its shard replaced by ours where
    // both wrote to one node; then all of the chunk is looked at again.
    for (const ShardMove& move : moves) {
      if (!pass->nameable_since) on_damage_(key_of(layout, move.role));
    }
    co_return swapped.error();
  }
  control->progress().items_done += moves.size();
  co_return Result<void>{};
}

Result<void> Rebalancer::take_room(const ChunkLayout& layout, const std::vector<ShardMove>& moves) {
  const std::uint64_t k = layout.rs.data_shards;
  const std::uint64_t shard_bytes = (layout.size_bytes + k - 1) / k;
  for (const ShardMove& move : moves) {
    if (move.is_missing || chunks_.health().take_room_for_moves(move.to, shard_bytes)) continue;
    return make_error(ErrorCode::NoSpace, "node " + telemetry::node_name(move.to) +
                                              " is too full: lower its weight, or add capacity");
  }
  return {};
}

// All shards that move, at their new nodes, under the next generation; what cannot be copied now is
// rebuilt, what never can be is missing. An error when one of them is not durable: what was written
// is an orphan.
Task<Result<Rebalancer::Placed>> Rebalancer::place_anew(JobControl* control, const Pass* pass,
                                                        ChunkLayout layout,
                                                        std::vector<ShardMove> moves,
                                                        Instant deadline) {
  const auto is_gone = [pass](const ShardMove& move) {
    return move.is_missing || pass->departed.contains(move.from);
  };
  ChunkLayout planned = layout;
  for (const ShardMove& move : moves)
    planned.places[move.role.value()] = {
        .node = move.to, .write_id = WriteId{}, .is_missing = is_gone(move)};
  std::vector<ShardKey> lost;
  chunk::RebuildRequest request;
  Placed placed{layout};
  WriteEpoch oldest = pass->write_epoch;
  for (const ShardMove& move : moves) {
    if (is_gone(move)) continue;
    const RoleSet apart = chunk::others_on(planned, move.to, move.role);
    auto copy = co_await copy_shard(control, pass, layout, move, apart, &lost, deadline);
    if (copy) {
      take_copy(move, *copy, placed.layout);
      oldest = std::min(oldest, copy->stored.write_epoch);
      continue;
    }
    if (copy.error().code == ErrorCode::Cancelled) co_return copy.error();
    request.targets.push_back({move.role, move.to});
  }
  if (request.targets.empty()) {
    placed.layout.generation = next(layout.generation);
  } else {
    if (pass->nameable_since) {
      PREDA_CO_TRY(placed.reports_seen,
                   co_await report_lost(layout, std::move(lost), call_deadline()));
    } else {
      for (const ShardKey& key : lost) on_damage_(key);
    }
    request.layout = std::move(placed.layout);  // with the copies, which can be read already
    PREDA_CO_TRY(placed.layout, co_await rebuild(control, pass, std::move(request), deadline));
    oldest = std::min(oldest, placed.layout.write_epoch);
  }
  placed.layout.write_epoch = oldest;
  for (const ShardMove& move : moves) {
    if (is_gone(move)) placed.layout.places[move.role.value()] = planned.places[move.role.value()];
  }
  if (!chunk::settle_drives(placed.layout).empty())
    co_return make_error(ErrorCode::Unavailable, "a node lacks a separate drive for each shard");
  co_return placed;
}

// The node also says where it has the shards that the new one is apart from.
void Rebalancer::take_copy(const ShardMove& move, const Copied& copy, ChunkLayout& layout) {
  layout.places[move.role.value()] = {.node = move.to, .write_id = copy.stored.write_id};
  chunk::take_drives(layout, move.to, copy.drives);
}

Task<Result<ChunkLayout>> Rebalancer::rebuild(JobControl* control, const Pass* pass,
                                              chunk::RebuildRequest request, Instant deadline) {
  const std::vector<chunk::RebuildTarget> targets = request.targets;
  const std::uint64_t read_bytes = request.layout.size_bytes;
  PREDA_CO_TRY(const shard::ShardStamp stamp, co_await stamp_of(request.layout, deadline));
  request.incarnation = stamp.incarnation;
  request.write_epoch = pass->write_epoch;
  request.nameable_since = pass->nameable_since;
  chunk::Pace at_rate = [control](std::uint64_t bytes) { return pace(control, bytes); };
  // A low rate is no reason to give up.
  auto rebuilt = co_await chunk::rebuild_at(std::move(at_rate), chunks_, std::move(request),
                                            env_.clock.now() + options_.rebuild_timeout);
  // A store that has something newer of an unchanged layout would be met again at once, and for
  // ever.
  if (!rebuilt && rebuilt.error().code == ErrorCode::Conflict)
    co_return make_error(ErrorCode::Unavailable, rebuilt.error().detail);
  if (!rebuilt) co_return rebuilt.error();
  for (const chunk::RebuildTarget& target : targets) {
    const ShardPlace& place = rebuilt->places[target.role.value()];
    if (place.node != target.node || place.is_missing)
      co_return make_error(ErrorCode::Unavailable, "a node failed to store its shard");
  }
  control->progress().bytes_done += read_bytes;
  PREDA_CO_CHECK(co_await control->step(0));
  co_return rebuilt;
}

// Shards that were not on their nodes are in the repair queue before anything is made of the rest:
// this worker may end at any moment. Answers with the number of reports that the swap has seen.
Task<Result<std::uint64_t>> Rebalancer::report_lost(ChunkLayout layout, std::vector<ShardKey> lost,
                                                    Instant deadline) {
  PREDA_CO_TRY(const meta::RepairItem item,
               co_await meta_.repair_item(layout.object_id, layout.chunk_index, deadline));
  if (item.layout.generation != layout.generation)
    co_return make_error(ErrorCode::Conflict, "the layout was changed concurrently");
  std::erase_if(lost, [&item](const ShardKey& key) {
    return std::ranges::find(item.damaged, key.role) != item.damaged.end();
  });
  const std::size_t count = lost.size();
  PREDA_CO_CHECK(co_await meta_.report_damage(std::move(lost), deadline));
  co_return item.report_count + count;
}

// Any shard's stamp tells the incarnation of the bucket.
Task<Result<shard::ShardStamp>> Rebalancer::stamp_of(ChunkLayout layout, Instant deadline) {
  for (std::uint8_t role = 0; role < layout.places.size(); ++role) {
    const ShardPlace& place = layout.places[role];
    if (!place.is_stored || place.is_missing) continue;
    const auto info = co_await shards_.stat(place.node, key_of(layout, ShardRole{role}),
                                            std::min(deadline, call_deadline()));
    if (info) co_return info->stamp;
  }
  co_return make_error(ErrorCode::Unavailable, "no node with a shard of the chunk is reachable");
}

// The records as they are, under a write id of this try. Nothing is decoded: each was checked
// against its header by the fetch, and their number is that of the commit record. `lost` gets the
// shard when its node has it no more; the caller waits for this.
Task<Result<Rebalancer::Copied>> Rebalancer::copy_shard(JobControl* control, const Pass* pass,
                                                        ChunkLayout layout, ShardMove move,
                                                        RoleSet apart, std::vector<ShardKey>* lost,
                                                        Instant deadline) {
  const ShardKey key = key_of(layout, move.role);
  const WriteId held = layout.places[move.role.value()].write_id;
  auto info = co_await shards_.stat(move.from, key, std::min(deadline, call_deadline()));
  if (info && info->stamp.write_id != held)
    info = make_error(ErrorCode::NotFound, "the stored shard has a different write id");
  if (!info) {
    if (info.error().code == ErrorCode::NotFound) lost->push_back(key);
    co_return info.error();
  }
  const std::uint32_t count = info->segment_count;
  shard::ShardStamp stamp = info->stamp;
  while ((stamp.write_id = WriteId{env_.random.next_u64()}) == WriteId{}) {
  }
  stamp.generation = next(layout.generation);
  stamp.write_epoch = pass->write_epoch;
  const Instant begin_by = std::min(deadline, call_deadline());
  PREDA_CO_TRY(const std::unique_ptr<shard::ShardWriter> writer,
               co_await shards_.create(move.to, key, stamp, apart, begin_by));
  for (std::uint32_t next_segment = 0; next_segment < count;) {
    auto segments = co_await shards_.fetch(move.from, key, held, SegmentIndex{next_segment},
                                           shard::kFetchSegmentsMax, call_deadline());
    if (segments && segments->empty())
      segments = make_error(ErrorCode::Corruption, "the shard is shorter than its committed size");
    if (!segments) {
      if (segments.error().code == ErrorCode::Corruption) lost->push_back(key);
      co_return segments.error();
    }
    std::uint64_t bytes = 0;
    for (const shard::Segment& segment : *segments) bytes += segment.stored.size();
    next_segment += static_cast<std::uint32_t>(segments->size());
    PREDA_CO_CHECK(co_await writer->append(std::move(*segments), call_deadline()));
    control->progress().bytes_done += bytes;
    PREDA_CO_CHECK(co_await control->step(bytes));
  }
  if (!pass->nameable_since) {
    PREDA_CO_CHECK(co_await writer->commit(call_deadline()));
    co_return Copied{{stamp.write_id, stamp.write_epoch}, writer->drives()};
  }
  const chunk::WrittenShard shard{move.to, key, stamp, count, *pass->nameable_since};
  auto stored = co_await chunk::commit_or_adopt(&shards_, writer.get(), shard, call_deadline());
  // Another layout may name the one that was damaged by now.
  if (!stored && stored.error().code == ErrorCode::Conflict) on_damage_(key);
  if (!stored) co_return stored.error();
  co_return Copied{*stored, writer->drives()};
}

}  // namespace predastore::repair
