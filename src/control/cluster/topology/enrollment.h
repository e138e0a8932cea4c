#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cluster/identity/join_record.h"
#include "env/clock.h"
#include "meta/meta_service.h"

// Registration of nodes, and joining with a token.
namespace predastore::cluster {

Result<NodeId> parse_node_id(std::string_view hex);
// By name or id. Returns a removed node only if no current node has the name.
Result<NodeRecord> find_node(const meta::Topology& topology, const std::string& name);

struct Registration {
  NodeRecord node;
  std::optional<std::string> token;
  std::int64_t token_expires_ms = 0;
  std::string token_serial;
  std::optional<std::string> sealed_identity;
};
// A registration with a token replaces a node of the same name whose token was never used.
Task<Result<void>> register_node(Clock& clock, meta::MetaService& meta, Registration registration);

struct JoinRequest {
  NodeId node;
  JoinClaim claim;
  std::string drives_of;  // the id of a removed node whose drives are taken over, or empty
  bool is_done = false;   // the machine has stored its identity
};
// Returns the node's sealed identity, or an empty string if the cluster no longer holds one.
Task<Result<std::string>> join_node(Clock& clock, meta::MetaService& meta, JoinRequest request);

}  // namespace predastore::cluster
