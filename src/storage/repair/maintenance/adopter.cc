#include "repair/maintenance/adopter.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "chunk/chunk_service.h"
#include "chunk/shard_drives.h"
#include "repair/maintenance/audit.h"
#include "repair/maintenance/relinker.h"
#include "segment/geometry.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

// No node that could still have the shard has its place, and the chunk has none of its shards here.
bool is_needed(const ChunkLayout& layout, ShardRole role, NodeId self,
               const meta::ClusterState& cluster) {
  if (role.value() >= layout.places.size()) return false;
  const ShardPlace& place = layout.places[role.value()];
  const auto node = std::ranges::find(cluster.nodes, place.node, &NodeRecord::node);
  if (!place.is_missing && node != cluster.nodes.end() && !node->is_departed) return false;
  return std::ranges::none_of(layout.places, [&](const ShardPlace& other) {
    return &other != &place && other.is_stored && !other.is_missing && other.node == self;
  });
}

// Under `adopted/NODE`: the ids of the drives that the node has scanned since the restore.
constexpr meta::Setting<std::string> kScannedDrives{meta::settings::kPassPositionName};

// Empty once the operator has confirmed the restore by turning the sweep on.
Task<Result<std::string>> fetch_scanned_drives(meta::MetaService* service, std::string node,
                                               Instant deadline) {
  const std::string id = "adopted/" + node;
  PREDA_CO_TRY(const auto scanned, co_await kScannedDrives.get(*service, deadline, id));
  if (!scanned) co_return std::string{};
  PREDA_CO_TRY(const meta::ClusterState cluster, co_await service->cluster_state(deadline));
  if (!cluster.is_sweep_off) co_return std::string{};
  co_return *scanned;
}

bool has_unscanned_drive(const OwnShards& own, const std::string& scanned) {
  return !scanned.empty() && std::ranges::any_of(own.drive_ids(), [&scanned](const DriveId& id) {
    return scanned.find(as_text(id.span())) == std::string::npos;
  });
}

}  // namespace

std::string AdoptResult::encode() const {
  return fmt::format("{} {} {}", adopted, unnamed_chunks, unnamed_bytes);
}

std::optional<AdoptResult> AdoptResult::decode(std::string_view text) {
  AdoptResult result;
  const char* at = text.data();
  const char* end = text.data() + text.size();
  for (std::uint64_t* value : {&result.adopted, &result.unnamed_chunks, &result.unnamed_bytes}) {
    if (at != end && *at == ' ') ++at;
    const auto parsed = std::from_chars(at, end, *value);
    if (parsed.ec != std::errc{}) return std::nullopt;
    at = parsed.ptr;
  }
  if (at != end) return std::nullopt;
  return result;
}

Adopter::Adopter(Environment env, AdoptOptions options, meta::MetaService& meta, OwnShards& own,
                 shard::ShardService& all)
    : StopSignal(env.clock),
      env_(env),
      options_(options),
      meta_(meta),
      own_(own),
      all_(all),
      setting_id_(meta::settings::id_of(options.self)),
      position_(env.clock, meta, "adopt/" + setting_id_),
      late_at_(env.clock.now() + options.wait_for_nodes) {}

Task<void> Adopter::run() {
  while (!is_stopping()) {
    const auto wanted = co_await is_wanted();
    if (wanted) is_done_ = !*wanted;
    if (is_done_) {
      // A disk that is mounted late may have shards that the sweep would delete.
      const auto scanned = co_await fetch_scanned_drives(&meta_, setting_id_,
                                                         env_.clock.now() + options_.call_timeout);
      if (scanned && scanned->empty()) co_return;
      do {
        (void)co_await sleep_for(options_.retry_interval);
      } while (!is_stopping() && scanned && !has_unscanned_drive(own_, *scanned));
      late_at_ = env_.clock.now() + options_.wait_for_nodes;
      continue;
    }
    const std::vector<DriveId> drives = own_.drive_ids();
    Result<void> loaded;
    if (wanted) loaded = co_await load_position();
    if (wanted && loaded) {
      if (!has_returned_) co_await relink();
      if (drives != own_.drive_ids()) continue;
      AdoptResult result;
      const auto looked = co_await look_through(&result);
      progress_.clear();
      if (looked && *looked && drives == own_.drive_ids() && (has_returned_ || is_relinked_)) {
        const bool was_returned = has_returned_;
        Result<void> reported = co_await position_.clear();
        if (reported && was_returned) reported = co_await finish(result);
        if (reported && !was_returned) reported = co_await report(result);
        if (reported && was_returned) continue;
        is_done_ = reported.has_value();
        if (is_done_) continue;
      }
    }
    (void)co_await sleep_for(options_.retry_interval);
  }
}

// A position is valid for one restore and one set of drives. It is stored only after relinking.
Task<Result<void>> Adopter::load_position() {
  const Instant deadline = env_.clock.now() + options_.call_timeout;
  PREDA_CO_TRY(const auto restored, co_await meta::settings::kRestoredFromMs.get(meta_, deadline));
  PREDA_CO_TRY(const auto recovered, co_await meta::settings::kRecoveredMs.get(meta_, deadline));
  std::string token =
      fmt::format("{} {} {} ", has_returned_, restored.value_or(0), recovered.value_or(0));
  for (const DriveId& id : own_.drive_ids()) token += as_text(id.span());
  if (token != scanned_.token) is_relinked_ = false;
  PREDA_CO_TRY(scanned_, co_await position_.load(std::move(token)));
  if (!has_returned_ && !scanned_.cursor.empty()) is_relinked_ = true;
  co_return Result<void>{};
}

// A pass reads all object records, so the pause before another pass is as long as the pass.
Task<void> Adopter::relink() {
  const Instant started = env_.clock.now();
  if (is_relinked_ || started < relink_at_) co_return;
  const bool had_all_drives = own_.is_whole();
  Relinker relinker{env_, options_.self, meta_, own_, all_, *this};
  relinker.on_progress = [this](std::string text) { progress_ = std::move(text); };
  const Result<RelinkResult> pass = co_await relinker.run(scanned_.token);
  progress_.clear();
  relink_at_ = env_.clock.now() + (env_.clock.now() - started);
  if (!pass) co_return;
  if (pass->relinked_parts > 0)
    telemetry::log_info("relinked objects that were migrated after the backup",
                        {{"parts", pass->relinked_parts}});
  is_relinked_ =
      had_all_drives && pass->failed_objects == 0 && (pass->undecided_parts == 0 || is_late());
}

// If this node holds several shards of a chunk, the layout must record the drive of each.
Task<ChunkLayout> Adopter::with_own_drives(ChunkLayout layout, Instant deadline) {
  for (std::uint8_t role = 0; role < layout.rs.width(); ++role) {
    ShardPlace& place = layout.places[role];
    if (place.node != options_.self || !place.is_stored || place.is_missing) continue;
    const shard::PooledKey key = chunk::key_of(layout, ShardRole{role});
    const auto stored = co_await all_.stat(place.node, key, deadline);
    if (stored) {
      place.write_id = stored->stamp.write_id;
      place.drive =
          co_await own_.drive_of(static_cast<const ShardKey&>(key), place.write_id, deadline);
    } else if (stored.error().code == ErrorCode::NotFound) {
      place = {options_.self, WriteId{}, true, true};
    }
  }
  co_return layout;
}

// Restoring needs all nodes to be started anew, so that a look at the start is enough.
Task<Result<bool>> Adopter::is_wanted() {
  const Instant deadline = env_.clock.now() + options_.call_timeout;
  PREDA_CO_TRY(const auto returned, co_await kReturnedNode.get(meta_, deadline, setting_id_));
  has_returned_ = returned.has_value();
  if (has_returned_) co_return true;
  PREDA_CO_TRY(const auto restored, co_await meta::settings::kRestoredFromMs.get(meta_, deadline));
  if (!restored) co_return false;
  PREDA_CO_TRY(const auto done, co_await kAdoptionResult.get(meta_, deadline, setting_id_));
  if (done) {
    PREDA_CO_TRY(const std::string scanned,
                 co_await fetch_scanned_drives(&meta_, setting_id_, deadline));
    co_return has_unscanned_drive(own_, scanned);
  }
  PREDA_CO_CHECK(co_await register_self());
  co_return true;
}

// Restored metadata does not list the nodes that joined after the backup, but needs their shards.
// A node that the metadata lists as removed stays removed.
Task<Result<void>> Adopter::register_self() {
  const Instant deadline = env_.clock.now() + options_.call_timeout;
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline));
  if (std::ranges::count(topology.nodes, options_.self, &NodeRecord::node) > 0)
    co_return Result<void>{};
  const auto own = std::ranges::find(options_.configured_nodes, options_.self, &NodeRecord::node);
  if (own == options_.configured_nodes.end()) co_return Result<void>{};
  NodeRecord record = *own;
  record.is_voter = false;
  const auto registered = co_await meta_.put_node(record, deadline);
  if (!registered) {
    telemetry::log_warn("failed to register this node in the restored metadata",
                        {{"error", registered.error().to_string()}});
    co_return registered.error();
  }
  telemetry::log_info("registered this node in the restored metadata", {{"node", record.name}});
  co_return Result<void>{};
}

// `result` is the caller's, which waits for this.
Task<Result<bool>> Adopter::look_through(AdoptResult* result) {
  if (!own_.is_whole()) co_return false;
  bool is_complete = true;
  const std::vector<DriveId> drives = own_.drive_ids();
  std::optional<ShardKey> after = shard_key_of(scanned_.cursor);
  *result = {scanned_.counts[0], scanned_.counts[1], scanned_.counts[2]};
  std::uint64_t bytes = scanned_.counts[3];
  while (!is_stopping()) {
    progress_ = progress_text("adopting shards", bytes, own_.live_bytes());
    PREDA_CO_TRY(auto page, co_await own_.inventory(after, options_.page_size));
    if (page.empty()) co_return is_complete&& own_.is_whole();
    after = page.back().key;
    for (const shard::ShardInfo& info : page) bytes += info.live_bytes;
    const bool is_last = page.size() < options_.page_size;
    PREDA_CO_TRY(const bool is_done, co_await look_at(std::move(page), result));
    is_complete = is_complete && is_done && drives == own_.drive_ids();
    if (is_last) co_return (is_complete && own_.is_whole());
    if (!is_complete || !(has_returned_ || is_relinked_)) continue;
    scanned_.cursor = shard_cursor(*after);
    scanned_.counts = {result->adopted, result->unnamed_chunks, result->unnamed_bytes, bytes};
    co_await position_.save(scanned_);
  }
  co_return false;
}

// `result` is the caller's, which waits for this.
Task<Result<bool>> Adopter::look_at(std::vector<shard::ShardInfo> page, AdoptResult* result) {
  std::vector<std::string> keys;
  for (const shard::ShardInfo& info : page) {
    std::string key = chunk_key(info.key.object_id, info.key.chunk_index);
    if (keys.empty() || keys.back() != key) keys.push_back(std::move(key));
  }
  PREDA_CO_TRY(
      const meta::NamedLayouts named,
      co_await meta_.layouts_of(std::move(keys), env_.clock.now() + options_.call_timeout));
  PREDA_CO_TRY(const meta::ClusterState cluster,
               co_await meta_.cluster_state(env_.clock.now() + options_.call_timeout));
  std::map<std::pair<ObjectId, ChunkIndex>, const ChunkLayout*> layouts;
  for (const ChunkLayout& layout : named.layouts)
    layouts[{layout.object_id, layout.chunk_index}] = &layout;
  bool is_complete = true;
  for (const shard::ShardInfo& info : page) {
    const auto layout = layouts.find({info.key.object_id, info.key.chunk_index});
    if (layout == layouts.end()) {
      if (info.key.role == ShardRole{0}) ++result->unnamed_chunks;
      result->unnamed_bytes += info.logical_size_bytes;
      continue;
    }
    if (is_named(*layout->second, options_.self, info)) continue;
    if (has_returned_ && !is_needed(*layout->second, info.key.role, options_.self, cluster))
      continue;
    const auto looked = co_await look_at_one(info, result);
    const bool may_leave = is_late() && !has_returned_;
    is_complete = is_complete && (may_leave || (looked && *looked));
  }
  co_return is_complete;
}

// The shard of a chunk that is known, where no layout expects it. `result` is the caller's, which
// waits for this.
Task<Result<bool>> Adopter::look_at_one(shard::ShardInfo info, AdoptResult* result) {
  const Instant deadline = env_.clock.now() + options_.call_timeout;
  auto layout = co_await meta_.get_layout(info.key.object_id, info.key.chunk_index, deadline);
  if (!layout && layout.error().code == ErrorCode::NotFound) co_return true;
  if (!layout) co_return std::move(layout).error();
  if (info.key.role.value() >= layout->places.size()) co_return true;
  ShardPlace& place = layout->places[info.key.role.value()];
  if (!place.is_stored || is_named(*layout, options_.self, info)) co_return true;
  // A shard of an earlier attempt has the same key, but may have another pool or scheme.
  if (info.pool != layout->pool) co_return true;
  if (info.logical_size_bytes != segment::shard_size(layout->size_bytes, layout->rs, info.key.role))
    co_return true;
  PREDA_CO_TRY(const meta::ClusterState cluster, co_await meta_.cluster_state(deadline));
  if (has_returned_ && !is_needed(*layout, info.key.role, options_.self, cluster)) co_return true;
  if (!place.is_missing && !has_returned_) {
    const shard::PooledKey key{info.key, info.pool};
    const auto there = co_await all_.stat(place.node, key, deadline);
    if (there && there->stamp.write_id == place.write_id) co_return true;  // one of the two is over
    const bool may_be_there = !there && there.error().code != ErrorCode::NotFound;
    if (may_be_there && !is_late()) co_return false;
  }
  place = {options_.self, info.stamp.write_id, false, true};
  meta::SwapLayout swap;
  swap.layout = *std::move(layout);
  if (!chunk::others_on(swap.layout, options_.self, info.key.role).empty())
    swap.layout = co_await with_own_drives(swap.layout, deadline);
  swap.layout.generation = next(swap.layout.generation);
  swap.write_epoch = cluster.write_epoch;
  PREDA_CO_CHECK(co_await meta_.swap_layout(std::move(swap), deadline));
  ++result->adopted;
  co_return true;
}

// The shards go from here to where the ring wants them. That takes a new epoch, though the ring is
// as it was: in its own epoch a shard stays where it is.
Task<Result<void>> Adopter::finish(AdoptResult result) {
  const Instant deadline = env_.clock.now() + options_.call_timeout;
  PREDA_CO_TRY(meta::Topology topology, co_await meta_.topology(deadline));
  meta::ShapeChange change;
  change.from = topology.ring.epoch;
  change.departed_count =
      static_cast<std::uint32_t>(std::ranges::count_if(topology.nodes, &NodeRecord::is_departed));
  change.ring = std::move(topology.ring);
  change.pool_rings = std::move(topology.pools.rings);
  PREDA_CO_CHECK(co_await meta_.change_shape(std::move(change), deadline));
  telemetry::log_info("scanned the drives of a removed node",
                      {{"adopted_shards", result.adopted},
                       {"unnamed_chunks", result.unnamed_chunks},
                       {"unnamed_bytes", result.unnamed_bytes}});
  co_return co_await kReturnedNode.clear(meta_, deadline, setting_id_);
}

Task<Result<void>> Adopter::report(AdoptResult result) {
  const Instant deadline = env_.clock.now() + options_.call_timeout;
  const std::string id = "adopted/" + setting_id_;
  // The token lists the drives.
  PREDA_CO_CHECK(co_await kScannedDrives.put(meta_, scanned_.token, deadline, id));
  PREDA_CO_CHECK(co_await kAdoptionResult.put(meta_, result, deadline, setting_id_));
  telemetry::log_info("scanned the drives after a metadata restore",
                      {{"adopted_shards", result.adopted},
                       {"unnamed_chunks", result.unnamed_chunks},
                       {"unnamed_bytes", result.unnamed_bytes}});
  PREDA_CO_TRY(const meta::ClusterState cluster, co_await meta_.cluster_state(deadline));
  PREDA_CO_TRY(const auto results, co_await kAdoptionResult.list(meta_, deadline));
  std::size_t nodes = 0;
  for (const NodeRecord& node : cluster.nodes) nodes += node.is_departed ? 0 : 1;
  if (results.size() < nodes) co_return Result<void>{};
  co_return co_await request_reconcile(meta_, deadline);
}

}  // namespace predastore::repair
