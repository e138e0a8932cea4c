#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json/codec.h"
#include "config/config.h"

namespace predastore::cli {

// What one node answered to GET /v1/status.
struct NodeView {
  NodeId node;
  std::string json;
};

struct FailingPath {
  std::string from{};
  std::string to{};
  std::string problem{};
};
BOOST_DESCRIBE_STRUCT(FailingPath, (), (from, to, problem))

// The fields of a status response that the CLI amends. It patches the JSON text, so that fields of
// newer servers survive and fields that older servers lack stay absent.
struct StatusPatch {
  std::optional<std::string> state{};
  std::optional<std::vector<std::string>> reasons{};
  std::optional<std::vector<std::string>> warnings{};
  std::optional<std::uint32_t> failures_left{};
  std::optional<std::uint32_t> drive_failures_left{};
  std::optional<std::string> may_fail{};
  std::optional<std::vector<FailingPath>> failing_paths{};

  static StatusPatch from(const std::string& json);
  void add_reason(std::string reason);
  void add_warning(std::string warning);
};
BOOST_DESCRIBE_STRUCT(StatusPatch, (),
                      (state, reasons, warnings, failures_left, drive_failures_left, may_fail,
                       failing_paths))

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

struct CombinedView {
  std::string state = "unavailable";
  std::string json;  // as of one node, with what others say added; empty: nobody's answer counts
};

// The state of the cluster from what its nodes see. Each sees the others from its own place in the
// network: one that is cut off calls everybody else down, and a link that fails is seen from its
// two ends only. So the state is the majority's, at least "degraded" when answers differ, and the
// paths that fail are named. A node that was removed does not count, whatever it still answers.
CombinedView combine_views(const std::vector<NodeView>& views);

// Where the nodes are that an answer names: id, name and administration address.
std::vector<node::NodeEntry> nodes_in(const std::string& json);
// The entry of the node that sent `view`. Its name is its id if the node does not list itself.
node::NodeEntry responder_of(const NodeView& view);

// A status response as `predastore status` prints it.
std::string status_text(const std::string& json);

// One line for each enabled background task whose last run failed. A node reports only its own.
std::string failing_task_lines(const std::vector<NodeView>& views);

}  // namespace predastore::cli
