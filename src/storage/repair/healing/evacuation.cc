#include "repair/healing/evacuation.h"

#include <algorithm>
#include <utility>

#include "meta/settings.h"

namespace predastore::repair {
namespace {

constexpr Duration kScanPerRound = 2s;
constexpr Duration kPassDelayMax = 1h;
constexpr int kRestAfterCleanPass = 10;  // times its duration

bool has_shard_on(const ChunkLayout& layout, NodeId node) {
  return std::ranges::any_of(layout.places, [node](const ShardPlace& place) {
    return place.is_stored && place.node == node;
  });
}

// Time or space may not suffice for all chunks. The first pass therefore omits those with the most
// redundancy that a chunk can have left, unless all chunks have the same.
std::optional<int> urgency_limit(const std::set<RsConfig>& schemes, std::size_t out_count) {
  if (schemes.empty()) return std::nullopt;
  const auto [weakest, strongest] = std::ranges::minmax(schemes, {}, &RsConfig::parity_shards);
  if (out_count == 1 && weakest.parity_shards == strongest.parity_shards) return std::nullopt;
  return strongest.parity_shards - 1;
}

std::string outage_token(const std::set<NodeId>& out) {
  std::string token;
  for (const NodeId node : out) token += meta::settings::id_of(node);
  return token;
}

}  // namespace

Task<Result<void>> Evacuation::update() {
  // Another node that is out changes which chunks are urgent.
  const auto is_same = [](const auto& scan, NodeId node) { return scan.first == node; };
  if (!std::equal(scans_.begin(), scans_.end(), planner_.out.begin(), planner_.out.end(),
                  is_same)) {
    for (auto& entry : scans_) {
      if (entry.second.position) (void)co_await entry.second.position->clear();
    }
    scans_.clear();
    for (const NodeId node : planner_.out) scans_[node];
  }
  for (auto& entry : scans_) {
    PREDA_CO_CHECK(co_await advance(entry.first, &entry.second));
  }
  co_return Result<void>{};
}

void Evacuation::retry_now() {
  for (auto& [node, scan] : scans_) {
    if (scan.result != OutageState::rebuilt) scan.next_pass = clock_.now();
  }
}

bool Evacuation::is_busy() const {
  return std::ranges::any_of(scans_, [](const auto& each) { return !each.second.result; });
}

// `scan` is the caller's, who waits for this.
Task<Result<void>> Evacuation::advance(NodeId node, Scan* scan) {
  if (scan->pass && scan->pass->is_scanned && scan->ready.empty()) {
    PREDA_CO_CHECK(co_await scan->position->clear());
    end_pass(*scan);
  }
  if (!scan->pass) {
    if (clock_.now() < scan->next_pass) co_return Result<void>{};
    PREDA_CO_CHECK(co_await start_pass(node, scan));
  }
  Pass& pass = *scan->pass;
  // A pass with repairs is followed by another, which finds the chunks that `ready` had.
  if (!pass.urgent_below && !pass.is_scanned && pass.chunks_repaired > 0) {
    const PassRecord record{
        outage_token(planner_.out),
        pass.after,
        {pass.layouts_scanned, pass.chunks_found, pass.bytes_found, pass.chunks_repaired}};
    co_await scan->position->save(record);
  }
  const Instant until = clock_.now() + kScanPerRound;
  while (!pass.is_scanned && scan->ready.size() < options_.list_max && clock_.now() < until) {
    PREDA_CO_TRY(meta::LayoutPage page,
                 co_await meta_.layouts_on(node, pass.after, options_.page_items,
                                           clock_.now() + options_.call_timeout));
    pass.after = std::move(page.next_after);
    pass.is_scanned = pass.after.empty();
    pass.layouts_scanned += options_.page_items;
    for (ChunkLayout& layout : page.layouts) take(node, std::move(layout), *scan);
  }
  co_return Result<void>{};
}

// Continues the pass of the previous leader, if the same nodes were out.
Task<Result<void>> Evacuation::start_pass(NodeId node, Scan* scan) {
  PREDA_CO_TRY(const meta::Topology topology,
               co_await meta_.topology(clock_.now() + options_.call_timeout));
  scan->position.emplace(
      clock_, meta_,
      "evacuate/" + planner_.ring().pool().name() + "/" + meta::settings::id_of(node));
  PREDA_CO_TRY(PassRecord stored, co_await scan->position->load(outage_token(planner_.out)));
  const bool is_first = std::exchange(scan->is_first_pass, false) && stored.cursor.empty();
  scan->pass =
      Pass{.urgent_below = is_first ? urgency_limit(topology.schemes, scans_.size()) : std::nullopt,
           .after = std::move(stored.cursor),
           .started_at = clock_.now(),
           .layouts_total = topology.layout_count,
           .layouts_scanned = stored.counts[0],
           .chunks_found = stored.counts[1],
           .bytes_found = stored.counts[2],
           .chunks_repaired = stored.counts[3]};
  co_return Result<void>{};
}

void Evacuation::take(NodeId node, ChunkLayout layout, Scan& scan) const {
  if (layout.pool != planner_.ring().pool() || !has_shard_on(layout, node)) return;
  ++scan.pass->chunks_found;
  scan.pass->bytes_found += layout.size_bytes;
  // One order relocates all shards of a chunk, so only the scan of its first node takes it.
  const auto is_first = [&layout](NodeId other) { return has_shard_on(layout, other); };
  if (*std::ranges::find_if(planner_.out, is_first) != node) return;
  PendingChunk chunk;
  chunk.item.layout = std::move(layout);
  chunk.redundancy = planner_.redundancy_of(chunk.item);
  chunk.is_queued = false;
  if (scan.pass->urgent_below && chunk.redundancy >= *scan.pass->urgent_below) return;
  if (!planner_.order_for(chunk.item).relocations.empty()) {
    scan.ready.push_back(std::move(chunk));
  } else if (planner_.lacks_only_space(chunk.item)) {
    scan.pass->lacks_space = true;
  }
}

// Passes continue after a clean one, because a stalled upload may still commit a shard that it
// wrote before the node failed.
void Evacuation::end_pass(Scan& scan) const {
  const Pass pass = *std::move(scan.pass);
  scan.pass.reset();
  if (pass.urgent_below || pass.chunks_repaired > 0) {
    scan.result.reset();
    scan.delay = {};
    return;
  }
  const Instant now = clock_.now();
  scan.chunks_stuck = pass.chunks_found;
  scan.result = pass.chunks_found == 0 ? OutageState::rebuilt : OutageState::incomplete;
  if (pass.lacks_space) scan.result = OutageState::no_space;
  scan.delay = std::min(kPassDelayMax, std::max(options_.retry_min, 2 * scan.delay));
  scan.next_pass = now + scan.delay;
  if (pass.chunks_found == 0) scan.next_pass += kRestAfterCleanPass * (now - pass.started_at);
}

std::optional<int> Evacuation::next_redundancy() const {
  std::optional<int> least;
  for (const auto& [node, scan] : scans_) {
    if (!scan.ready.empty() && (!least || scan.ready.front().redundancy < *least))
      least = scan.ready.front().redundancy;
  }
  return least;
}

PendingChunk Evacuation::pop() {
  const auto best = std::ranges::find_if(scans_, [least = next_redundancy()](const auto& each) {
    return !each.second.ready.empty() && each.second.ready.front().redundancy == least;
  });
  PREDA_ASSERT(best != scans_.end());
  PendingChunk chunk = std::move(best->second.ready.front());
  best->second.ready.pop_front();
  return chunk;
}

void Evacuation::note_repaired(const PendingChunk& chunk) {
  for (auto& [node, scan] : scans_) {
    if (!scan.pass || !has_shard_on(chunk.item.layout, node)) continue;
    ++scan.pass->chunks_repaired;
    scan.result.reset();
  }
}

void Evacuation::describe(NodeId node, Outage& outage) const {
  const auto found = scans_.find(node);
  if (found == scans_.end()) return;
  const Scan& scan = found->second;
  if (scan.result) {
    outage.state = *scan.result;
    outage.chunks_left = scan.chunks_stuck;
    outage.bytes_left = 0;
    return;
  }
  if (!scan.pass || scan.pass->chunks_found == 0) return;
  const Pass& pass = *scan.pass;
  const auto total = static_cast<double>(std::max(pass.layouts_total, pass.layouts_scanned));
  const double scale = pass.is_scanned ? 1 : total / static_cast<double>(pass.layouts_scanned);
  const auto chunks = static_cast<std::uint64_t>(static_cast<double>(pass.chunks_found) * scale);
  outage.state = OutageState::rebuilding;
  outage.chunks_left = chunks - std::min(chunks, pass.chunks_repaired);
  outage.bytes_left = outage.chunks_left * (pass.bytes_found / pass.chunks_found);
}

}  // namespace predastore::repair
