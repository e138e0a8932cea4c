#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/api/status.h"
#include "base/json/codec.h"
#include "config/config.h"

namespace predastore::cli {

// What one node answered to GET /v1/status.
struct NodeView {
  NodeId node;
  std::string json;
};

struct SilentNode {
  std::string name{};
  std::string state{};
  std::string cluster_address{};
  std::string s3_address{};
  std::string admin_address{};
};
BOOST_DESCRIBE_STRUCT(SilentNode, (), (name, state, cluster_address, s3_address, admin_address))

// The output of `status` when no node responds. Unknown values are null.
struct SilentStatus {
  std::string state = "unavailable";
  std::vector<std::string> reasons{};
  std::optional<bool> answered{};  // absent from the responses of nodes
  bool readable = false;
  std::uint32_t failures_left = 0;
  std::uint32_t drive_failures_left = 0;
  Nullable<std::uint64_t> repair_pending{};
  Nullable<std::string> leader{};
  Nullable<std::uint64_t> term{};
  std::uint32_t nodes_up = 0;
  std::vector<SilentNode> nodes{};
};
BOOST_DESCRIBE_STRUCT(SilentStatus, (),
                      (state, reasons, answered, readable, failures_left, drive_failures_left,
                       repair_pending, leader, term, nodes_up, nodes))

// Whether the node reports that the cluster is below the lowest level that it serves.
bool awaits_upgrade(const admin::api::Status& status);

// No other node can know more than the one that sent this response.
bool is_conclusive(const NodeView& view);
// The response to show if none is conclusive: the most cautious one of the nodes that can serve
// requests. A node that is cut off or was removed cannot. Null if no response is valid.
const NodeView* best_informed(const std::vector<NodeView>& views);

// A warning if node `own` has responded, but is removed or isolated, so that `shown` comes from
// another node.
std::optional<std::string> own_standing_warning(const std::vector<NodeView>& views,
                                                const NodeView& shown, NodeId own);

// Where the nodes are that an answer names: id, name and administration address.
std::vector<node::NodeEntry> nodes_in(const std::string& json);
// Reorders `nodes` so that those that are down in `view` alternate with the others. The first few
// then include both sides of a partition.
void alternate_by_reachability(std::vector<node::NodeEntry>& nodes, const NodeView& view);
// The entry of the node that sent `view`. Its name is its id if the node does not list itself.
node::NodeEntry responder_of(const NodeView& view);

// A status response as `predastore status` prints it. The advice for a demo names its commands.
std::string status_text(const std::string& json, bool shows_all = false,
                        const std::string& demo_directory = {});

}  // namespace predastore::cli
