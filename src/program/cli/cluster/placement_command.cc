#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/api/placement.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/table.h"
#include "model/bucket_name.h"

namespace predastore::cli {
namespace {

void print_placement(const api::Placement& placement) {
  fmt::print("object    {}/{}\n", placement.bucket, placement.key);
  if (placement.version_id) fmt::print("version   {}\n", *placement.version_id);
  const std::string storage =
      placement.inline_bytes > 0
          ? "stored inline in the metadata"
          : fmt::format("{} chunk{}", placement.chunk_count, placement.chunk_count == 1 ? "" : "s");
  fmt::print("size      {}, {}\n", size_text(placement.size_bytes), storage);
  std::vector<std::string> replicas;
  for (const api::MetadataReplica& replica : placement.metadata_replicas)
    replicas.push_back(replica.node + (replica.state == "ok" ? "" : " (down)"));
  fmt::print("metadata  {}\n", fmt::join(replicas, ", "));
  Table table{numeric("CHUNK"), "RS", numeric("SHARD"), "ROLE", "NODE", "ZONE", "STATE", "DRIVE"};
  for (const api::ChunkPlacement& chunk : placement.chunks) {
    // `heal status` names a chunk by its part.
    const std::string name = chunk.part == 0 ? std::to_string(chunk.index)
                                             : fmt::format("{} (part {})", chunk.index, chunk.part);
    for (const api::ShardPlacement& shard : chunk.shards)
      table.add(name, chunk.rs, shard.index, shard.role, shard.node,
                shard.zone.empty() ? "-" : shard.zone, shard.state, shard.drive.value_or("-"));
  }
  if (!placement.chunks.empty()) table.print();
  if (placement.next_chunk)
    fmt::print("To see more chunks, add --first-chunk {}.\n", *placement.next_chunk);
}

int run_placement(const ClusterChoice& cluster, const std::string& bucket,
                  const api::PlacementQuery& query) {
  if (!is_bucket_name(bucket)) return reject_bucket_name(bucket);
  return call_cluster(cluster, api::kGetPlacement, {bucket}, query).print(cluster, print_placement);
}

}  // namespace

void add_placement_command(Command& bucket) {
  ClusterCommand command{bucket, "placement",
                         "Show the node, drive and state of an object's shards"};
  auto& query = command.state<api::PlacementQuery>();
  command.runs(run_placement, command.argument("NAME", "Bucket name"), query);
  command.option("KEY", query.key, "Object key").required();
  command.option("--version-id", query.version_id, "Show this version instead of the current one");
  command.option("--first-chunk", query.first_chunk, "Start at this chunk, counted from 0");
  command.option("--limit", query.limit, "Show this number of chunks, at most 64").shows_default();
  command.footer(
      "The nodes look the shards up in their indexes. They read no data, so `ok` does not\n"
      "exclude damage that no read or scrub has found yet.\n\n"
      "EXAMPLES\n"
      "    predastore bucket placement photos 2026/film.mov");
}

}  // namespace predastore::cli
