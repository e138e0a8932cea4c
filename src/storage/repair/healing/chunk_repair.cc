#include "repair/healing/chunk_repair.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text.h"
#include "chunk/paced_rebuild.h"
#include "chunk/stored_shard.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

constexpr Duration kStatTimeout = 2s;
constexpr Duration kBatchStartTimeout = 20s;

using chunk::key_of;

// The order was planned on an earlier layout and ring.
bool is_still_valid(const Relocation& relocation, const ChunkLayout& layout,
                    const meta::ClusterState& cluster) {
  const RingRecord* ring = cluster.ring_of(layout.pool);
  if (ring == nullptr || relocation.role.value() >= layout.places.size()) return false;
  const ShardPlace& place = layout.places[relocation.role.value()];
  const auto slot = std::ranges::find(ring->slots, relocation.to, &RingSlot::node);
  return place.is_stored && place.node == relocation.from && layout.ring_epoch <= ring->epoch &&
         slot != ring->slots.end() &&
         std::ranges::count(layout.places, relocation.to, &ShardPlace::node) < slot->drives;
}

RepairAnswer answer_of(RepairOutcome outcome) {
  RepairAnswer answer;
  answer.outcome = outcome;
  return answer;
}

void log_failure(const RepairOrder& order, const Result<RepairAnswer>& answer) {
  if (answer || is_away(answer.error()) || answer.error().code == ErrorCode::Conflict) return;
  telemetry::log_warn(
      "failed to repair a chunk",
      {{"object", to_hex(order.object_id.span().last(8))}, {"detail", answer.error().to_string()}});
}

}  // namespace

bool is_away(const Error& error) {
  return error.code == ErrorCode::Unavailable || error.code == ErrorCode::TimedOut ||
         error.code == ErrorCode::Cancelled;
}

ChunkRepair::ChunkRepair(Environment env, ChunkRepairOptions options, meta::RepairService& meta,
                         chunk::ChunkService& chunks, shard::ShardService& shards)
    : env_(env),
      options_(options),
      meta_(meta),
      chunks_(chunks),
      shards_(shards),
      slots_(env.clock, options.at_once) {}

Task<Result<RepairAnswer>> ChunkRepair::repair(RepairOrder order) {
  PREDA_CO_CHECK(co_await slots_.acquire(1, env_.clock.now() + options_.chunk_timeout));
  const SemaphoreHold slot{slots_, 1};
  const Instant deadline = env_.clock.now() + options_.chunk_timeout;
  PREDA_CO_TRY(const meta::ClusterState cluster, co_await meta_.cluster_state(deadline));
  auto answer = co_await repair_chunk(order, cluster, nullptr, deadline);
  log_failure(order, answer);
  co_return answer;
}

Task<Result<BatchAnswers>> ChunkRepair::repair_batch(RepairBatch batch) {
  const Instant deadline = env_.clock.now() + options_.chunk_timeout;
  PREDA_CO_CHECK(co_await slots_.acquire(1, deadline));
  const SemaphoreHold slot{slots_, 1};
  PREDA_CO_TRY(const meta::ClusterState cluster, co_await meta_.cluster_state(deadline));
  BatchAnswers answers(batch.orders.size());
  RepairGroup group{env_.clock, meta_, answers.size(), batch.reads_at_once};
  TaskGroup tasks{env_.executor, env_.clock};
  for (std::size_t i = 0; i < answers.size(); ++i)
    tasks.spawn(repair_member(std::move(batch.orders[i]), &cluster, &group, deadline, &answers[i]));
  (void)co_await tasks.join();
  command_count_ += group.command_count();
  co_return answers;
}

// The pointers are the caller's, which waits for this.
Task<void> ChunkRepair::repair_member(RepairOrder order, const meta::ClusterState* cluster,
                                      RepairGroup* group, Instant deadline,
                                      std::optional<RepairAnswer>* out) {
  RepairGroup::Member member{*group};
  // A slow batch returns its remaining chunks, so that the leader can react to a failed node.
  const Result<void> started = co_await member.start_reading(env_.clock.now() + kBatchStartTimeout);
  if (!started) *out = answer_of(RepairOutcome::waiting);
  if (started && !stop_.is_stopping()) {
    const auto answer = co_await repair_chunk(order, *cluster, &member, deadline);
    log_failure(order, answer);
    if (answer) *out = *answer;
  }
  member.finish();
}

// `cluster` is the caller's, and was read before the layout: see RebuildRequest.
Task<Result<RepairAnswer>> ChunkRepair::repair_chunk(RepairOrder order,
                                                     const meta::ClusterState& cluster,
                                                     RepairGroup::Member* member,
                                                     Instant deadline) {
  auto item = co_await meta_.repair_item(order.object_id, order.chunk_index, deadline);
  if (!item && item.error().code == ErrorCode::NotFound) co_return answer_of(RepairOutcome::gone);
  if (!item) co_return item.error();
  const ChunkLayout& current = item->layout;
  // The leader's drive budget has already yielded to clients.
  jobs::Throttle throttle{env_, stop_, order.bytes_per_second};
  Examination found = start_examination(order, *item, cluster);
  found.member = member;
  if (found.targets.empty() && !found.is_complete && !order.is_damaged)
    co_return answer_of(RepairOutcome::waiting);
  // The order came from an obsolete hint.
  if (order.has_work() && found.targets.empty() && found.is_complete && item->damaged.empty())
    co_return answer_of(RepairOutcome::gone);
  Examination direct = found;
  bool is_direct = !order.is_damaged;
  if (!is_direct) is_direct = co_await add_absent_shards(*item, &direct, deadline);
  if (is_direct && !direct.targets.empty()) {
    const auto incarnation = co_await incarnation_of(current, found.relocated, deadline);
    if (incarnation) {  // without it there is no shard that could be read
      direct.incarnation = *incarnation;
      auto outcome = co_await rebuild(current, std::move(direct), deadline, &throttle);
      if (outcome && outcome->outcome != RepairOutcome::unrepairable) co_return outcome;
      if (!outcome && outcome.error().code == ErrorCode::Conflict) co_return outcome;
    }
  }
  if (member != nullptr) {
    PREDA_CO_CHECK(co_await member->start_reading(deadline));
  }
  co_return co_await examine_and_rebuild(*item, found, deadline, &throttle);
}

// The targets are the roles that the layout records as missing, and the relocated ones.
ChunkRepair::Examination ChunkRepair::start_examination(const RepairOrder& order,
                                                        const meta::RepairItem& item,
                                                        const meta::ClusterState& cluster) {
  Examination found;
  found.reports_seen = item.report_count;
  found.write_epoch = cluster.write_epoch;
  found.nameable_since = cluster.oldest_accepted();
  for (const Relocation& relocation : order.relocations) {
    if (!is_still_valid(relocation, item.layout, cluster)) continue;
    found.targets.push_back({relocation.role, relocation.to});
    found.relocated.add(relocation.role);
  }
  for (std::uint8_t role = 0; role < item.layout.places.size(); ++role) {
    const ShardPlace& place = item.layout.places[role];
    if (!place.is_stored || !place.is_missing || found.relocated.contains(ShardRole{role}))
      continue;
    if ((order.buildable_roles >> role & 1U) != 0) {
      found.targets.push_back({ShardRole{role}, place.node});
    } else {
      found.is_complete = false;
    }
  }
  return found;
}

// Adds the reported shards that their nodes do not have to the targets. NotFound is definite (rule
// 15), so these need no examination: the rebuild reads K shards once, and verifies the result with
// the checksum of the chunk. False if a reported shard exists and has to be read. `item` and
// `found` are the caller's.
Task<bool> ChunkRepair::add_absent_shards(const meta::RepairItem& item, Examination* found,
                                          Instant deadline) {
  for (const ShardRole role : item.damaged) {
    const ShardPlace place = item.layout.places[role.value()];
    if (!place.is_stored || place.is_missing || found->relocated.contains(role)) continue;
    const auto info = co_await shards_.stat(place.node, key_of(item.layout, role),
                                            std::min(deadline, env_.clock.now() + kStatTimeout));
    if (!info && info.error().code == ErrorCode::NotFound) {
      found->targets.push_back({role, place.node});
    } else if (!info && is_away(info.error())) {
      found->is_complete = false;  // its report stays in the queue
    } else {
      co_return false;
    }
  }
  co_return true;
}

// Reads every shard: a reported one exists, or those that were read were not good enough.
Task<Result<RepairAnswer>> ChunkRepair::examine_and_rebuild(meta::RepairItem item,
                                                            Examination found, Instant deadline,
                                                            jobs::Throttle* throttle) {
  const ChunkLayout& current = item.layout;
  const std::vector<chunk::RebuildTarget> missing = std::exchange(found.targets, {});
  co_await examine(current, &found, deadline);
  PREDA_CO_CHECK(co_await report_found(item, &found, deadline));
  if (found.shards_good == 0 && found.targets.size() + missing.size() > 0) {
    const auto incarnation = co_await incarnation_of(current, found.relocated, deadline);
    if (incarnation) {
      found.incarnation = *incarnation;  // of a shard that is damaged, and may yet be of use
    } else if (found.is_complete) {
      RepairAnswer nothing_left = answer_of(RepairOutcome::unrepairable);
      nothing_left.shards_needed = current.rs.data_shards;
      co_return nothing_left;
    } else {
      co_return incarnation.error();
    }
  }
  found.targets.insert(found.targets.end(), missing.begin(), missing.end());
  co_return co_await rebuild(current, std::move(found), deadline, throttle);
}

// Damage that nobody had reported goes into the queue before its shard is replaced: should another
// repair win, or this one die, somebody has to look again. `item` and `found` are the caller's.
Task<Result<void>> ChunkRepair::report_found(const meta::RepairItem& item, Examination* found,
                                             Instant deadline) {
  const auto is_reported = [&item](ShardRole role) {
    return std::ranges::find(item.damaged, role) != item.damaged.end();
  };
  found->is_any_report_good = std::ranges::any_of(found->good, is_reported);
  std::vector<ShardKey> news;
  for (const chunk::RebuildTarget& target : found->targets) {
    if (!is_reported(target.role)) news.push_back(key_of(item.layout, target.role));
  }
  if (news.empty()) co_return Result<void>{};
  const std::size_t count = news.size();
  PREDA_CO_CHECK(co_await meta_.report_damage(std::move(news), deadline));
  found->reports_seen += count;  // others that came meanwhile make the number differ
  co_return Result<void>{};
}

// The bucket's incarnation, which every record of a shard carries.
Task<Result<Incarnation>> ChunkRepair::incarnation_of(const ChunkLayout& layout, RoleSet skipped,
                                                      Instant deadline) {
  for (std::uint8_t role = 0; role < layout.places.size(); ++role) {
    const ShardPlace& place = layout.places[role];
    if (!place.is_stored || place.is_missing || skipped.contains(ShardRole{role})) continue;
    const auto info = co_await shards_.stat(place.node, key_of(layout, ShardRole{role}),
                                            std::min(deadline, env_.clock.now() + kStatTimeout));
    if (info) co_return info->stamp.incarnation;
  }
  co_return make_error(ErrorCode::Unavailable, "no node with a shard of the chunk is reachable");
}

// Reads every shard of the chunk and says which are to be written anew.
Task<void> ChunkRepair::examine(ChunkLayout layout, Examination* found, Instant deadline) {
  found->is_thorough = true;
  for (std::uint8_t role = 0; role < layout.places.size(); ++role) {
    const ShardPlace place = layout.places[role];
    if (!place.is_stored) ++found->shards_good;  // known to be zero
    if (!place.is_stored || place.is_missing) continue;
    if (found->relocated.contains(ShardRole{role})) {
      found->is_complete = false;
      continue;
    }
    const auto verified = co_await verify_role(layout, ShardRole{role}, deadline);
    if (verified) {
      found->incarnation = *verified;
      found->good.push_back(ShardRole{role});
      ++found->shards_good;
    } else if (is_away(verified.error())) {
      found->is_complete = false;
    } else {
      found->targets.push_back({ShardRole{role}, place.node});
    }
  }
}

Task<Result<Incarnation>> ChunkRepair::verify_role(const ChunkLayout& layout, ShardRole role,
                                                   Instant deadline) {
  const ShardPlace place = layout.places[role.value()];
  const shard::PooledKey key = key_of(layout, role);
  PREDA_CO_TRY(const shard::ShardInfo info, co_await shards_.stat(place.node, key, deadline));
  if (info.stamp.write_id != place.write_id)
    co_return make_error(ErrorCode::Corruption, "the stored shard has a different write id");
  PREDA_CO_CHECK(co_await chunk::read_whole(&shards_, place.node, key, place.write_id,
                                            info.segment_count, deadline));
  co_return info.stamp.incarnation;
}

// What the layout is to become says what was looked at.
meta::SwapLayout ChunkRepair::swap_of(ChunkLayout layout, const Examination& found) {
  meta::SwapLayout swap;
  swap.write_epoch = layout.write_epoch;
  swap.layout = std::move(layout);
  swap.good_roles = found.good;
  swap.reports_seen = found.reports_seen;
  return swap;
}

Task<Result<void>> ChunkRepair::swap_layout(ChunkLayout layout, const Examination& found,
                                            Instant deadline) {
  meta::SwapLayout swap = swap_of(std::move(layout), found);
  if (found.member != nullptr) return found.member->swap_layout(std::move(swap), deadline);
  ++command_count_;
  return meta_.swap_layout(std::move(swap), deadline);
}

Task<Result<RepairAnswer>> ChunkRepair::rebuild(ChunkLayout layout, Examination found,
                                                Instant deadline, jobs::Throttle* throttle) {
  if (found.targets.empty()) {
    const bool is_news = found.is_complete || found.is_any_report_good;
    if (!is_news) co_return answer_of(RepairOutcome::waiting);
    // What was reported is there and good: the next generation says so.
    layout.generation = next(layout.generation);
    layout.write_epoch = found.write_epoch;
    PREDA_CO_CHECK(co_await swap_layout(std::move(layout), found, deadline));
    ++chunks_repaired_;
    co_return answer_of(RepairOutcome::repaired);
  }
  const std::uint64_t size_bytes = layout.size_bytes;
  chunk::RebuildRequest request;
  request.layout = std::move(layout);
  request.incarnation = found.incarnation;
  request.write_epoch = found.write_epoch;
  request.targets = found.targets;
  request.nameable_since = found.nameable_since;
  if (found.member != nullptr)
    request.before_commit = [member = found.member] { return member->wait_for_others(); };
  const Instant paced_until = env_.clock.now() + options_.pacing_max;
  chunk::Pace pace = [throttle, paced_until](std::uint64_t bytes) {
    return throttle->pass(bytes, paced_until);
  };
  const ChunkLayout before = request.layout;
  auto rebuilt = co_await chunk::rebuild_at(std::move(pace), chunks_, std::move(request), deadline);
  if (!rebuilt) co_return not_rebuilt(before, found, rebuilt.error());
  is_room_told_ = false;
  const auto swapped = co_await swap_layout(*std::move(rebuilt), found, deadline);
  if (!swapped && swapped.error().code == ErrorCode::NotFound)
    co_return answer_of(RepairOutcome::gone);  // deleted meanwhile
  if (!swapped) co_return swapped.error();
  ++chunks_repaired_;
  bytes_repaired_ += size_bytes;
  co_return answer_of(RepairOutcome::repaired);
}

Result<RepairAnswer> ChunkRepair::not_rebuilt(const ChunkLayout& layout, const Examination& found,
                                              Error error) {
  RepairAnswer answer;
  answer.shards_good = found.shards_good;
  answer.shards_needed = layout.rs.data_shards;
  if (error.code == ErrorCode::NoSpace) {
    if (!std::exchange(is_room_told_, true))
      telemetry::log_warn("failed to store rebuilt shards: not enough free space",
                          {{"error", error.to_string()}});
    answer.outcome = RepairOutcome::waiting;
    return answer;
  }
  // With all nodes there and all shards read it is not for want of an answer. With enough good ones
  // only a place for the others is missing: a node may have no drive free for them.
  const bool is_short = found.is_thorough && found.is_complete &&
                        found.shards_good < std::size_t{layout.rs.data_shards};
  const bool is_hopeless = error.code == ErrorCode::Corruption || is_short;
  if (!is_hopeless || error.code == ErrorCode::Conflict) return error;
  answer.outcome = RepairOutcome::unrepairable;
  return answer;
}

}  // namespace predastore::repair
