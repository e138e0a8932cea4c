#include "repair/maintenance/reconciler.h"

#include <algorithm>
#include <map>
#include <utility>

#include "chunk/chunk_service.h"
#include "meta/settings.h"
#include "repair/maintenance/sweeper.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

constexpr std::size_t kSuspectsMax = 1000;  // looked at again, and reported, at a time
// A counter. Every node reconciles once when it changes.
constexpr meta::Setting<std::uint64_t> kReconcileRequests{meta::settings::kReconcileRequestName};

bool names(const ShardPlace& place, NodeId node) {
  return place.is_stored && !place.is_missing && place.node == node;
}

}  // namespace

Reconciler::Reconciler(Environment env, ReconcileOptions options, meta::MetaService& meta,
                       OwnShards& shards)
    : PeriodicTask(env.clock, {"reconcile", options.look_interval, true}),
      env_(env),
      options_(std::move(options)),
      meta_(meta),
      shards_(shards),
      next_pass_(env.clock.now() + options_.interval),
      next_again_(options_.again_after.size()) {}

void Reconciler::request(std::string reason) {
  telemetry::log_info("reconcile", {{"reason", reason}});
  is_requested_ = true;
  wake();
}

Task<Result<void>> Reconciler::run_once() {
  if (!seen_requests_ || !is_requested_) co_await look_for_request();
  if (!is_requested_ && env_.clock.now() < next_pass_) co_return Result<void>{};
  is_urgent_ = std::exchange(is_requested_, false);
  if (is_urgent_) next_again_ = 0;
  const auto done = co_await reconcile_once();
  if (!done) {
    is_requested_ = true;
    co_return done.error();
  }
  Duration pause = options_.interval;
  if (next_again_ < options_.again_after.size())
    pause = std::min(pause, options_.again_after[next_again_++]);
  next_pass_ = env_.clock.now() + pause;
  if (!is_requested_ && !is_stopping() && on_done) on_done();
  co_return Result<void>{};
}

Instant Reconciler::next_run(Instant now) {
  if (is_requested_) return now + options_.retry_interval;
  return std::min(next_pass_, PeriodicTask::next_run(now));
}

// Operators ask through the metadata, so that every node hears of it.
Task<void> Reconciler::look_for_request() {
  const auto found =
      co_await kReconcileRequests.get(meta_, env_.clock.now() + options_.call_timeout);
  if (!found) co_return;
  const std::uint64_t count = found->value_or(0);
  if (seen_requests_.value_or(count) != count) request("requested by an operator");
  seen_requests_ = count;
}

Task<Result<std::size_t>> Reconciler::reconcile_once() {
  if (status_.is_running)
    co_return make_error(ErrorCode::Unavailable, "a reconcile pass is in progress");
  status_.is_running = true;
  auto done = co_await reconcile_pages();
  status_.is_running = false;
  if (done) {
    ++status_.passes;
    telemetry::log_info("reconciled", {{"chunks", status_.chunks_compared},
                                       {"missing_shards", status_.shards_missing}});
  } else if (!is_stopping()) {
    telemetry::log_warn("failed to complete the reconcile pass",
                        {{"error", done.error().to_string()}});
  }
  co_return done;
}

Task<Result<std::size_t>> Reconciler::reconcile_pages() {
  status_.chunks_expected = status_.chunks_compared;
  status_.chunks_compared = 0;
  status_.shards_missing = 0;
  InventoryWalk walk{shards_, options_.page_size};
  std::string after;
  do {
    if (is_stopping()) co_return make_error(ErrorCode::Cancelled, "stopped");
    if (!shards_.is_whole())
      co_return make_error(ErrorCode::Unavailable, "a drive is offline or being opened");
    const Instant began = env_.clock.now();
    PREDA_CO_TRY(meta::LayoutPage page,
                 co_await meta_.layouts_on(options_.self, after, options_.page_size,
                                           env_.clock.now() + options_.call_timeout));
    after = std::move(page.next_after);
    const std::size_t count = page.layouts.size();
    PREDA_CO_TRY(const std::size_t missing, co_await compare(std::move(page.layouts), &walk));
    status_.chunks_compared += count;
    status_.shards_missing += missing;
    status_.shards_missing_total += missing;
    co_await pace(env_.clock.now() - began);
  } while (!after.empty());
  co_return static_cast<std::size_t>(status_.shards_missing);
}

// `walk` is the caller's, who waits for this.
Task<Result<std::size_t>> Reconciler::compare(std::vector<ChunkLayout> layouts,
                                              InventoryWalk* walk) {
  std::size_t missing = 0;
  std::vector<ShardKey> suspects;
  for (const ChunkLayout& layout : layouts) {
    for (std::uint8_t role = 0; role < layout.places.size(); ++role) {
      if (!names(layout.places[role], options_.self)) continue;
      const shard::PooledKey key = chunk::key_of(layout, ShardRole{role});
      PREDA_CO_TRY(const auto found, co_await walk->find(key));
      if (!found || !is_named(layout, options_.self, *found)) suspects.push_back(key);
    }
    if (suspects.size() < kSuspectsMax && &layout != &layouts.back()) continue;
    PREDA_CO_TRY(const std::size_t queued, co_await queue_missing(std::exchange(suspects, {})));
    missing += queued;
  }
  co_return missing;
}

// The two walks were not at one moment: a repair, a move or a delete in between looks like a loss.
// So what is suspected is looked at again, the drive after the layout.
Task<Result<std::size_t>> Reconciler::queue_missing(std::vector<ShardKey> suspects) {
  if (suspects.empty()) co_return std::size_t{0};
  std::vector<std::string> keys;
  for (const ShardKey& key : suspects) {
    std::string chunk = chunk_key(key.object_id, key.chunk_index);
    if (keys.empty() || keys.back() != chunk) keys.push_back(std::move(chunk));
  }
  PREDA_CO_TRY(
      const meta::NamedLayouts now,
      co_await meta_.layouts_of(std::move(keys), env_.clock.now() + options_.call_timeout));
  std::map<std::pair<ObjectId, ChunkIndex>, const ChunkLayout*> layouts;
  for (const ChunkLayout& layout : now.layouts)
    layouts[{layout.object_id, layout.chunk_index}] = &layout;
  std::vector<ShardKey> missing;
  for (const ShardKey& key : suspects) {
    const auto layout = layouts.find({key.object_id, key.chunk_index});
    if (layout == layouts.end()) continue;  // deleted meanwhile
    if (key.role.value() >= layout->second->places.size() ||
        !names(layout->second->places[key.role.value()], options_.self))
      continue;
    InventoryWalk again{shards_, 2};
    const shard::PooledKey in_pool{key, layout->second->pool};
    PREDA_CO_TRY(const auto found, co_await again.find(in_pool));
    if (!found || !is_named(*layout->second, options_.self, *found)) missing.push_back(key);
  }
  const std::size_t count = missing.size();
  PREDA_CO_CHECK(
      co_await meta_.report_damage(std::move(missing), env_.clock.now() + options_.call_timeout));
  co_return count;
}

// Lost shards are not repaired until a requested pass finds them, so it only pauses in proportion
// to the time that a page took. That slows it down when the metadata is busy.
Task<void> Reconciler::pace(Duration page_time) {
  if (options_.chunks_per_second == 0) co_return;
  const auto pause = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(
      static_cast<double>(options_.page_size) / static_cast<double>(options_.chunks_per_second)));
  const Duration rest = is_urgent_ ? std::min(pause, page_time / 2) : pause;
  (void)co_await sleep_for(rest);
}

Task<Result<void>> request_reconcile(meta::SettingsService& meta, Instant deadline) {
  const auto increment = [](std::optional<std::uint64_t> count) {
    return std::optional{count.value_or(0) + 1};
  };
  co_return co_await kReconcileRequests.update(meta, increment, deadline);
}

}  // namespace predastore::repair
