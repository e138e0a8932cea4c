#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "env/environment.h"
#include "model/layout.h"
#include "net/prober.h"
#include "net/transport.h"

namespace predastore::cluster {

// In the order of preference, if a node responds at several addresses.
enum class AddressSource : std::uint8_t { stored, announced, configured, reported };

struct NodeAddress {
  NodeId node{};
  std::string name{};
  std::string address{};
};

// Selects the address at which the transport dials each peer. A candidate replaces that address
// only while the peer is not connected, and only if the peer's certificate is found there. See
// docs/internals/addresses.md. Used on one loop.
class AddressBook {
 public:
  struct Peer {
    std::string name;
    std::string current;  // given to the transport
    std::map<AddressSource, std::string> candidates;
    std::set<std::string> proven;  // the addresses at which it was last found
  };

  // Without a prober, all peers count as connected.
  AddressBook(Environment env, NodeId self, net::Transport& transport, net::Prober* prober)
      : env_(env), self_(self), transport_(transport), prober_(prober) {}

  // The first address of a peer is used immediately.
  void add(AddressSource source, const NodeAddress& node);
  // Hosts at which any member may listen, on the port of `own_address`.
  void add_seeds(const std::vector<std::string>& hosts, const std::string& own_address);
  // From a consistent read of the metadata. Forgets all other nodes.
  void set_members(const std::vector<NodeRecord>& members);
  // Probes the candidates of the peers that are not connected.
  Task<void> locate(Instant deadline);
  // Whether `node` listens at `wanted`, and no other process of that node at `stored`.
  struct Move {
    NodeId node;
    std::string stored;
    std::string wanted;
  };
  Task<bool> confirm(Move move, Instant deadline);

  bool is_connected(NodeId node) const { return !prober_ || prober_->is_connected(node); }
  const std::map<NodeId, Peer>& peers() const { return peers_; }
  // The members and the connected peers, each with its most likely address.
  std::vector<NodeAddress> report() const;

 private:
  std::set<std::string> addresses_to_probe() const;
  using Findings = std::map<NodeId, std::set<std::string>>;
  Task<void> probe(std::string address, Instant deadline, Findings* findings);
  void use(NodeId node, const std::string& address);

  Environment env_;
  NodeId self_;
  net::Transport& transport_;
  net::Prober* prober_;
  std::map<NodeId, Peer> peers_;
  std::set<std::string> seeds_;
  std::string own_address_;  // as configured
  bool has_members_ = false;
};

}  // namespace predastore::cluster
