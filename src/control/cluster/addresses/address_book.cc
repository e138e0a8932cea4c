#include "cluster/addresses/address_book.h"

#include <algorithm>
#include <utility>

#include "base/host_port.h"
#include "env/sync.h"
#include "telemetry/log.h"

namespace predastore::cluster {
namespace {

std::string preferred_address(const AddressBook::Peer& peer) {
  for (const auto& [source, address] : peer.candidates) {
    if (peer.proven.contains(address)) return address;
  }
  return peer.proven.contains(peer.current) ? peer.current : *peer.proven.begin();
}

}  // namespace

void AddressBook::add(AddressSource source, const NodeAddress& node) {
  if (node.node == NodeId{} || node.address.empty()) return;
  if (node.node == self_) {
    if (source == AddressSource::configured) own_address_ = node.address;
    // Another node may have taken over the previous address of this one.
    if (source == AddressSource::stored) seeds_.insert(node.address);
    return;
  }
  if (source == AddressSource::reported && has_members_ && !peers_.contains(node.node)) return;
  Peer& peer = peers_[node.node];
  if (peer.name.empty()) peer.name = node.name;
  peer.candidates[source] = node.address;
  if (peer.current.empty()) use(node.node, node.address);
}

void AddressBook::add_seeds(const std::vector<std::string>& hosts, const std::string& own_address) {
  const Result<HostPort> own = parse_host_port(own_address);
  if (!own) return;
  for (const std::string& host : hosts)
    seeds_.insert(HostPort{std::string{host_part(host)}, own->port}.to_string());
}

void AddressBook::set_members(const std::vector<NodeRecord>& members) {
  std::set<NodeId> ids;
  for (const NodeRecord& member : members) {
    ids.insert(member.node);
    if (member.node == self_) continue;
    // A change between two reads is recent. The first read can return an address of any age.
    Peer& peer = peers_[member.node];
    if (has_members_ && peer.candidates[AddressSource::stored] != member.cluster_address)
      use(member.node, member.cluster_address);
    add(AddressSource::stored, {member.node, member.name, member.cluster_address});
  }
  std::erase_if(peers_, [&ids](const auto& peer) { return !ids.contains(peer.first); });
  has_members_ = true;
}

// Empty while the transport already dials every address that is worth an attempt.
std::set<std::string> AddressBook::addresses_to_probe() const {
  std::set<std::string> dialled;
  std::set<std::string> others = seeds_;
  for (const auto& [node, peer] : peers_) others.erase(peer.current);
  for (const auto& [node, peer] : peers_) {
    if (is_connected(node)) continue;
    dialled.insert(peer.current);
    for (const auto& [source, address] : peer.candidates) {
      if (address != peer.current) others.insert(address);
    }
  }
  others.erase(own_address_);
  for (const auto& [node, peer] : peers_) {
    if (!is_connected(node)) continue;
    others.erase(peer.current);
    for (const std::string& address : peer.proven) others.erase(address);
  }
  if (!prober_ || others.empty() || (dialled.empty() && has_members_)) return {};
  dialled.erase(own_address_);
  others.merge(dialled);
  return others;
}

Task<void> AddressBook::locate(Instant deadline) {
  for (auto& [node, peer] : peers_) {
    if (!is_connected(node)) peer.proven.clear();
  }
  const std::set<std::string> addresses = addresses_to_probe();
  if (addresses.empty()) co_return;
  Findings findings;
  TaskGroup probes{env_.executor, env_.clock};
  for (const std::string& address : addresses) probes.spawn(probe(address, deadline, &findings));
  (void)co_await probes.join();
  for (auto& [node, found] : findings) {
    Peer& peer = peers_[node];
    peer.proven.merge(found);
    const std::string address = preferred_address(peer);
    if (address == peer.current || (is_connected(node) && !peer.current.empty())) continue;
    telemetry::log_info("found a node at another address",
                        {{"peer", peer.name}, {"from", peer.current}, {"to", address}});
    use(node, address);
  }
}

Task<void> AddressBook::probe(std::string address, Instant deadline, Findings* findings) {
  const auto found = co_await prober_->identify(address, deadline);
  if (found && found->node != self_) (*findings)[found->node].insert(std::move(address));
}

Task<bool> AddressBook::confirm(Move move, Instant deadline) {
  if (!prober_) co_return false;
  const auto wanted = co_await prober_->identify(move.wanted, deadline);
  if (!wanted || wanted->node != move.node) co_return false;
  const auto stored = co_await prober_->identify(move.stored, deadline);
  if (stored && stored->node == move.node) co_return stored->socket == wanted->socket;
  // An open connection outweighs a probe, which can fail under load.
  const auto peer = peers_.find(move.node);
  co_return peer != peers_.end() &&
      !(is_connected(move.node) && peer->second.current == move.stored);
}

std::vector<NodeAddress> AddressBook::report() const {
  std::vector<NodeAddress> nodes;
  for (const auto& [node, peer] : peers_) {
    const auto stored = peer.candidates.find(AddressSource::stored);
    if (is_connected(node)) {
      nodes.push_back({node, peer.name, peer.current});
    } else if (stored != peer.candidates.end()) {
      nodes.push_back({node, peer.name, stored->second});
    }
  }
  return nodes;
}

void AddressBook::use(NodeId node, const std::string& address) {
  peers_[node].current = address;
  transport_.set_address(node, address);
}

}  // namespace predastore::cluster
