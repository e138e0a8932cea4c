#include "cli/cluster/placement_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "admin/api/placement.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "cli/commands.h"
#include "model/bucket_name.h"

namespace predastore::cli {
namespace {

struct PlacementArguments : AskingArguments {
  std::string bucket;
  api::PlacementQuery query;
};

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
  constexpr const char* kLine = "{:>6}  {:<5}  {:>5}  {:<6}  {:<10}  {:<8}  {:<9}  {}\n";
  if (!placement.chunks.empty())
    fmt::print(kLine, "CHUNK", "RS", "SHARD", "ROLE", "NODE", "ZONE", "STATE", "DRIVE");
  for (const api::ChunkPlacement& chunk : placement.chunks) {
    for (const api::ShardPlacement& shard : chunk.shards)
      fmt::print(kLine, chunk.index, chunk.rs, shard.index, shard.role, shard.node,
                 shard.zone.empty() ? "-" : shard.zone, shard.state, shard.drive.value_or("-"));
  }
  if (placement.next_chunk)
    fmt::print("To see more chunks, add --first-chunk {}.\n", *placement.next_chunk);
}

int run_placement(const PlacementArguments& arguments) {
  if (!is_bucket_name(arguments.bucket))
    return fail(kExitUsage, fmt::format("\"{}\" is not a valid bucket name", arguments.bucket));
  return call_cluster(arguments.cluster, api::kGetPlacement, {arguments.bucket}, arguments.query)
      .print(arguments.cluster, print_placement);
}

}  // namespace

void add_placement_command(CLI::App& bucket, std::function<int()>* command) {
  auto arguments = make_arguments<PlacementArguments>(command);
  api::PlacementQuery& query = arguments->query;
  CLI::App* app =
      add_asking_command(bucket, arguments, "placement",
                         "Show the node, drive and state of an object's shards", run_placement);
  app->add_option("NAME", arguments->bucket, "Bucket name")->required();
  app->add_option("KEY", query.key, "Object key")->required();
  app->add_option("--version-id", query.version_id, "Show this version instead of the current one");
  app->add_option("--first-chunk", query.first_chunk, "Start at this chunk, counted from 0");
  app->add_option("--limit", query.limit, "Show this number of chunks, at most 64")
      ->capture_default_str();
  app->footer(
      "The nodes look the shards up in their indexes. They read no data, so `ok` does not\n"
      "exclude damage that no read or scrub has found yet.\n\n"
      "EXAMPLES\n"
      "    predastore bucket placement photos 2026/film.mov");
}

}  // namespace predastore::cli
