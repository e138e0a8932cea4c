#include "admin/api/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "admin/route.h"
#include "base/reason.h"
#include "cluster/health/shard_locator.h"
#include "cluster/members/registry.h"
#include "meta/state/state.h"
#include "model/rs_scheme.h"

namespace predastore::admin {
namespace {

constexpr std::uint32_t kPlacementChunksMax = 64;
constexpr Duration kLocateTimeout = 1500ms;

struct PagedChunk {
  api::ChunkPlacement body;
  ObjectId object_id;
  ChunkIndex index;
  meta::RepairItem stored{};
};

// What one node reports about its shards of the page.
struct NodeShards {
  std::vector<cluster::WrittenShard> wanted;
  std::optional<ErrorCode> failure;
  std::map<ShardKey, std::string> drives;  // of those that it holds

  bool is_down() const {
    return failure == ErrorCode::Unavailable || failure == ErrorCode::TimedOut;
  }
};
using LocatedShards = std::map<NodeId, NodeShards>;

Task<Result<ObjectRecord>> fetch_record(const Call& call, const api::PlacementQuery& query) {
  const std::string& bucket = call.parameters[0];
  auto found =
      co_await call.meta.get_object(bucket, query.key, 1, 0, call.deadline(), query.version_id);
  if (found) co_return std::move(found->record);
  Error error = std::move(found).error();
  std::string name = fmt::format("object {}/{}", bucket, query.key);
  if (!query.version_id.empty()) name = fmt::format("version {} of {}", query.version_id, name);
  if (meta::delete_marker_in(error))
    error.detail = name + " is a delete marker, which has no data; specify another version";
  else if (error.code == ErrorCode::NotFound || reason_of(error) == Reason::malformed_version_id)
    error = make_error(ErrorCode::NotFound, name + " does not exist");
  co_return error;
}

// Also fills in the totals of `placement`.
std::vector<PagedChunk> select_chunks(const ObjectRecord& record, const api::PlacementQuery& query,
                                      api::Placement& placement) {
  std::vector<PagedChunk> page;
  std::uint64_t part_offset = 0;
  for (const ObjectPart& part : record.parts) {
    if (part.is_inline()) placement.inline_bytes += part.stored_size_bytes();
    const std::uint64_t size = part.plain_bytes_per_chunk();
    const std::uint64_t count = part.chunk_count();
    const std::uint32_t number = part.part_number.value();
    std::uint64_t i = query.first_chunk - std::min(query.first_chunk, placement.chunk_count);
    for (; i < count && page.size() < query.limit; ++i) {
      page.push_back(
          {{placement.chunk_count + i, number, part_offset + i * size},
           part.object_id,
           ChunkIndex{number * meta::kChunksPerPartMax + static_cast<std::uint32_t>(i)}});
    }
    placement.chunk_count += count;
    part_offset += part.size_bytes;
  }
  if (!page.empty() && page.back().body.index + 1 < placement.chunk_count)
    placement.next_chunk = page.back().body.index + 1;
  return page;
}

ShardKey shard_key_of(const PagedChunk& chunk, std::size_t role) {
  return {chunk.object_id, chunk.index, ShardRole{static_cast<std::uint8_t>(role)}};
}

Task<void> locate_on_node(const Call* call, NodeId node, NodeShards* shards) {
  const auto drives =
      co_await call->locator.locate(node, shards->wanted, call->deadline(kLocateTimeout));
  if (!drives) {
    shards->failure = drives.error().code;
    co_return;
  }
  for (std::size_t i = 0; i < drives->size(); ++i) {
    if (!(*drives)[i].empty()) shards->drives[shards->wanted[i].key] = (*drives)[i];
  }
}

// Voters without a shard get an empty request, which shows whether they are up.
Task<LocatedShards> locate_shards(const Call& call, const std::vector<PagedChunk>& page,
                                  const std::vector<NodeId>& voters) {
  LocatedShards nodes;
  for (const NodeId voter : voters) nodes.try_emplace(voter);
  for (const PagedChunk& chunk : page) {
    const std::vector<ShardPlace>& places = chunk.stored.layout.places;
    for (std::size_t role = 0; role < places.size(); ++role)
      nodes[places[role].node].wanted.push_back({shard_key_of(chunk, role), places[role].write_id});
  }
  TaskGroup queries{call.env.executor, call.env.clock};
  for (auto& [node, shards] : nodes) queries.spawn(locate_on_node(&call, node, &shards));
  (void)co_await queries.join();
  co_return nodes;
}

std::string node_name_in(const meta::ClusterState& state, NodeId node) {
  const auto found = std::ranges::find(state.nodes, node, &NodeRecord::node);
  return found == state.nodes.end() ? fmt::format("{:016x}", node.value()) : found->name;
}

std::string zone_in(const meta::ClusterState& state, NodeId node) {
  const auto found = std::ranges::find(state.ring.slots, node, &RingSlot::node);
  return found == state.ring.slots.end() ? std::string{} : found->zone;
}

std::string shard_state(const PagedChunk& chunk, const ShardKey& key, const NodeShards& node) {
  const ShardPlace& place = chunk.stored.layout.places[key.role.value()];
  if (!place.is_stored) return "empty";
  if (place.is_missing) return "missing";
  if (node.failure) return node.is_down() ? "node_down" : "unknown";
  if (!node.drives.contains(key)) return "missing";
  return std::ranges::count(chunk.stored.damaged, key.role) > 0 ? "damaged" : "ok";
}

api::ChunkPlacement chunk_placement(const PagedChunk& chunk, const LocatedShards& nodes,
                                    const meta::ClusterState& state) {
  const ChunkLayout& layout = chunk.stored.layout;
  api::ChunkPlacement body = chunk.body;
  body.size_bytes = layout.size_bytes;
  body.rs = to_text(layout.rs);
  body.shards_to_spare = layout.rs.parity_shards;
  for (std::uint32_t role = 0; role < layout.places.size(); ++role) {
    const NodeId node = layout.places[role].node;
    const NodeShards& held = nodes.at(node);
    const ShardKey key = shard_key_of(chunk, role);
    api::ShardPlacement shard{.index = role,
                              .role = role < layout.rs.data_shards ? "data" : "parity",
                              .node = node_name_in(state, node),
                              .zone = zone_in(state, node),
                              .state = shard_state(chunk, key, held)};
    if (held.drives.contains(key)) shard.drive = held.drives.at(key);
    if (shard.state != "ok" && shard.state != "empty") --body.shards_to_spare;
    body.shards.push_back(std::move(shard));
  }
  return body;
}

Task<Result<api::Placement>> get_placement(const Call& call, api::PlacementQuery query) {
  if (query.key.empty() || query.limit < 1 || query.limit > kPlacementChunksMax)
    co_return make_error(ErrorCode::InvalidArgument,
                         "specify a key, and a limit from 1 to 64 chunks");
  PREDA_CO_TRY(const ObjectRecord record, co_await fetch_record(call, query));
  api::Placement body{
      .bucket = call.parameters[0], .key = query.key, .size_bytes = record.size_bytes};
  if (!record.version_id.empty()) body.version_id = record.version_id;
  std::vector<PagedChunk> page = select_chunks(record, query, body);
  const Instant deadline = call.deadline();
  for (PagedChunk& chunk : page) {
    auto item = co_await call.meta.repair_item(chunk.object_id, chunk.index, deadline);
    if (!item && item.error().code == ErrorCode::NotFound)
      co_return make_error(ErrorCode::Conflict, "the object was replaced or deleted; try again");
    PREDA_CO_TRY(chunk.stored, std::move(item));
  }
  PREDA_CO_TRY(const meta::ClusterState state, co_await call.meta.cluster_state(deadline));
  const std::vector<NodeId> voters = call.view.sources().registry.voters();
  const LocatedShards nodes = co_await locate_shards(call, page, voters);
  for (const PagedChunk& chunk : page) body.chunks.push_back(chunk_placement(chunk, nodes, state));
  for (const NodeId voter : voters) {
    body.metadata_replicas.push_back({node_name_in(state, voter), zone_in(state, voter),
                                      nodes.at(voter).is_down() ? "node_down" : "ok"});
  }
  std::ranges::sort(body.metadata_replicas, {}, &api::MetadataReplica::node);
  co_return body;
}

}  // namespace

std::span<const Route> placement_routes() {
  static constexpr std::array kRoutes{
      route<get_placement>(
          api::kGetPlacement, Audience::operators, "predastore:GetObjectPlacement",
          "Show the node, drive and state of an object's shards. The nodes look them up in their "
          "indexes, and read no data.",
          {.is_read_only = true}),
  };
  return kRoutes;
}

}  // namespace predastore::admin
