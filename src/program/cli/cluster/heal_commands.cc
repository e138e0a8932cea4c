#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "admin/api/heal.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/cluster/growth_commands.h"
#include "cli/counted.h"
#include "cli/table.h"

namespace predastore::cli {

namespace {

void print_nodes(const api::Heal& heal) {
  if (heal.nodes.empty()) return;
  Table table{"NODE", numeric("REPAIRED"), numeric("BYTES"), numeric("CLIENT REQUESTS"),
              numeric("LATE")};
  for (const api::HealingNode& node : heal.nodes)
    table.add(node.name, node.chunks_repaired, size_text(node.bytes_repaired), node.client_requests,
              node.client_requests_late);
  table.print();
}

// S3 clients cannot see or delete a version that a standby has retained.
bool is_retained(const api::DamagedChunk& chunk) {
  return chunk.version_id && chunk.version_id->starts_with("retained-");
}

std::string chunk_name(const api::DamagedChunk& chunk) {
  if (chunk.part == 0) return fmt::format("chunk {}", chunk.chunk);
  return fmt::format("chunk {} of part {}", chunk.chunk_in_part, chunk.part);
}

// Releases before 0.8.0 have the step only in their status.
void print_next_step(const std::optional<std::string>& step) {
  fmt::print("next: {}\n",
             step.value_or("Delete nothing before you have run `predastore status`."));
}

void print_damaged(const api::Heal& heal) {
  if (heal.chunks_unrepairable == 0) return;
  fmt::print("too few intact shards to repair {}; the remaining shards are kept:\n",
             counted(heal.chunks_unrepairable, "chunk"));
  for (const api::DamagedChunk& chunk : heal.damaged) {
    const std::string version = chunk.version_id ? "  version " + *chunk.version_id : "";
    if (chunk.key)
      fmt::print("  {}/{}{}\n", chunk.bucket.value_or(""), *chunk.key, version);
    else
      fmt::print("  an open upload, or an object whose name has not been found yet\n");
    fmt::print("    object id {}  {}  {}, {} required\n", chunk.object_id, chunk_name(chunk),
               counted(chunk.shards_good, "intact shard"), chunk.shards_needed);
  }
  if (std::cmp_less(std::ranges::count_if(heal.damaged,
                                          [](const auto& each) { return each.key.has_value(); }),
                    heal.chunks_unrepairable))
    fmt::print("to list all affected objects by name, run `predastore heal lost`\n");
  if (std::ranges::any_of(heal.damaged, is_retained))
    fmt::print(
        "a deleted or overwritten version stays until it expires or is removed; see "
        "`predastore trash rm --help`, or on a standby `predastore standby purge --help`\n");
  if (heal.chunks_acknowledged > 0)
    fmt::print("the loss of {} is acknowledged; later losses are listed first\n",
               counted(heal.chunks_acknowledged, "chunk"));
  if (heal.chunks_unrepairable > heal.chunks_acknowledged) print_next_step(heal.next_step);
}

void print_scans(const std::vector<api::ShardScan>& scans) {
  for (const api::ShardScan& scan : scans)
    fmt::print("node {} has scanned {:.1f} % of its shards, and found {} missing so far\n",
               scan.node, scan.percent, scan.missing_shards);
}

void print_heal(const api::Heal& heal) {
  const std::uint64_t limit = heal.limit_bytes_per_second;
  fmt::print("state      {}\n", heal.state);
  fmt::print("done       {:.1f} %, {}, {}\n", heal.percent, counted(heal.chunks_done, "chunk"),
             size_text(heal.bytes_done));
  // Acknowledged losses are not left to repair.
  const std::uint64_t lost =
      heal.chunks_unrepairable - std::min(heal.chunks_unrepairable, heal.chunks_acknowledged);
  const std::string unrepairable = lost > 0 ? fmt::format(", {} beyond repair", lost) : "";
  fmt::print("left       {}, {}; {} waiting{}\n", counted(heal.chunks_left, "chunk"),
             size_text(heal.bytes_left), heal.chunks_waiting, unrepairable);
  fmt::print("rate       {}/s, limit {}\n", size_text(heal.bytes_per_second),
             limit == 0 ? "none" : size_text(limit) + "/s");
  fmt::print("time left  {}\n", heal.seconds_left ? duration_text(*heal.seconds_left) : "-");
  for (const api::RedundancyLevel& level : heal.by_redundancy) {
    if (level.shards_to_spare < 0)
      fmt::print("  {} cannot be read from the available shards\n", counted(level.chunks, "chunk"));
    else
      fmt::print("  {} can lose {}\n", counted(level.chunks, "chunk"),
                 counted(static_cast<std::uint64_t>(level.shards_to_spare), "more shard"));
  }
  print_scans(heal.scans);
  print_damaged(heal);
  print_nodes(heal);
}

void print_lost(const api::LostObjects& lost) {
  Table table{"STATE", numeric("SIZE"), "VERSION", "OBJECT"};
  for (const api::LostObject& object : lost.objects) {
    const std::string version =
        object.upload_id ? "upload " + *object.upload_id : object.version_id.value_or("-");
    table.add(object.state, size_text(object.size_bytes), version,
              object.bucket + "/" + object.key);
  }
  if (!lost.objects.empty()) table.print();
  if (lost.objects.empty() && !lost.cursor) fmt::print("no lost objects were found\n");
  if (lost.storage_offline)
    fmt::print(
        "a node or drive is offline or being removed, so this list is not final. Delete nothing, "
        "and run `predastore status`\n");
  if (std::ranges::any_of(lost.objects,
                          [](const auto& each) { return each.upload_id && each.state == "lost"; }))
    fmt::print("a lost upload completes only if its client sends the damaged parts again\n");
  print_scans(lost.scans);
  if (!lost.objects.empty()) print_next_step(lost.next_step);
}

// After a failure, prints the pages so far and the cursor that continues the list.
int list_lost(const ClusterChoice& cluster, const std::string& cursor) {
  api::ListLostObjects request{cursor};
  api::LostObjects all;
  int exit_code = kExitOk;
  do {
    auto reply = call_cluster(cluster, api::kListLostObjects, {}, request);
    // The node may have restarted during the request.
    if (reply.exit_code != kExitOk && all.cursor)
      reply = call_cluster(cluster, api::kListLostObjects, {}, request);
    exit_code = reply.exit_code;
    if (exit_code != kExitOk) break;
    api::LostObjects page;
    (void)decode_json(reply.json, page);  // unlike reply.body, with the exact keys
    all.objects.insert(all.objects.end(), page.objects.begin(), page.objects.end());
    all.versions_scanned += page.versions_scanned;
    if (!page.scans.empty()) all.scans = page.scans;
    if (page.next_step) all.next_step = page.next_step;
    all.storage_offline = all.storage_offline || page.storage_offline;
    all.cursor = page.cursor;
    request.cursor = page.cursor.value_or("");
    if (all.cursor && !cluster.is_json())
      fmt::print(stderr, "scanned {}, found {}\n", counted(all.versions_scanned, "version"),
                 all.objects.size());
  } while (all.cursor);
  if (exit_code != kExitOk && !all.cursor) return exit_code;
  const std::string json = printable_json(encode_json(all));
  if (cluster.is_json()) {
    fmt::print("{}\n", json);
  } else {
    print_lost(decode_response<api::LostObjects>(json));
  }
  if (exit_code == kExitOk) return kExitOk;
  return fail(exit_code, "the list is incomplete. Continue it with --cursor " + request.cursor);
}

}  // namespace

void add_heal_commands(Command& root) {
  Command heal = root.group("heal", "Monitor and control shard repair");
  ClusterCommand{heal, "status", "Show repair progress and unrepairable chunks"}.sends(
      api::kGetHeal, print_heal);
  ClusterCommand lost{heal, "lost", "List all objects that have too few intact shards"};
  auto& cursor = lost.state<std::string>();
  lost.option("--cursor", cursor, "Continue an interrupted list");
  lost.runs(list_lost, cursor);
  ClusterCommand{heal, "start", "Scan all drives for missing shards and repair them"}.sends(
      api::kChangeHeal, print_heal, "start");
  ClusterCommand{heal, "pause", "Pause repair"}.sends(api::kChangeHeal, print_heal, "pause");
  ClusterCommand{heal, "resume", "Resume repair"}.sends(api::kChangeHeal, print_heal, "resume");
  ClusterCommand{heal, "acknowledge",
                 "Report the unrepairable chunks as a warning, and delete nothing"}
      .sends(api::kChangeHeal, print_heal, "acknowledge");
  add_rate_command(heal, "Set the combined repair rate limit of all nodes", api::kSetHealRate);
  heal.footer(
      "Repair starts automatically. While clients are active, it uses a fifth of each\n"
      "drive's time; see `predastore cluster set --drive-speed`.\n\n"
      "EXAMPLES\n"
      "    predastore heal status\n"
      "    predastore heal lost --json\n"
      "    predastore heal start\n"
      "    predastore heal pause\n"
      "    predastore heal resume\n"
      "    predastore heal acknowledge\n"
      "    predastore heal set --rate 64MiB\n\n"
      "SEE ALSO\n"
      "  predastore status, predastore job");
}

}  // namespace predastore::cli
