#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "copy/orders/order.h"
#include "copy/source/relay.h"

namespace predastore::copy {

// For a failed call to the node that has the directories.
Error directory_node_error(const DirectorySpec& directories, const Error& error);

// Finds the nodes that cannot reach a source while another node can, and forwards the leader's
// requests if it is one of them. Requests for directories go to their node. Used on the home loop.
class SourceRoutes final : public Relay {
 public:
  using Poll = std::function<Task<Result<OrderStatus>>(NodeId node, OrderRequest request)>;

  SourceRoutes(Environment env, NodeId self, Poll poll)
      : env_(env), self_(self), poll_(std::move(poll)) {}

  // The nodes that are up and know Action::forward.
  void set_nodes(std::set<NodeId> up) { up_ = std::move(up); }
  // Never true for all nodes.
  bool avoids(const SourceSpec& source, NodeId node);
  void note_progress(const SourceSpec& source, NodeId node);
  // For a node with a stalled order. Takes less than a lease. The arguments outlive the task.
  Task<void> check(const SourceSpec& source, NodeId node, const bool* is_cancelled);
  // Probes one avoided node, if that is due.
  Task<void> recheck();

  bool is_needed(const SourceSpec& source) override { return avoids(source, self_); }
  Task<Result<std::string>> send(const Call& call) override;

 private:
  struct Route {
    std::optional<SourceSpec> unreachable{};
    Instant check_due{};
    Instant used_at{};
  };

  Route& route(const SourceSpec& source, NodeId node);
  std::optional<NodeId> choose_other(const SourceSpec& source, NodeId excluded);
  Task<Result<std::string>> send_from_other(NodeId excluded, const Call& call);
  Task<Result<std::string>> send_from(NodeId node, const Call& call);

  Environment env_;
  NodeId self_;
  Poll poll_;
  std::set<NodeId> up_;
  std::map<std::pair<std::string, NodeId>, Route> routes_;  // by endpoint
  NodeId last_failed_{};                                    // the next node forwards
  Instant recheck_due_{};
};

}  // namespace predastore::copy
