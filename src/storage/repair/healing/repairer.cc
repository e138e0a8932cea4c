#include "repair/healing/repairer.h"

#include <algorithm>
#include <utility>

#include "env/beat.h"
#include "repair/jobs/chunk_copy.h"
#include "repair/maintenance/audit.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

using chunk::key_of;

constexpr std::uint32_t kGarbageItemsMax = 256;
constexpr double kRestWithClients = 3;  // times what a round took
constexpr std::size_t kReportsMax = 10'000;

}  // namespace

Repairer::Repairer(Environment env, RepairOptions options, meta::MetaService& meta,
                   chunk::ChunkService& chunks, shard::ShardService& shards, HealNodes& nodes,
                   std::function<bool()> is_active, Loads loads)
    : env_(env),
      options_(options),
      meta_(meta),
      chunks_(chunks),
      shards_(shards),
      is_active_(std::move(is_active)),
      loads_(std::move(loads)),
      chunk_repair_(env, options.chunk, meta, chunks, shards),
      mover_(env, MoveOptions{}, meta, chunks, shards,
             [this](const ShardKey& key) { report_damage(key); }),
      healer_(env, options.heal, meta, nodes, is_active_, loads_.cluster),
      stop_(env.clock),
      reported_(env.clock) {}

Task<void> Repairer::run() {
  TaskGroup tasks{env_.executor, env_.clock};
  tasks.spawn(healer_.run());
  tasks.spawn(run_garbage());
  tasks.spawn(run_reports());
  (void)co_await tasks.join();
}

void Repairer::stop() {
  stop_.stop();
  chunk_repair_.stop();
  healer_.stop();
  reported_.notify_all();
}

Task<Result<CopiedChunk>> Repairer::copy_chunk(CopyOrder order) {
  return execute_copy_order(env_, &meta_, &chunks_, std::move(order));
}

HealStatus Repairer::status() const {
  HealStatus status;
  status.progress = healer_.progress();
  status.chunks_repaired = chunk_repair_.chunks_repaired();
  status.bytes_repaired = chunk_repair_.bytes_repaired();
  status.command_count = chunk_repair_.command_count();
  status.reports_waiting = reports_waiting();
  if (loads_.node) status.clients = loads_.node();
  return status;
}

Task<void> Repairer::run_garbage() {
  while (!stop_.is_stopping()) {
    std::size_t done = 0;
    const Instant begun = env_.clock.now();
    if (is_active_()) {
      const auto collected = co_await collect_once();
      if (collected) done = *collected;
    } else {
      cleaned_.clear();
      garbage_stuck_since_.clear();
      asked_to_sweep_.clear();
    }
    const Instant now = env_.clock.now();
    const Duration delay =
        done == 0 ? next_beat(now, options_.garbage_interval) - now : rest_after(now - begun);
    (void)co_await stop_.sleep_for(delay);
  }
}

// A quarter of the time while clients are at work. The longer the queue, the less rest: clients
// that delete or replace faster than a quarter of the time allows must not fill the drives.
Duration Repairer::rest_after(Duration took) const {
  if (!loads_.cluster || loads_.cluster().in_flight == 0) return {};
  const double patience = std::max(0.0, 1 - static_cast<double>(garbage_pending_) /
                                                static_cast<double>(options_.garbage_pending_max));
  return std::chrono::duration_cast<Duration>(took * kRestWithClients * patience);
}

// ---- what reads met

void Repairer::report_damage(const ShardKey& key) {
  if (reports_.size() < kReportsMax) reports_.insert(key);  // scrub finds what does not fit
  reported_.notify_all();
}

Task<void> Repairer::run_reports() {
  while (!stop_.is_stopping()) {
    if (reports_.empty()) {
      co_await reported_.wait();
      continue;
    }
    // Batch the reports: readers find the same damaged shard many times in a row.
    (void)co_await stop_.sleep_for(options_.report_interval);
    // What is met from now on is told once more: it may be another shard of that key.
    reports_under_way_ = std::exchange(reports_, {});
    const std::vector<ShardKey> batch(reports_under_way_.begin(), reports_under_way_.end());
    const auto told = co_await meta_.report_damage(batch, env_.clock.now() + options_.call_timeout);
    const std::set<ShardKey> sent = std::exchange(reports_under_way_, {});
    if (!told) {
      reports_.insert(sent.begin(), sent.end());
      continue;
    }
    telemetry::log_info("queued damaged shards for repair", {{"count", batch.size()}});
  }
}

// ---- garbage

Task<Result<std::size_t>> Repairer::collect_once() {
  // Items that wait for a node stay at the head of the queue; look behind them.
  const auto items_max = static_cast<std::uint32_t>(kGarbageItemsMax + cleaned_.size());
  PREDA_CO_TRY(std::vector<meta::GarbageItem> items,
               co_await meta_.garbage_queue(items_max, env_.clock.now() + options_.call_timeout));
  if (items.empty()) co_return std::size_t{0};
  if (options_.wait_for_journal) {
    const WriteEpoch newest = std::ranges::max_element(items, {}, &meta::GarbageItem::since)->since;
    PREDA_CO_CHECK(
        co_await options_.wait_for_journal(newest, env_.clock.now() + options_.call_timeout));
  }
  PREDA_CO_TRY(const meta::ClusterState cluster,
               co_await meta_.cluster_state(env_.clock.now() + options_.call_timeout));
  garbage_pending_ = cluster.garbage_pending;
  departed_.clear();
  for (const NodeRecord& node : cluster.nodes) {
    if (node.is_departed) departed_.insert(node.node);
  }
  GarbageRound round = share_out(items);
  if (stop_.is_stopping()) co_return std::size_t{0};
  TaskGroup tasks{env_.executor, env_.clock};
  for (auto& [holder, share] : round.shares) tasks.spawn(remove_share(holder, &share));
  (void)co_await tasks.join();
  std::vector<std::uint64_t> done = settle(round);
  if (done.empty()) co_return std::size_t{0};
  const std::size_t count = done.size();
  PREDA_CO_CHECK(
      co_await meta_.garbage_done(std::move(done), env_.clock.now() + options_.call_timeout));
  for (const Holder& holder : round.abandoned) {
    if (asked_to_sweep_.contains(holder)) continue;
    const auto asked =
        co_await request_sweep(meta_, holder.first, env_.clock.now() + options_.call_timeout);
    if (asked) asked_to_sweep_.insert(holder);
  }
  co_return count;
}

// One call to a node for all items, and all nodes at once: each call waits for a sync, and clients
// may delete or replace thousands of objects a second.
Repairer::GarbageRound Repairer::share_out(const std::vector<meta::GarbageItem>& items) {
  GarbageRound round;
  for (const meta::GarbageItem& item : items) {
    std::set<Holder>& waits = round.waits[item.id];
    round.layout_counts[item.id] = item.layouts.size();
    const std::set<Holder>& cleaned = cleaned_[item.id];
    for (const ChunkLayout& layout : item.layouts) {
      for (std::uint8_t role = 0; role < layout.places.size(); ++role) {
        const ShardPlace& place = layout.places[role];
        // A role that is missing may have been stored all the same, its answer lost.
        if (!place.is_stored || departed_.contains(place.node)) continue;
        const Holder holder{place.node, layout.pool};
        if (cleaned.contains(holder)) continue;
        NodeShare& share = round.shares[holder];
        share.removals.push_back(
            {key_of(layout, ShardRole{role}), layout.generation, WriteId{}, layout.pool});
        if (waits.insert(holder).second) share.items.push_back(item.id);
      }
    }
  }
  return round;
}

Task<void> Repairer::remove_share(Holder holder, NodeShare* share) {
  const NodeId node = holder.first;
  chunk::NodeHealth& health = chunks_.health(holder.second);
  garbage_stuck_since_.emplace(holder, env_.clock.now());  // until it is done
  if (!health.may_try(node, chunk::NodeUse::write)) co_return;
  const auto removed = co_await shards_.remove(node, std::move(share->removals),
                                               env_.clock.now() + options_.call_timeout);
  if (removed) {
    health.succeeded(node, chunk::NodeUse::write);
    share->is_removed = true;
    garbage_stuck_since_.erase(holder);
    asked_to_sweep_.erase(holder);
  } else if (is_away(removed.error())) {
    health.failed(node, chunk::NodeUse::write);
  }
}

// The queue is read from its head, and an answer holds only so much: items that wait for a node
// that is away would in the end keep all others from being seen. So of a long absence only the
// youngest of them wait. No layout names what is left of the others, so the sweep of their node
// removes it.
void Repairer::leave_to_sweeps(GarbageRound& round) {
  const Instant now = env_.clock.now();
  const auto is_long_away = [this, now](const Holder& holder) {
    const auto since = garbage_stuck_since_.find(holder);
    return since != garbage_stuck_since_.end() && now - since->second >= options_.garbage_patience;
  };
  std::size_t waiting = 0;
  for (auto item = round.waits.rbegin(); item != round.waits.rend(); ++item) {
    auto& [id, waits] = *item;
    if (waits.empty() || !std::ranges::all_of(waits, is_long_away)) continue;
    waiting += round.layout_counts[id];
    if (waiting <= options_.garbage_waiting_max) continue;
    round.abandoned.insert(waits.begin(), waits.end());
    waits.clear();
  }
}

// The items that are done: every node that has not departed has removed its shards, durably, or is
// away for long.
std::vector<std::uint64_t> Repairer::settle(GarbageRound& round) {
  for (const auto& [holder, share] : round.shares) {
    if (!share.is_removed) continue;
    for (const std::uint64_t id : share.items) {
      cleaned_[id].insert(holder);
      round.waits[id].erase(holder);
    }
  }
  leave_to_sweeps(round);
  std::vector<std::uint64_t> done;
  for (const auto& [id, waits] : round.waits) {
    if (!waits.empty()) continue;
    cleaned_.erase(id);
    done.push_back(id);
  }
  return done;
}

}  // namespace predastore::repair
