#include "telemetry/node_names.h"

#include <fmt/format.h>

#include <map>
#include <mutex>

namespace predastore::telemetry {
namespace {

struct Names {
  std::mutex mutex;
  std::map<NodeId, std::string> by_node;
};
Names& names() {
  static Names& names = *new Names;  // for as long as anybody may log
  return names;
}

}  // namespace

void remember_node_name(NodeId node, const std::string& name) {
  const std::lock_guard lock(names().mutex);
  names().by_node[node] = name;
}

std::string node_name(NodeId node) {
  if (node == NodeId{}) return {};
  const std::lock_guard lock(names().mutex);
  const auto found = names().by_node.find(node);
  return found == names().by_node.end() ? fmt::format("{:016x}", node.value()) : found->second;
}

}  // namespace predastore::telemetry
