#include "cli/cluster/status_view.h"

#include <fmt/format.h>

#include <cstdlib>
#include <tuple>

#include "admin/api/status.h"
#include "cli/cluster/admin_call.h"

namespace predastore::cli {

bool is_conclusive(const NodeView& view) {
  const auto status = decode_response<api::Status>(view.json);
  return status.complete.value_or(false) && status.state != "unavailable";
}

const NodeView* best_informed(const std::vector<NodeView>& views) {
  const auto rank = [](const api::Status& status) {
    const bool serves = status.state != "unavailable";
    return std::tuple{serves,
                      status.ring_epoch != 0,
                      serves && status.complete.value_or(false),
                      status.state != "healthy",
                      -std::int64_t{status.failures_left.value_or(0)},
                      status.nodes_up,
                      status.term};
  };
  const NodeView* best = nullptr;
  api::Status best_status;
  for (const NodeView& view : views) {
    auto status = decode_response<api::Status>(view.json);
    if (status.state.empty() || (best != nullptr && rank(status) <= rank(best_status))) continue;
    best = &view;
    best_status = std::move(status);
  }
  return best;
}

std::vector<node::NodeEntry> nodes_in(const std::string& text) {
  std::vector<node::NodeEntry> result;
  for (const api::NodeStatus& node : decode_response<api::Status>(text).nodes) {
    node::NodeEntry& entry = result.emplace_back();
    entry.id = NodeId{std::strtoull(node.id.c_str(), nullptr, 16)};
    entry.name = node.name;
    entry.admin_address = node.admin_address;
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

}  // namespace predastore::cli
