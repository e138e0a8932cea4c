#include "cli/cluster/status_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "admin/api/status.h"
#include "cli/cluster/admin_call.h"

namespace predastore::cli {
namespace {

struct View {
  std::string node;  // its id, as answers write it
  std::string json;
  api::Status all;
};

bool knows(const View& view, const std::string& node) {
  return std::ranges::count(view.all.nodes, node, &api::NodeStatus::id) > 0;
}

std::vector<View> parse_all(const std::vector<NodeView>& views) {
  std::vector<View> result;
  for (const NodeView& view : views) {
    View parsed{fmt::format("{:016x}", view.node.value()), view.json, {}};
    if (decode_json(view.json, parsed.all, {.filter = printable}))
      result.push_back(std::move(parsed));
  }
  return result;
}

// Whoever reads the metadata knows who belongs to the cluster; among those, the latest term.
const View* best_informed(const std::vector<View>& views) {
  const auto rank = [](const View& view) {
    return std::pair{view.all.state != "unavailable", view.all.term};
  };
  const auto best = std::ranges::max_element(views, {}, rank);
  return best == views.end() ? nullptr : &*best;
}

// The best informed of those whose state most others share. Between as many, the worse state.
const View* of_majority(const std::vector<View>& views) {
  std::map<std::string, std::vector<View>> by_state;
  for (const View& view : views) by_state[view.all.state].push_back(view);
  std::string most;
  for (const std::string state : {"unavailable", "degraded", "healthy"}) {
    if (by_state[state].size() > by_state[most].size()) most = state;
  }
  const View* best = best_informed(by_state[most]);
  if (best == nullptr) return nullptr;
  const auto found = std::ranges::find(views, best->node, &View::node);
  return &*found;
}

// Both ends answer here, and one does not reach the other.
std::vector<FailingPath> find_failing_paths(const std::vector<View>& views) {
  std::map<std::string, std::string> names;
  for (const View& view : views) {
    for (const api::NodeStatus& node : view.all.nodes) names[node.id] = node.name;
  }
  std::vector<FailingPath> paths;
  for (const View& view : views) {
    for (const api::NodeStatus& node : view.all.nodes) {
      const std::string& id = node.id;
      const bool answers = std::ranges::find(views, id, &View::node) != views.end();
      if (!answers || node.state == "up") continue;
      paths.push_back({names[view.node], names[id], node.problem.value_or("")});
    }
  }
  return paths;
}

// Clients use every node, so redundancy is claimed only as far as every node confirms it.
void take_lowest_redundancy(const std::vector<View>& views, StatusPatch& answer) {
  for (const View& view : views) {
    const auto lower = [&](std::optional<std::uint32_t> seen, std::optional<std::uint32_t>& shown) {
      if (!seen || *seen >= shown.value_or(0)) return;
      shown = seen;
      answer.may_fail = view.all.may_fail;
    };
    lower(view.all.failures_left, answer.failures_left);
    lower(view.all.drive_failures_left, answer.drive_failures_left);
  }
}

// Some problems are known only to the node that has them.
void add_minority_reasons(const std::vector<View>& views, StatusPatch& answer) {
  std::set<std::string> found;
  for (const View& view : views) {
    if (view.all.state == "degraded")
      found.insert(view.all.reasons.begin(), view.all.reasons.end());
  }
  for (const std::string& reason : found) answer.add_reason(reason);
}

}  // namespace

StatusPatch StatusPatch::from(const std::string& json) {
  StatusPatch patch;
  (void)decode_json(json, patch);
  return patch;
}

void StatusPatch::add_reason(std::string reason) {
  (reasons ? *reasons : reasons.emplace()).push_back(std::move(reason));
}

void StatusPatch::add_warning(std::string warning) {
  (warnings ? *warnings : warnings.emplace()).push_back(std::move(warning));
}

CombinedView combine_views(const std::vector<NodeView>& views) {
  std::vector<View> all = parse_all(views);
  if (const View* informed = best_informed(all)) {
    const View members = *informed;
    std::erase_if(all, [&members](const View& view) { return !knows(members, view.node); });
  }
  const View* shown = of_majority(all);
  if (shown == nullptr) return {};
  StatusPatch answer = StatusPatch::from(shown->json);
  std::string state = shown->all.state;
  const bool is_disputed =
      std::ranges::any_of(all, [&state](const View& view) { return view.all.state != state; });
  std::vector<FailingPath> paths = find_failing_paths(all);
  take_lowest_redundancy(all, answer);
  if (state == "healthy" && paths.empty()) add_minority_reasons(all, answer);
  if (state == "healthy" && (is_disputed || !paths.empty())) state = "degraded";
  for (const FailingPath& path : paths) {
    answer.add_reason(
        fmt::format("node {} cannot reach node {}: {}", path.from, path.to, path.problem));
  }
  if (is_disputed && paths.empty())
    answer.add_reason("the nodes do not agree on the state of the cluster");
  answer.state = state;
  answer.failing_paths = std::move(paths);
  return {state, patch_json(shown->json, answer)};
}

std::vector<node::NodeEntry> nodes_in(const std::string& text) {
  std::vector<node::NodeEntry> result;
  for (const View& view : parse_all({{NodeId{}, text}})) {
    for (const api::NodeStatus& node : view.all.nodes) {
      node::NodeEntry entry;
      entry.id = NodeId{std::strtoull(node.id.c_str(), nullptr, 16)};
      entry.name = node.name;
      entry.admin_address = node.admin_address;
      result.push_back(std::move(entry));
    }
  }
  return result;
}

node::NodeEntry responder_of(const NodeView& view) {
  for (const node::NodeEntry& entry : nodes_in(view.json)) {
    if (entry.id == view.node) return entry;
  }
  node::NodeEntry unlisted;
  unlisted.id = view.node;
  unlisted.name = fmt::format("{:016x}", view.node.value());
  return unlisted;
}

std::string failing_task_lines(const std::vector<NodeView>& views) {
  std::set<std::string> lines;
  for (const NodeView& view : views) {
    api::Status status;
    if (!decode_json(view.json, status, {.filter = printable})) continue;
    for (const api::TaskStatus& task : status.tasks) {
      if (task.enabled && task.last_error)
        lines.insert(fmt::format("task     \"{}\" failed its last run on node {}: {}\n", task.name,
                                 responder_of(view).name, *task.last_error));
    }
  }
  return fmt::format("{}", fmt::join(lines, ""));
}

}  // namespace predastore::cli
