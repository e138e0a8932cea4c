#include "journal/writer/placement.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "model/limits.h"

namespace predastore::journal {
namespace {

using Zones = std::map<DriveAddress, ring::Zone>;

// How many failures of each kind a piece survives.
struct Tolerance {
  int drives = 0;
  int nodes = 0;
  int zones = 0;
};

// The failure domains with the most fragments fail first.
template <class Domain>
int tolerated_failures(const std::map<Domain, int>& fragments, int spare) {
  std::multiset<int, std::greater<>> counts;
  for (const auto& [domain, count] : fragments) counts.insert(count);
  int failures = 0;
  for (const int count : counts) {
    spare -= count;
    if (spare >= 0) ++failures;
  }
  return failures;
}

Tolerance tolerance_of(const Placement& placement, const Zones& zones) {
  std::map<NodeId, int> by_node;
  std::map<std::pair<ring::Zone, NodeId>, int> by_zone;
  int spare = -placement.rs.data_shards;
  for (const DriveAddress& drive : placement.drives) {
    const auto zone = zones.find(drive);
    if (zone == zones.end()) continue;
    ++spare;
    ++by_node[drive.node];
    ++by_zone[{zone->second, zone->second == 0 ? drive.node : NodeId{}}];
  }
  return {spare, tolerated_failures(by_node, spare), tolerated_failures(by_zone, spare)};
}

Zones zones_of(const std::vector<Holder>& holders) {
  Zones zones;
  for (const Holder& holder : holders) zones[holder.address] = holder.zone;
  return zones;
}

bool is_weaker(Tolerance actual, Tolerance possible, RsConfig objects) {
  const int wanted = std::max<int>(1, objects.parity_shards);
  return actual.drives < std::min(wanted, possible.drives) ||
         actual.nodes < std::min(wanted, possible.nodes) ||
         actual.zones < std::min(1, possible.zones);
}

}  // namespace

std::map<Pool, std::vector<Holder>> holders_by_pool(const std::vector<Holder>& holders) {
  std::map<Pool, std::vector<Holder>> pools;
  for (const Holder& holder : holders) pools[holder.pool].push_back(holder);
  return pools;
}

std::optional<Placement> place_piece(const std::vector<Holder>& holders, RsConfig objects) {
  std::vector<Holder> unused = holders;
  std::erase_if(unused, [](const Holder& holder) { return holder.space == ring::Space::none; });
  if (unused.empty()) return std::nullopt;
  std::ranges::stable_sort(unused, {}, &Holder::space);
  std::vector<ring::Candidate> candidates;
  std::set<NodeId> all_nodes;
  for (const Holder& holder : unused) {
    candidates.push_back({holder.address.node, holder.zone, holder.space});
    all_nodes.insert(holder.address.node);
  }
  const std::size_t places = all_nodes.size() >= std::max<std::size_t>(2, objects.width())
                                 ? all_nodes.size()
                                 : unused.size();
  // Above this width, half of the fragments would be more than the parity can cover.
  constexpr std::size_t kWidthMax = 2 * kParityShardsMax;
  const std::size_t width = std::min({places, objects.width() + std::size_t{1}, kWidthMax});

  Placement placement{objects};
  std::vector<NodeId> nodes;
  while (nodes.size() < width) {
    const NodeId node = ring::place_shard(candidates, {nodes}).value();
    const auto holder =
        std::ranges::find(unused, node, [](const Holder& each) { return each.address.node; });
    nodes.push_back(node);
    placement.drives.push_back(holder->address);
    unused.erase(holder);
  }
  std::size_t parity = std::max(1U, objects.parity_shards + (width > objects.width() ? 1U : 0U));
  if (const std::size_t in_zone = ring::shards_in_fullest_zone(candidates, nodes); in_zone < width)
    parity = std::max(parity, in_zone);
  parity = std::min({parity, width - 1, std::size_t{kParityShardsMax}});
  placement.rs = {static_cast<std::uint8_t>(width - parity), static_cast<std::uint8_t>(parity)};
  return placement;
}

bool is_weakened(const Chain& chain, const std::vector<Holder>& holders, RsConfig objects) {
  const std::optional<Placement> best = place_piece(holders, objects);
  if (!best) return false;
  const Zones zones = zones_of(holders);
  const Tolerance possible = tolerance_of(*best, zones);
  const auto is_weak = [&](const Piece& piece) {
    Placement stored{piece.name.rs, std::vector<DriveAddress>(piece.name.rs.width())};
    for (const auto& [role, drive] : piece.fragments) stored.drives[role.value()] = drive;
    return is_weaker(tolerance_of(stored, zones), possible, objects);
  };
  return std::ranges::any_of(chain.checkpoint.pieces, is_weak) ||
         std::ranges::any_of(chain.segments, is_weak);
}

std::optional<Chain> chain_in_pool(const Catalog& catalog, const std::vector<Holder>& holders,
                                   std::uint64_t index) {
  const Zones members = zones_of(holders);
  Catalog own;
  for (const auto& [name, piece] : catalog.pieces()) {
    for (const auto& [role, drive] : piece.fragments) {
      if (members.contains(drive)) own.add({name, role}, drive);
    }
  }
  for (Checkpoint& checkpoint : own.checkpoints()) {
    if (!checkpoint.pieces.empty()) return own.chain_from(std::move(checkpoint), index);
  }
  return std::nullopt;
}

bool has_fragment_since(const Catalog& catalog, const PieceName& checkpoint, DriveAddress drive) {
  const auto is_on_drive = [drive](const auto& fragment) { return fragment.second == drive; };
  return std::ranges::any_of(catalog.pieces(), [&](const auto& each) {
    const PieceName& name = each.first;
    const bool is_needed = name.is_checkpoint()
                               ? name.last == checkpoint.last && name.run == checkpoint.run
                               : name.kind == PieceKind::segment && name.last > checkpoint.last;
    return name.history == checkpoint.history && is_needed &&
           std::ranges::any_of(each.second.fragments, is_on_drive);
  });
}

}  // namespace predastore::journal
