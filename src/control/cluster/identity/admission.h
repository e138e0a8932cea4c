#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "crypto/holder.h"
#include "env/clock.h"

namespace predastore::cluster {

// Whose certificates may use a route. Operators may use all of them.
enum class Audience : std::uint8_t {
  everyone = 1,  // of the cluster: nodes and monitors too
  nodes,         // read-only diagnosis without secrets; every node can read the metadata anyway
  its_node,      // the node that the path names by its id
  serving_node,  // the node that serves the request
  operators,     // and nodes, as long as the cluster is administered by nodes
};

// Whose certificate still counts, and for what: asked for every request to the administration, and
// for every stream between nodes, on connections that are open already too. It knows what it was
// told last (see cluster/identity/admission_rules.h). Any thread.
class Admission {
 public:
  // The clock outlives this.
  Admission(const Clock& clock, NodeId self) : clock_(clock), self_(self) {}

  struct Rules {
    bool is_by_operators = false;   // nodes may not administer
    std::set<std::string> revoked;  // serial numbers, and names of operators and monitors
  };
  void set_rules(Rules rules);
  void set_departed(std::set<NodeId> nodes);

  // Restricts self-renewed certificates, which expiry does not limit.
  struct RenewalRules {
    std::set<NodeId> members;
    // Certificates of unused join tokens. Those of release 0.2.0 lack the fixed-expiry flag.
    std::set<std::string> token_serials;
  };
  void set_renewal_rules(RenewalRules rules);

  // Unauthorized: it has expired or was revoked, or its node was removed.
  Result<void> admit(const crypto::Holder& holder) const;
  // The same for the cluster port, where the TLS handshake rejects expired certificates. A member
  // that may renew keeps its open connections after expiry: closing them would fail requests.
  Result<void> admit_peer(const crypto::Holder& holder) const;
  // Like admit(), for a request. Unauthorized: the route is for others. Unavailable: the rules were
  // not read since this node was started.
  Result<void> admit(const crypto::Holder& holder, Audience audience,
                     std::string_view node_in_path) const;
  // Whether it is worth waiting for the rules: soon after the start, and not after stop().
  bool is_waiting_for_rules() const { return !is_informed_ && !is_stopping_; }
  void stop() { is_stopping_ = true; }

 private:
  Result<void> admit_self_renewed(const crypto::Holder& holder) const;  // requires mutex_

  const Clock& clock_;
  const NodeId self_;
  std::atomic<bool> is_informed_ = false;
  std::atomic<bool> is_stopping_ = false;
  mutable std::mutex mutex_;  // for all below
  Rules rules_;
  std::optional<RenewalRules> renewal_rules_;
  std::set<NodeId> departed_;
};

}  // namespace predastore::cluster
