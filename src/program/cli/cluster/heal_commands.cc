#include "cli/cluster/heal_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "admin/api/heal.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "cli/cluster/growth_commands.h"

namespace predastore::cli {

namespace {

void print_nodes(const api::Heal& heal) {
  if (heal.nodes.empty()) return;
  constexpr const char* kLine = "{:<8}  {:>10}  {:>10}  {:>15}  {:>5}\n";
  fmt::print(kLine, "NODE", "REPAIRED", "BYTES", "CLIENT REQUESTS", "LATE");
  for (const api::HealingNode& node : heal.nodes)
    fmt::print(kLine, node.name, node.chunks_repaired, size_text(node.bytes_repaired),
               node.client_requests, node.client_requests_late);
}

void print_damaged(const api::Heal& heal) {
  if (heal.chunks_unrepairable == 0) return;
  fmt::print("{} chunks have too few intact shards for repair; their remaining shards are kept:\n",
             heal.chunks_unrepairable);
  for (const api::DamagedChunk& chunk : heal.damaged) {
    const std::string version = chunk.version_id ? "  version " + *chunk.version_id : "";
    if (chunk.key) fmt::print("  {}/{}{}\n  ", chunk.bucket.value_or(""), *chunk.key, version);
    fmt::print("  object id {}  chunk {}  {} intact shards, {} required\n", chunk.object_id,
               chunk.chunk, chunk.shards_good, chunk.shards_needed);
  }
}

void print_heal(const api::Heal& heal) {
  const std::uint64_t limit = heal.limit_bytes_per_second;
  fmt::print("state      {}\n", heal.state);
  fmt::print("done       {:.1f} %, {} chunks, {}\n", heal.percent, heal.chunks_done,
             size_text(heal.bytes_done));
  fmt::print("left       {} chunks, {}; {} waiting\n", heal.chunks_left, size_text(heal.bytes_left),
             heal.chunks_waiting);
  fmt::print("rate       {}/s, limit {}\n", size_text(heal.bytes_per_second),
             limit == 0 ? "none" : size_text(limit) + "/s");
  fmt::print("time left  {}\n", heal.seconds_left ? duration_text(*heal.seconds_left) : "-");
  for (const api::RedundancyLevel& level : heal.by_redundancy) {
    if (level.shards_to_spare < 0)
      fmt::print("  {} chunks have too few available shards to be read\n", level.chunks);
    else
      fmt::print("  {} chunks can lose {} more shards\n", level.chunks, level.shards_to_spare);
  }
  print_damaged(heal);
  print_nodes(heal);
}

}  // namespace

void add_heal_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = make_arguments<AskingArguments>(command);
  CLI::App* heal = add_family(root, "heal", "Monitor and control shard repair");
  add_asking_command(*heal, parsed, "status", "Show repair progress and unrepairable chunks",
                     print_action(api::kGetHeal, print_heal));
  const auto add_verb = [&](const std::string& verb, const char* help) {
    add_asking_command(*heal, parsed, verb, help, [verb](const AskingArguments& p) {
      return call_cluster(p.cluster, api::kChangeHeal, {verb}).print(p.cluster, print_heal);
    });
  };
  add_verb("start", "Scan all drives for missing shards and repair them");
  add_verb("pause", "Pause repair");
  add_verb("resume", "Resume repair");
  add_rate_command(*heal, command, "Limit the combined repair rate of all nodes",
                   api::kSetHealRate);
  heal->footer(
      "Repair starts automatically. While clients are active, it uses a fifth of each\n"
      "drive's time; see `predastore cluster set --drive-speed`.\n\n"
      "EXAMPLES\n"
      "    predastore heal status\n"
      "    predastore heal start\n"
      "    predastore heal pause\n"
      "    predastore heal resume\n"
      "    predastore heal rate 64MiB\n\n"
      "SEE ALSO\n"
      "  predastore status, predastore job");
}

}  // namespace predastore::cli
