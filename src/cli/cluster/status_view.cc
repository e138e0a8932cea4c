#include "cli/cluster/status_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <map>
#include <set>

#include "cli/cluster/answer_fields.h"

namespace predastore::cli {
namespace {

namespace json = boost::json;

struct View {
  std::string node;  // its id, as answers write it
  json::object all;
};

std::vector<json::object> nodes_of(const json::object& all) {
  std::vector<json::object> result;
  const json::array* list = list_of(all, "nodes");
  if (list == nullptr) return result;
  for (const json::value& node : *list) {
    if (node.is_object()) result.push_back(node.as_object());
  }
  return result;
}

bool knows(const View& view, const std::string& node) {
  const auto nodes = nodes_of(view.all);
  return std::ranges::any_of(nodes, [&](const auto& each) { return text_of(each, "id") == node; });
}

std::vector<View> parse_all(const std::vector<NodeView>& views) {
  std::vector<View> result;
  for (const NodeView& view : views) {
    boost::system::error_code error;
    json::value parsed = json::parse(view.json, error);
    if (error || !parsed.is_object()) continue;
    result.push_back({fmt::format("{:016x}", view.node.value()), std::move(parsed.as_object())});
  }
  return result;
}

// Whoever reads the metadata knows who belongs to the cluster; among those, the latest term.
const View* best_informed(const std::vector<View>& views) {
  const auto rank = [](const View& view) {
    return std::pair{text_of(view.all, "state") != "unavailable", integer_of(view.all, "term")};
  };
  const auto best = std::ranges::max_element(views, {}, rank);
  return best == views.end() ? nullptr : &*best;
}

// The best informed of those whose state most others share. Between as many, the worse state.
const View* of_majority(const std::vector<View>& views) {
  std::map<std::string, std::vector<View>> by_state;
  for (const View& view : views) by_state[text_of(view.all, "state")].push_back(view);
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
json::array failing_paths(const std::vector<View>& views) {
  std::map<std::string, std::string> names;
  for (const View& view : views) {
    for (const json::object& node : nodes_of(view.all))
      names[text_of(node, "id")] = text_of(node, "name");
  }
  json::array paths;
  for (const View& view : views) {
    for (const json::object& node : nodes_of(view.all)) {
      const std::string id = text_of(node, "id");
      const bool answers = std::ranges::find(views, id, &View::node) != views.end();
      if (!answers || text_of(node, "state") == "up") continue;
      json::object path;
      path["from"] = names[view.node];
      path["to"] = names[id];
      path["problem"] = text_of(node, "problem");
      paths.push_back(std::move(path));
    }
  }
  return paths;
}

void add_reason(json::object& all, std::string reason) {
  json::value& reasons = all["reasons"];
  if (!reasons.is_array()) reasons = json::array{};
  reasons.as_array().push_back(json::string(reason));
}

// Clients use every node, so redundancy is claimed only as far as every node confirms it.
void take_lowest_redundancy(const std::vector<View>& views, json::object& answer) {
  for (const View& view : views) {
    for (const char* key : {"failures_left", "drive_failures_left"}) {
      if (!view.all.contains(key) || integer_of(view.all, key) >= integer_of(answer, key)) continue;
      answer[key] = integer_of(view.all, key);
      answer["may_fail"] = text_of(view.all, "may_fail");
    }
  }
}

// Some problems are known only to the node that has them.
void add_minority_reasons(const std::vector<View>& views, json::object& answer) {
  std::set<std::string> found;
  for (const View& view : views) {
    const json::array* reasons = list_of(view.all, "reasons");
    if (reasons == nullptr || text_of(view.all, "state") != "degraded") continue;
    for (const json::value& reason : *reasons) {
      if (reason.is_string()) found.emplace(reason.as_string());
    }
  }
  for (const std::string& reason : found) add_reason(answer, reason);
}

}  // namespace

CombinedView combine_views(const std::vector<NodeView>& views) {
  std::vector<View> all = parse_all(views);
  if (const View* informed = best_informed(all)) {
    const View members = *informed;
    std::erase_if(all, [&members](const View& view) { return !knows(members, view.node); });
  }
  const View* shown = of_majority(all);
  if (shown == nullptr) return {};
  json::object answer = shown->all;
  std::string state = text_of(answer, "state");
  const bool is_disputed = std::ranges::any_of(
      all, [&state](const View& view) { return text_of(view.all, "state") != state; });
  json::array paths = failing_paths(all);
  take_lowest_redundancy(all, answer);
  if (state == "healthy" && paths.empty()) add_minority_reasons(all, answer);
  if (state == "healthy" && (is_disputed || !paths.empty())) state = "degraded";
  for (const json::value& value : paths) {
    const json::object& path = value.as_object();
    add_reason(answer, fmt::format("node {} does not reach node {}: {}", text_of(path, "from"),
                                   text_of(path, "to"), text_of(path, "problem")));
  }
  if (is_disputed && paths.empty())
    add_reason(answer, "the nodes do not agree on the state of the cluster");
  answer["state"] = state;
  answer["failing_paths"] = std::move(paths);
  return {state, json::serialize(answer)};
}

std::vector<node::NodeEntry> nodes_in(const std::string& text) {
  std::vector<node::NodeEntry> result;
  for (const View& view : parse_all({{NodeId{}, text}})) {
    for (const json::object& node : nodes_of(view.all)) {
      node::NodeEntry entry;
      entry.id = NodeId{std::strtoull(text_of(node, "id").c_str(), nullptr, 16)};
      entry.name = text_of(node, "name");
      entry.admin_address = text_of(node, "admin_address");
      result.push_back(std::move(entry));
    }
  }
  return result;
}

}  // namespace predastore::cli
