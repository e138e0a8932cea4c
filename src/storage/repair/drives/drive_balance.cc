#include "repair/drives/drive_balance.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/count_text.h"
#include "base/text.h"
#include "env/disk_rest.h"
#include "meta/pools.h"
#include "repair/maintenance/own_shards.h"
#include "repair/pass_position.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

constexpr Duration kCallTimeout = 30s;
// So old is a shard without a layout when it is moved from a drive that leaves. Most of those that
// are younger get one soon, or are removed.
constexpr std::uint64_t kNamedWithin = 2;
// A drive that leaves does not get empty any more: its pass ends.
constexpr std::size_t kHomelessMax = 1000;

// Whether each chunk of the pool has a shard on each of its drives, so that none can move.
bool do_chunks_span_all_drives(const meta::Topology& topology,
                               const std::vector<shard::DriveInfo>& drives, const DriveId& from) {
  const auto source = std::ranges::find(drives, from, &shard::DriveInfo::id);
  if (source == drives.end()) return false;
  const RingRecord* const ring = topology.ring_of(source->pool);
  const auto schemes = topology.pools.chunks.find(source->pool);
  if (ring == nullptr || meta::holder_count(*ring) != 1 || schemes == topology.pools.chunks.end())
    return false;
  const auto count = std::ranges::count(drives, source->pool, &shard::DriveInfo::pool);
  return std::ranges::all_of(schemes->second, [count](const auto& scheme) {
    return std::cmp_greater_equal(scheme.first.width(), count);
  });
}

// Whether a shard that the layout places on `node` is on none of its drives. The layout alone does
// not show the shards of a lost drive. The caller awaits in the same expression.
Task<bool> lacks_local_shard(shard::DriveSet& drives, const ChunkLayout& layout, NodeId node,
                             ShardKey moved, Instant deadline) {
  for (std::size_t i = 0; i < layout.places.size(); ++i) {
    const ShardPlace& place = layout.places[i];
    ShardKey key = moved;
    key.role = ShardRole{static_cast<std::uint8_t>(i)};
    if (key == moved || place.node != node || !place.is_stored) continue;
    if (place.is_missing) co_return true;
    const std::vector<DriveId> holders = co_await drives.holders_of(key, place.write_id, deadline);
    if (holders.empty()) co_return true;
  }
  co_return false;
}

}  // namespace

DriveBalance::DriveBalance(Environment env, DriveBalanceOptions options, meta::MetaService& meta,
                           shard::DriveSet& drives)
    : PeriodicTask(env.clock, {"drive-balance", options.interval}),
      env_(env),
      options_(std::move(options)),
      meta_(meta),
      drives_(drives),
      moves_(env, *this, options_.self, options_.note_path, meta, drives),
      throttle_(env, *this, options_.bytes_per_second, options_.load) {}

void DriveBalance::look_now() {
  rests_until_ = {};
  stuck_.clear();
  wake();
}

std::string DriveBalance::obstacle_of(const DriveId& drive) const {
  const auto found = obstacles_.find(drive);
  return found == obstacles_.end() ? std::string{} : found->second;
}

DriveBalance::Shape DriveBalance::shape() const {
  Shape shape;
  for (const shard::DriveInfo& drive : drives_.drives()) {
    const bool works =
        drive.state != shard::DriveState::failed && drive.state != shard::DriveState::rebuilding;
    if (works) shape.emplace_back(drive.id, drive.is_leaving);
  }
  return shape;
}

Task<Result<void>> DriveBalance::run_once() {
  const Result<void> settled = co_await moves_.settle();
  co_await look();
  co_return settled;
}

Task<void> DriveBalance::look() {
  const auto drives = drives_.drives();
  std::vector<DriveId> crowded = crowded_drives(drives);
  // While a drive is out of order, repair needs the others.
  const bool is_whole = drives_.is_whole();
  std::erase_if(crowded, [&](const DriveId& id) {
    return !is_whole && !std::ranges::find(drives, id, &shard::DriveInfo::id)->is_leaving;
  });
  const auto is_relieved = [&crowded](const DriveId& id) {
    return std::ranges::find(crowded, id) == crowded.end();
  };
  std::erase_if(obstacles_, [&](const auto& obstacle) { return is_relieved(obstacle.first); });
  std::erase_if(damaged_, is_relieved);
  std::erase_if(crowded, [&](const DriveId& id) { return stuck_.contains(drives, id); });
  if (crowded.empty()) co_return;
  // A pass reads the indexes, so idle disks repeat it only when the scrub wakes them.
  const bool is_idle =
      rests_until_ != Instant{} && std::ranges::all_of(drives, [&](const auto& drive) {
        return is_relieved(drive.id) || (drive.status.may_sleep && !drive.is_leaving);
      });
  const Instant due = is_idle ? next_burst(env_.clock, rests_until_) : rests_until_;
  if (env_.clock.now() < due && shape() == shape_at_rest_) co_return;
  bool is_at_work = false;
  for (const DriveId& from : crowded) {
    if (is_stopping()) co_return;
    const Pass pass = co_await relieve(from);
    note(pass);
    // A drive that is still opening, as after a restart, may take the shards later.
    if (std::ranges::count(drives, shard::DriveState::rebuilding, &shard::DriveInfo::state) > 0)
      obstacles_.erase(from);
    if (pass.moved + pass.waiting + pass.failed > 0)
      is_at_work = true;
    else if (!pass.is_leaving && !pass.has_damage)  // Repaired chunks may move after the rest.
      stuck_.add(drives, from);
  }
  if (is_at_work) co_return;
  // All chunks have a shard on the other drives already, as where there are K+M of them.
  rests_until_ = env_.clock.now() + options_.rest;
  shape_at_rest_ = shape();
}

void DriveBalance::note(const Pass& pass) {
  if (pass.moved > 0)
    telemetry::log_info("moved shards between drives",
                        {{"from", to_hex(pass.from.span())}, {"count", pass.moved}});
  if (pass.failed > 0)
    telemetry::log_warn("failed to move shards off a drive",
                        {{"from", to_hex(pass.from.span())}, {"count", pass.failed}});
  // A pass with other failures may not have reached the damaged shard.
  if (!pass.is_leaving || pass.failed == 0) damaged_.erase(pass.from);
  if (pass.is_leaving && pass.has_damage) damaged_.insert(pass.from);
  obstacles_.erase(pass.from);
  if (!pass.is_leaving || pass.moved > 0 || pass.homeless == 0) return;
  obstacles_[pass.from] = fmt::format(
      "no other drive can take {}{} with {} bytes: each is full, offline, or has a "
      "shard of the same chunk",
      pass.is_hopeless() ? "at least " : "", count_text(pass.homeless, "shard", "shards"),
      pass.homeless_bytes);
}

bool DriveBalance::Pass::is_hopeless() const {
  return is_leaving && moved == 0 && homeless >= kHomelessMax;
}

Task<DriveBalance::Pass> DriveBalance::relieve(DriveId from) {
  Pass pass;
  pass.from = from;
  for (const shard::DriveInfo& drive : drives_.drives()) {
    if (drive.id == from) pass.is_leaving = drive.is_leaving;
  }
  const auto ended = co_await move_all(&pass);
  if (!ended && !is_stopping()) {
    ++pass.failed;
    telemetry::log_warn("failed to complete drive balancing",
                        {{"error", ended.error().to_string()}});
  }
  co_return pass;
}

// `pass` is the caller's, who waits for this; likewise below.
Task<Result<void>> DriveBalance::move_all(Pass* pass) {
  if (!pass->is_leaving) {
    PREDA_CO_TRY(const meta::Topology topology,
                 co_await meta_.topology(env_.clock.now() + kCallTimeout));
    if (do_chunks_span_all_drives(topology, drives_.drives(), pass->from)) co_return Result<void>{};
  }
  PREDA_CO_CHECK(co_await moves_.begin());
  // Other drives may take the shards that the pass has left behind.
  std::string shape_text;
  for (const auto& [id, is_leaving] : shape())
    shape_text.append(as_text(id.span())).push_back(is_leaving ? '-' : '+');
  PassPosition position{env_.clock, meta_, "balance/" + to_hex(pass->from.span())};
  PREDA_CO_TRY(PassRecord done, co_await position.load(std::move(shape_text)));
  std::optional<ShardKey> after = shard_key_of(done.cursor);
  pass->moved = done.counts[0];
  pass->waiting = done.counts[1];
  pass->homeless = done.counts[2];
  pass->homeless_bytes = done.counts[3];
  while (!pass->is_hopeless()) {
    const auto takers = takers_for(drives_.drives(), pass->from, options_.watermarks);
    if (takers.empty() && !pass->is_leaving) break;
    Page page;
    PREDA_CO_TRY(page.shards, co_await drives_.inventory_of(pass->from, after, options_.page_size));
    if (page.shards.empty()) break;
    after = page.shards.back().key;
    PREDA_CO_CHECK(co_await read_layouts(&page));
    TaskGroup workers{env_.executor, env_.clock};
    for (std::size_t i = 0; i < options_.moves_at_once; ++i) workers.spawn(move_some(&page, pass));
    (void)co_await workers.join();
    if (is_stopping()) co_return Result<void>{};
    if (page.shards.size() < options_.page_size) break;
    done.cursor = shard_cursor(*after);
    // A resumed pass must not take the drive for stuck if it has skipped unrepaired chunks.
    const std::size_t retries = pass->waiting + pass->failed + (pass->has_damage ? 1U : 0U);
    done.counts = {pass->moved, retries, pass->homeless, pass->homeless_bytes};
    co_await position.save(done);
  }
  co_return co_await position.clear();
}

Task<Result<void>> DriveBalance::read_layouts(Page* page) {
  std::vector<std::string> keys;
  for (const shard::ShardInfo& info : page->shards) {
    std::string key = chunk_key(info.key.object_id, info.key.chunk_index);
    if (keys.empty() || keys.back() != key) keys.push_back(std::move(key));
  }
  PREDA_CO_TRY(page->named,
               co_await meta_.layouts_of(std::move(keys), env_.clock.now() + kCallTimeout));
  for (const ChunkLayout& layout : page->named.layouts)
    page->layouts[{layout.object_id, layout.chunk_index}] = &layout;
  co_return Result<void>{};
}

Task<void> DriveBalance::move_some(Page* page, Pass* pass) {
  while (!is_stopping() && page->next < page->shards.size()) {
    const shard::ShardInfo shard = page->shards[page->next++];
    co_await move_one(shard, page, pass);
  }
}

Task<void> DriveBalance::move_one(shard::ShardInfo shard, const Page* page, Pass* pass) {
  ShardMoves::Order order;
  order.from = pass->from;
  order.write_epoch = page->named.write_epoch;
  const auto layout = page->layouts.find({shard.key.object_id, shard.key.chunk_index});
  if (layout != page->layouts.end() && is_named(*layout->second, options_.self, shard))
    order.layout = *layout->second;
  if (!order.layout) {
    if (!pass->is_leaving) co_return;
    if (shard.stamp.write_epoch.value() + kNamedWithin > order.write_epoch.value()) {
      ++pass->waiting;
      co_return;
    }
  }
  order.to = takers_for(drives_.drives(), pass->from, options_.watermarks);
  if (order.to.empty() && !pass->is_leaving) co_return;
  if (!pass->is_leaving) {
    // Repair needs the new drive for the lost shard. With an intact shard on it instead, the
    // failure of the new drive would cost the chunk a second shard.
    const bool needs_repair = co_await lacks_local_shard(
        drives_, *order.layout, options_.self, shard.key, env_.clock.now() + kCallTimeout);
    if (needs_repair) {
      pass->has_damage = true;
      co_return;
    }
  }
  const std::uint64_t bytes = shard.logical_size_bytes;
  order.shard = shard;
  const ShardMoves::Outcome outcome = co_await moves_.move(std::move(order));
  switch (outcome) {
    case ShardMoves::Outcome::moved:
      ++pass->moved;
      co_await throttle_.pass(bytes);
      break;
    case ShardMoves::Outcome::gone: ++pass->waiting; break;
    case ShardMoves::Outcome::damaged: pass->has_damage = true; [[fallthrough]];
    case ShardMoves::Outcome::failed: ++pass->failed; break;
    case ShardMoves::Outcome::homeless:
      ++pass->homeless;
      pass->homeless_bytes += bytes;
      break;
  }
}

}  // namespace predastore::repair
