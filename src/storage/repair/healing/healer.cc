#include "repair/healing/healer.h"

#include <algorithm>
#include <limits>

namespace predastore::repair {
namespace {

constexpr Duration kSettingsFor = 1s;  // they are believed
constexpr Duration kLately = 10s;      // what the rate is measured over
constexpr std::size_t kReceivingMin = 6;

// A sync and a metadata command cost more than the transfer of such a shard.
constexpr std::uint64_t kBatchShardMaxBytes = 128 * 1024;
constexpr std::uint64_t kBatchShardsPerSecondMin = 1500;   // at the configured speed of a drive
constexpr std::uint64_t kBatchMaxBytes = 8 * 1024 * 1024;  // of shards, which wait in memory
constexpr std::size_t kBatchChunksMin = 8;
constexpr std::size_t kBatchChunksPerDrive = 64;
constexpr std::size_t kRemoteBatchChunks = 32;     // each holds a stream to another node
constexpr std::uint64_t kBatchingFromChunks = 64;  // fewer are repaired sooner by all nodes
// A round ends after this much work on hopeless chunks, so that new damage does not wait.
constexpr Duration kHopelessPerRound = 1s;
constexpr std::size_t kDeferralsPerTurn = 256;  // without yielding to the loop
constexpr Duration kBatchFillTime = 1s;         // when a rate limit or the budget paces the chunks

std::uint64_t rebuilt_shard_bytes(const PendingChunk& chunk) {
  return chunk.item.layout.size_bytes / chunk.item.layout.rs.data_shards;
}

std::set<NodeId> full_nodes(const NodeCapacities& capacities) {
  std::set<NodeId> full;
  for (const auto& [node, capacity] : capacities) {
    if (capacity.open_drives == 0) full.insert(node);
  }
  return full;
}

// Whether a drive was added, has returned, or is no longer waited for.
bool has_drive_news(const NodeCapacities& before, const NodeCapacities& now) {
  return std::ranges::any_of(now, [&before](const auto& node) {
    const auto last = before.find(node.first);
    return last == before.end() || node.second.drives > last->second.drives ||
           node.second.offline_drives < last->second.offline_drives;
  });
}

// The shards of a drive that was given up are NotFound, although the drive may return with them.
bool may_be_on_offline_drive(const RepairPlanner& planner, const ChunkLayout& layout) {
  return std::ranges::any_of(layout.places, [&planner](const ShardPlace& place) {
    const auto node = planner.capacities.find(place.node);
    return place.is_stored && !place.is_missing && node != planner.capacities.end() &&
           node->second.offline_drives > 0;
  });
}

// On a slow drive, the single write of a batch would hold up the clients.
bool is_written_quickly(const PendingChunk& chunk, const Result<RepairSettings>& settings) {
  return settings && rebuilt_shard_bytes(chunk) * kBatchShardsPerSecondMin <=
                         settings->drive_speed(chunk.item.layout.pool);
}

}  // namespace

struct Healer::Round {
  struct Batch {
    std::vector<Work> works;
    std::uint64_t shard_bytes = 0;
  };

  explicit Round(Environment env) : tasks(env.executor, env.clock) {}

  TaskGroup tasks;
  std::size_t repaired = 0;
  std::map<Destinations, Batch> open_batches;
  int open_redundancy = 0;  // of all their chunks
  Instant opened_at{};
  std::set<NodeId> batch_workers;
  std::size_t deferred = 0;
  Result<RepairSettings> settings = ErrorCode::Unavailable;  // read for the first small chunk
};

Healer::Healer(Environment env, HealOptions options, meta::MetaService& meta, HealNodes& nodes,
               std::function<bool()> is_active, jobs::Throttle::Load load)
    : PeriodicTask(env.clock, {"heal", options.interval, true}),
      env_(env),
      options_(options),
      meta_(meta),
      nodes_(nodes),
      is_active_(std::move(is_active)),
      // The budget yields to clients, so the rate limit is a plain cap.
      throttle_(env, *this, 0),
      budget_(env.clock, std::move(load)),
      worker_freed_(env.clock),
      settings_read_(env.clock.now() - kSettingsFor),
      backlog_(env.clock, options_, meta, planners_, *this, progress_),
      misplacements_(env.clock, options_, meta, planners_),
      stored_progress_(env.clock, meta, "heal") {}

Task<Result<void>> Healer::run_once() {
  if (is_active_()) {
    progress_.is_leading = true;
    PREDA_CO_TRY(const std::size_t repaired, co_await round());
    if (repaired > 0) wake();
  } else {
    progress_ = {};
    stored_chunks_done_.reset();
    began_.reset();
    backlog_.clear();
    misplacements_.clear();
    for (auto& [pool, each] : pools_) {
      each.evacuation.clear();
      each.outages.clear();
    }
    lately_.clear();
  }
  co_return Result<void>{};
}

Task<Result<std::size_t>> Healer::heal_once() {
  backlog_.doubt_losses();
  co_return co_await round();
}

Task<Result<std::size_t>> Healer::round() {
  PREDA_CO_CHECK(co_await refresh());
  if (progress_.is_paused) {
    PREDA_CO_CHECK(co_await resume_progress());
    backlog_.doubt_losses();
    co_return std::size_t{0};
  }
  if (std::exchange(has_drive_arrived_, false)) backlog_.doubt_losses();
  if (std::exchange(have_nodes_changed_, false)) {
    backlog_.invalidate();  // what had to wait for a node may have it now
    for (auto& [pool, each] : pools_) each.evacuation.retry_now();
    misplacements_.retry_now();
  }
  PREDA_CO_CHECK(co_await backlog_.update(cluster_.repair_pending));
  bool is_evacuating = false;
  for (auto& pool : pools_) {
    PREDA_CO_CHECK(co_await pool.second.evacuation.update());
    is_evacuating = is_evacuating || pool.second.evacuation.is_busy();
  }
  // This is the least urgent work, and its failure must not hold up the rest.
  (void)co_await misplacements_.update(cluster_);
  // A new leader watches a node for some seconds before it continues the node's rebuild.
  const bool are_all_up = std::ranges::all_of(cluster_.nodes, [this](const NodeRecord& node) {
    return node.is_departed || up_.contains(node.node);
  });
  if (progress_.chunks_left > 0 || is_evacuating || are_all_up) {
    PREDA_CO_CHECK(co_await resume_progress());
  }
  if (progress_.chunks_left == 0 && !is_evacuating) {
    began_.reset();
  } else if (!began_) {
    began_ = env_.clock.now();
    progress_.chunks_done = progress_.bytes_done = 0;
  }
  const std::size_t repaired = co_await work_off();
  co_await store_progress();
  if (!is_stopping()) co_await backlog_.log_losses();
  co_return repaired;
}

// Continues the previous leader's figures.
Task<Result<void>> Healer::resume_progress() {
  if (stored_chunks_done_) co_return Result<void>{};
  std::string token;
  PREDA_CO_TRY(const PassRecord record, co_await stored_progress_.load(std::move(token)));
  stored_chunks_done_ = progress_.chunks_done = record.counts[0];
  progress_.bytes_done = record.counts[1];
  if (progress_.chunks_done > 0)
    began_ =
        env_.clock.now() - std::chrono::milliseconds{static_cast<std::int64_t>(record.counts[2])};
  co_return Result<void>{};
}

Task<void> Healer::store_progress() {
  if (is_stopping() || !stored_chunks_done_) co_return;
  if (!began_) {
    (void)co_await stored_progress_.clear();
  } else if (stored_chunks_done_ != progress_.chunks_done) {
    stored_chunks_done_ = progress_.chunks_done;
    const PassRecord record{
        .counts = {progress_.chunks_done, progress_.bytes_done, progress().elapsed_ms}};
    co_await stored_progress_.save(record);
  }
}

// Reads the settings and the state of the nodes.
Task<Result<void>> Healer::refresh() {
  PREDA_CO_TRY(cluster_, co_await meta_.cluster_state(call_deadline()));
  PREDA_CO_TRY(RepairSettings settings, co_await fetch_repair_settings(&meta_, call_deadline()));
  settings_read_ = env_.clock.now();
  progress_.is_paused = cluster_.is_heal_paused;
  throttle_.set_rate(settings.heal_bytes_per_second.value_or(0));
  progress_.limit_bytes_per_second = throttle_.rate();
  up_ = co_await nodes_.up(call_deadline());
  PoolCapacities capacities = nodes_.capacities();
  budget_.configure(capacities, settings.drive_bytes_per_second, settings.pool_drive_speeds);
  // The outages of a removed pool are cleared.
  for (const auto& [pool, list] : settings.pool_outages) planners_.by_pool.try_emplace(pool);
  for (const RingRecord& ring : cluster_.rings()) planners_.by_pool.try_emplace(ring.pool);
  for (const auto& each : planners_.by_pool) {
    PREDA_CO_CHECK(co_await refresh_pool(each.first, capacities[each.first], settings));
  }
  co_return Result<void>{};
}

Task<Result<void>> Healer::refresh_pool(Pool pool, NodeCapacities capacities,
                                        RepairSettings settings) {
  RepairPlanner& planner = planners_.by_pool.at(pool);
  Outages& outages =
      pools_.try_emplace(pool, env_.clock, options_, meta_, planner).first->second.outages;
  std::set<NodeId> up = serving_nodes(up_, capacities);
  if (!std::ranges::includes(planner.up, up) || has_drive_news(planner.capacities, capacities))
    has_drive_arrived_ = true;
  if (has_drive_arrived_ || up != planner.up ||
      full_nodes(capacities) != full_nodes(planner.capacities))
    have_nodes_changed_ = true;
  planner.expire_charges(env_.clock.now());
  planner.up = std::move(up);
  planner.capacities = std::move(capacities);
  RingRecord ring;
  ring.pool = pool;
  if (const RingRecord* current = cluster_.ring_of(pool)) ring = *current;
  if (!ring.slots.empty()) {
    PREDA_CO_CHECK(planner.set_ring(ring));
  }
  const std::set<NodeId> out = planner.out;
  const Result<void> updated = co_await outages.update(std::move(ring), std::move(settings));
  if (out != planner.out) have_nodes_changed_ = true;
  co_return updated;
}

Task<bool> Healer::is_round_over(Instant began) {
  if (is_stopping() || env_.clock.now() - began > options_.round_max) co_return true;
  if (env_.clock.now() - settings_read_ < kSettingsFor) co_return false;
  if (progress_.is_leading && !is_active_()) co_return true;
  const auto refreshed = co_await refresh();
  co_return !refreshed || progress_.is_paused || have_nodes_changed_;
}

// Null unless its next chunk has less redundancy than that of the backlog.
Evacuation* Healer::most_urgent_evacuation() {
  int least = backlog_.next_redundancy().value_or(std::numeric_limits<int>::max());
  Evacuation* best = nullptr;
  for (auto& [pool, each] : pools_) {
    const int redundancy = each.evacuation.next_redundancy().value_or(least);
    if (redundancy >= least) continue;
    least = redundancy;
    best = &each.evacuation;
  }
  return best;
}

std::optional<PendingChunk> Healer::next_chunk() {
  while (Evacuation* const evacuation = most_urgent_evacuation()) {
    PendingChunk chunk = evacuation->pop();
    // The nodes may have changed since the scan.
    if (!planners_.of(chunk.item).order_for(chunk.item).relocations.empty()) return chunk;
  }
  if (backlog_.next_redundancy()) return backlog_.pop();
  while (std::optional<PendingChunk> chunk = misplacements_.pop()) {
    if (!planners_.of(chunk->item).order_for(chunk->item).relocations.empty()) return chunk;
  }
  return backlog_.pop();
}

// A node that has something of the chunk, if one has time: one shard less goes over the network.
std::optional<NodeId> Healer::free_worker(const ChunkLayout& layout) const {
  std::optional<NodeId> best;
  std::size_t best_busy = std::numeric_limits<std::size_t>::max();
  const NodeId avoided = backlog_.failed_worker(layout);
  const auto consider = [&](NodeId node) {
    if (!up_.contains(node) || (node == avoided && up_.size() > 1)) return;
    const auto found = busy_.find(node);
    const std::size_t busy = found == busy_.end() ? 0 : found->second;
    const std::size_t slots = budget_.rebuilds_max(node, options_.at_once);
    if (busy >= slots || busy >= best_busy) return;
    best = node;
    best_busy = busy;
  };
  const auto start = static_cast<std::size_t>(layout.object_id.bytes.back());
  for (std::size_t i = 0; i < layout.places.size(); ++i) {
    const ShardPlace& place = layout.places[(start + i) % layout.places.size()];
    if (place.is_stored) consider(place.node);
  }
  if (best) return best;
  for (const NodeId node : up_) consider(node);
  return best;
}

std::vector<NodeId> Healer::destinations_of(const PendingChunk& chunk,
                                            const RepairOrder& order) const {
  std::vector<NodeId> nodes;
  for (const DriveUse& use : planners_.of(chunk.item).uses_of(chunk.item, order)) {
    if (use.written_bytes > 0) nodes.push_back(use.node);
  }
  return nodes;
}

// After a drive failure, all nodes of the cluster write to one.
bool Healer::is_any_saturated(const std::vector<NodeId>& destinations, Pool pool) const {
  return std::ranges::any_of(destinations, [this, pool](NodeId node) {
    return receiving_.count({node, pool}) >= budget_.transfers_max(node, pool, kReceivingMin);
  });
}

// Waits until the chunk may start, and sets the pace of its worker. Both arguments are the
// caller's.
Task<void> Healer::pace(const PendingChunk& chunk, RepairOrder* order) {
  co_await throttle_.pass(chunk.item.layout.size_bytes);
  order->bytes_per_second = throttle_.rate();
  const std::vector<DriveUse> uses = planners_.of(chunk.item).uses_of(chunk.item, *order);
  while (!is_stopping()) {
    const Duration wait = budget_.try_charge(uses, chunk.redundancy <= 0);
    if (wait == Duration{}) break;
    (void)co_await sleep_for(wait);
  }
}

Task<std::size_t> Healer::work_off() {
  const Instant began = env_.clock.now();
  Round work_round{env_};
  Instant hopeless_until = kNever;
  while (env_.clock.now() < hopeless_until) {
    const bool is_over = co_await is_round_over(began);
    if (is_over) break;
    std::optional<PendingChunk> chunk = next_chunk();
    if (!chunk) break;
    if (chunk->is_hopeless)
      hopeless_until = std::min(hopeless_until, env_.clock.now() + kHopelessPerRound);
    const bool has_workers = co_await dispatch(*std::move(chunk), &work_round);
    if (!has_workers) break;
  }
  co_await start_open_batches(&work_round);
  (void)co_await work_round.tasks.join();
  co_return work_round.repaired;
}

// False if no node can work. `round` is the caller's, which waits for all its tasks; likewise
// below.
Task<bool> Healer::dispatch(PendingChunk chunk, Round* round) {
  if (chunk.redundancy != round->open_redundancy ||
      env_.clock.now() >= round->opened_at + kBatchFillTime)
    co_await start_open_batches(round);
  RepairPlanner& planner = planners_.by_pool[chunk.item.layout.pool];
  Work work{std::move(chunk), {}};
  const meta::RepairItem& item = work.chunk.item;
  work.order = planner.order_for(item);
  if (work.chunk.is_queued && !work.order.has_work() && !planner.is_workable(item)) {
    backlog_.defer();
    if (++round->deferred % kDeferralsPerTurn == 0) (void)co_await sleep_for(1ms);
    co_return true;
  }
  work.chunk.may_return = may_be_on_offline_drive(planner, item.layout);
  Destinations to{destinations_of(work.chunk, work.order), item.layout.pool};
  std::ranges::sort(to.first);
  co_await pace(work.chunk, &work.order);
  if (work.chunk.redundancy >= 0) planner.charge(item, work.order);
  const bool is_small = is_batchable(work.chunk, to);
  if (is_small && !round->settings)
    round->settings = co_await fetch_repair_settings(&meta_, call_deadline());
  if (!is_small || !is_written_quickly(work.chunk, round->settings))
    co_return co_await start_one(std::move(work), std::move(to), round);
  co_await add_to_batch(std::move(work), std::move(to), round);
  co_return true;
}

// The first destination repairs a batch. A chunk that failed there gets another worker.
bool Healer::is_batchable(const PendingChunk& chunk, const Destinations& to) const {
  return progress_.chunks_done + progress_.chunks_left >= kBatchingFromChunks &&
         chunk.redundancy >= 0 && rebuilt_shard_bytes(chunk) <= kBatchShardMaxBytes &&
         !to.first.empty() && up_.contains(to.first.front()) &&
         backlog_.failed_worker(chunk.item.layout) != to.first.front();
}

Task<void> Healer::add_to_batch(Work work, Destinations to, Round* round) {
  if (round->open_batches.empty()) round->opened_at = env_.clock.now();
  round->batch_workers.insert(to.first.front());
  round->open_redundancy = work.chunk.redundancy;
  const NodeCapacities& capacities = planners_.of(work.chunk.item).capacities;
  const auto node = capacities.find(to.first.front());
  const std::size_t drives = node == capacities.end() ? 1 : node->second.drives;
  const std::size_t chunks_max =
      to.first.front() != to.first.back()
          ? kRemoteBatchChunks
          : std::clamp(drives * kBatchChunksPerDrive, meta::kSwapsMax, kBatchChunksMax);
  Round::Batch& batch = round->open_batches[to];
  batch.shard_bytes += rebuilt_shard_bytes(work.chunk) * to.first.size();
  batch.works.push_back(std::move(work));
  if (batch.works.size() < chunks_max && batch.shard_bytes < kBatchMaxBytes) co_return;
  std::vector<Work> works = std::move(batch.works);
  round->open_batches.erase(to);
  co_await start_batch(std::move(works), std::move(to), round);
}

Task<void> Healer::start_open_batches(Round* round) {
  for (auto& entry : round->open_batches)
    co_await start_batch(std::move(entry.second.works), entry.first, round);
  round->open_batches.clear();
}

// A batch takes half of its destinations' streams, so that one reads while another commits.
Task<void> Healer::start_batch(std::vector<Work> works, Destinations to, Round* round) {
  if (works.size() < kBatchChunksMin) {
    for (Work& work : works) (void)co_await start_one(std::move(work), to, round);
    co_return;
  }
  while (is_any_saturated(to.first, to.second)) co_await worker_freed_.wait();
  if (is_stopping() || progress_.is_paused) co_return;
  const auto streams = static_cast<std::uint8_t>(
      (budget_.transfers_max(to.first.front(), to.second, kReceivingMin) + 1) / 2);
  occupy(to.first.front(), to, streams);
  round->tasks.spawn(run_batch(std::move(works), std::move(to), streams, round));
}

// False if no node can work.
Task<bool> Healer::start_one(Work work, Destinations to, Round* round) {
  std::optional<NodeId> worker = free_worker(work.chunk.item.layout);
  while ((!worker || is_any_saturated(to.first, to.second)) && !busy_.empty()) {
    co_await worker_freed_.wait();
    worker = free_worker(work.chunk.item.layout);
  }
  if (!worker || is_stopping()) co_return false;
  occupy(*worker, to, 1);
  round->tasks.spawn(run_one(std::move(work), *worker, std::move(to), round));
  co_return true;
}

void Healer::occupy(NodeId worker, const Destinations& to, std::size_t streams) {
  ++busy_[worker];
  for (std::size_t i = 0; i < streams; ++i) {
    for (const NodeId node : to.first) receiving_.emplace(node, to.second);
  }
}

void Healer::release(NodeId worker, const Destinations& to, std::size_t streams) {
  if (--busy_[worker] == 0) busy_.erase(worker);
  for (std::size_t i = 0; i < streams; ++i) {
    for (const NodeId node : to.first) receiving_.erase(receiving_.find({node, to.second}));
  }
  worker_freed_.notify_all();
}

Task<void> Healer::run_batch(std::vector<Work> works, Destinations to, std::uint8_t streams,
                             Round* round) {
  const NodeId worker = to.first.front();
  // Two batches of each worker together seek about as much as single repairs on all nodes.
  const std::size_t reads = up_.size() * budget_.rebuilds_max(worker, options_.at_once) /
                            (2 * round->batch_workers.size());
  RepairBatch batch{.reads_at_once =
                        static_cast<std::uint8_t>(std::clamp<std::size_t>(reads, 1, streams))};
  // The chunks have already waited for the rate limit.
  for (const Work& work : works) batch.orders.emplace_back(work.order).bytes_per_second = 0;
  const auto answers = co_await nodes_.repair_batch(worker, std::move(batch),
                                                    env_.clock.now() + options_.chunk_timeout);
  release(worker, to, streams);
  for (std::size_t i = 0; i < works.size(); ++i) {
    Result<RepairAnswer> answer = ErrorCode::Unavailable;
    if (answers && i < answers->size() && (*answers)[i]) answer = *(*answers)[i];
    note(std::move(works[i]), worker, std::move(answer), *round);
  }
}

Task<void> Healer::run_one(Work work, NodeId worker, Destinations to, Round* round) {
  auto answer =
      co_await nodes_.repair(worker, work.order, env_.clock.now() + options_.chunk_timeout);
  release(worker, to, 1);
  note(std::move(work), worker, std::move(answer), *round);
}

void Healer::note(Work work, NodeId worker, Result<RepairAnswer> answer, Round& round) {
  PendingChunk& chunk = work.chunk;
  if (answer && answer->outcome == RepairOutcome::repaired) {
    const Instant now = env_.clock.now();
    ++round.repaired;
    ++progress_.chunks_done;
    progress_.bytes_done += chunk.item.layout.size_bytes;
    lately_.emplace_back(now, chunk.item.layout.size_bytes);
    while (now - lately_.front().first > kLately) lately_.pop_front();
    if (const auto pool = pools_.find(chunk.item.layout.pool); pool != pools_.end())
      pool->second.evacuation.note_repaired(chunk);
    if (!chunk.is_queued) misplacements_.retry_now();
  }
  if (chunk.is_queued) backlog_.note(std::move(chunk), worker, answer);
}

HealProgress Healer::progress() const {
  HealProgress progress = progress_;
  const Instant now = env_.clock.now();
  if (began_) {
    const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(now - *began_);
    progress.elapsed_ms = static_cast<std::uint64_t>(elapsed.count()) + 1;
  }
  std::uint64_t bytes = 0;
  for (const auto& [time, size_bytes] : lately_) {
    if (now - time <= kLately) bytes += size_bytes;
  }
  const std::uint64_t lately_ms = static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(kLately).count());
  progress.bytes_per_second =
      bytes * 1000 / std::max<std::uint64_t>(1000, std::min(lately_ms, progress.elapsed_ms));
  return progress;
}

}  // namespace predastore::repair
