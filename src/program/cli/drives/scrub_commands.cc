#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "admin/api/drives.h"
#include "cli/cluster/cluster_command.h"
#include "cli/drives/scrub_text.h"
#include "cli/table.h"
#include "env/host.h"
#include "env/run_task.h"

namespace predastore::cli {
namespace {

constexpr Duration kScrubPollInterval = 1s;
constexpr int kUnreachablePollsMax = 5;  // one missed ping must not end a long wait

struct ScrubSelection {
  std::string node;
  std::string path;
  bool waits = false;
};

// Also accepts a path relative to the working directory.
bool names_place(const std::string& path, const std::string& place) {
  std::error_code ignored;
  return path == place || path == place + "/" ||
         (place.starts_with('/') && std::filesystem::equivalent(path, place, ignored));
}

Reply<api::ScrubList> fetch_scrubs(const ClusterChoice& cluster, const ScrubSelection& selected) {
  Reply<api::ScrubList> reply = call_cluster(cluster, api::kGetScrub);
  if (reply.exit_code != kExitOk) return reply;
  api::ScrubList list;
  (void)decode_json(reply.json, list);  // without escapes, unlike reply.body
  const auto is_other_node = [&selected](const std::string& name) {
    return !selected.node.empty() && name != selected.node;
  };
  std::erase_if(list.unreachable_nodes, is_other_node);
  std::erase_if(list.drives, [&](const auto& drive) { return is_other_node(drive.node); });
  std::erase_if(list.metadata, [&](const api::DriveScrub& replica) {
    return !selected.path.empty() || is_other_node(replica.node);
  });
  std::set<std::string> places;
  for (const api::DriveScrub& drive : list.drives) places.insert(printable(drive.place));
  std::erase_if(list.drives, [&](const api::DriveScrub& drive) {
    return !selected.path.empty() && !names_place(selected.path, drive.place);
  });
  if (list.drives.empty() && list.unreachable_nodes.empty())
    return {{fail(kExitNotFound, places.empty()
                                     ? "no drive matches. `predastore node ls` lists the nodes"
                                     : fmt::format("no drive matches. The configured paths are {}",
                                                   fmt::join(places, ", ")))}};
  return {{kExitOk, printable_json(encode_json(list)) + "\n"}, list};
}

std::vector<api::DriveScrub> scrub_rows(const api::ScrubList& list) {
  std::vector<api::DriveScrub> rows = list.drives;
  rows.insert(rows.end(), list.metadata.begin(), list.metadata.end());
  return rows;
}

void print_scrubs(const api::ScrubList& list) {
  Table table{"NODE",           "SCRUB",     numeric("DONE"),
              numeric("FOUND"), "LAST PASS", numeric("LAST FOUND"),
              "DRIVE"};
  for (const api::DriveScrub& drive : scrub_rows(list)) {
    if (!drive.scrub) {
      table.add(drive.node, "unknown", "-", "-", "-", "-", drive.place + ": offline");
      continue;
    }
    const api::Scrub& scrub = *drive.scrub;
    const std::string note = scrub_note(scrub);
    table.add(drive.node, scrub.state,
              scrub.progress ? fmt::format("{} %", scrub.progress->percent) : "-",
              scrub.progress ? std::to_string(scrub.progress->findings) : "-",
              last_scrub_text(scrub),
              scrub.last_pass ? std::to_string(scrub.last_pass->findings) : "-",
              note.empty() ? drive.place : drive.place + ": " + note);
  }
  for (const std::string& name : list.unreachable_nodes)
    table.add(name, "unknown", "-", "-", "-", "-", "the node is unreachable");
  table.print();
}

bool is_unverified(const api::DriveScrub& drive) {
  return !drive.scrub || drive.scrub->state == "failed";
}

// Empty if no priority pass is pending.
std::string pending_scrubs(const api::ScrubList& list) {
  std::size_t count = 0;
  std::uint64_t percent = 100;
  std::string problem;
  for (const api::DriveScrub& drive : list.drives) {
    if (is_unverified(drive) || (drive.scrub->state != "priority" && !drive.scrub->suspect))
      continue;
    ++count;
    percent = std::min(percent, drive.scrub->progress.value_or(api::ScrubProgress{}).percent);
    if (drive.scrub->problem) problem = "; " + *drive.scrub->problem;
  }
  if (count == 0) {
    const auto replicas = std::ranges::count_if(list.metadata, [](const api::DriveScrub& each) {
      return each.scrub && each.scrub->state == "priority";
    });
    return replicas == 0 ? "" : fmt::format("metadata replicas left: {}", replicas);
  }
  return fmt::format("drives left: {}, the slowest at {} %{}", count, percent, problem);
}

int check_all_verified(const api::ScrubList& list) {
  if (list.unreachable_nodes.empty() && std::ranges::none_of(scrub_rows(list), is_unverified))
    return kExitOk;
  return fail(kExitFailed, "some drives cannot be verified. See `predastore status`");
}

int show_scrubs(const ClusterChoice& cluster, const ScrubSelection& selected) {
  std::string shown;
  for (int unreachable_polls = 0;;) {
    const Reply<api::ScrubList> reply = fetch_scrubs(cluster, selected);
    if (reply.exit_code != kExitOk || !selected.waits) return reply.print(cluster, print_scrubs);
    const std::string pending = pending_scrubs(reply.body);
    unreachable_polls = reply.body.unreachable_nodes.empty() ? 0 : unreachable_polls + 1;
    if (pending.empty() && (unreachable_polls == 0 || unreachable_polls >= kUnreachablePollsMax)) {
      reply.print(cluster, print_scrubs);
      return check_all_verified(reply.body);
    }
    if (!pending.empty() && std::exchange(shown, pending) != pending)
      fmt::print(stderr, "{}\n", printable(pending));
    ProductionHost host{1};
    run_until_done(host.loop, sleep_for(host.environment().clock, kScrubPollInterval));
  }
}

// A node that is down or rejects the request does not hold back the others.
int start_scrubs(const ClusterChoice& cluster, const ScrubSelection& selected) {
  const Reply<api::ScrubList> before = fetch_scrubs(cluster, selected);
  if (before.exit_code != kExitOk) return before.exit_code;
  int exit_code = kExitOk;
  for (const std::string& name : before.body.unreachable_nodes)
    exit_code = fail(kExitFailed, "started no scrub on node " + name + ": it is unreachable");
  std::set<std::string> requested;
  for (const api::DriveScrub& drive : before.body.drives) {
    if (!drive.scrub) {
      exit_code = fail(kExitFailed, fmt::format("cannot scrub drive {} of node {}: it is offline",
                                                printable(drive.place), drive.node));
    } else if (requested.insert(drive.node).second) {
      const api::StartScrub request{selected.path.empty() ? "" : drive.place};
      const int code = call_cluster(cluster, api::kStartScrub, {drive.node}, request).exit_code;
      if (code != kExitOk) exit_code = fail(code, "started no scrub on node " + drive.node);
    }
  }
  const int shown_code = show_scrubs(cluster, selected);
  return exit_code == kExitOk ? shown_code : exit_code;
}

void add_scrub_command(Command& parent, const char* name, const char* help,
                       int (*action)(const ClusterChoice&, const ScrubSelection&)) {
  ClusterCommand command{parent, name, help};
  auto& selected = command.state<ScrubSelection>();
  command.option("PATH", selected.path, "Select the drives with this path in `drive ls`")
      .non_empty();
  command.option("--node", selected.node, "Select the drives of this node").non_empty();
  command.flag("--wait", selected.waits,
               "Wait for priority scrubs; exit with 1 if a drive cannot be verified");
  command.runs(action, selected);
}

}  // namespace

void add_scrub_commands(Command& root) {
  Command scrub = root.group("scrub", "Verify the checksums of all data on the drives");
  add_scrub_command(scrub, "status", "Show each drive's scrub progress, findings and last pass",
                    show_scrubs);
  add_scrub_command(scrub, "start", "Start a priority scrub of all or the selected drives",
                    start_scrubs);
  scrub.footer(
      "Every drive is scrubbed periodically, and immediately after damage is found on it.\n"
      "Damaged shards are queued for repair. Without a PATH, the metadata is verified too.\n\n"
      "EXAMPLES\n"
      "    predastore scrub status\n"
      "    predastore scrub start\n"
      "    predastore scrub start /mnt/d2 --node n2 --wait\n\n"
      "SEE ALSO\n"
      "  predastore heal, predastore fsck");
}

}  // namespace predastore::cli
