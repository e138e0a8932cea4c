#include "ring/shares.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <string>

#include "ring/bisect.h"

namespace predastore::ring {
namespace {

// Shards are dealt in rounds, one to each group that has a member left.
std::size_t complete_rounds(const std::vector<std::size_t>& member_counts, std::size_t shards) {
  for (std::size_t round = 0;; ++round) {
    const auto takers = static_cast<std::size_t>(
        std::ranges::count_if(member_counts, [round](std::size_t count) { return count > round; }));
    if (takers == 0 || takers > shards) return round;
    shards -= takers;
  }
}

}  // namespace

Shares::Shares(const RingRecord& record, RsConfig rs)
    : record_(record),
      contested_(rs.width()),
      zone_of_(record.slots.size()),
      token_counts_(record.slots.size()) {
  std::vector<std::size_t> drives;
  for (const RingSlot& slot : record.slots) drives.push_back(slot.weight > 0 ? slot.drives : 0);
  const std::size_t rounds = complete_rounds(drives, rs.width());
  std::map<std::string, std::size_t> named;
  for (std::uint32_t i = 0; i < drives.size(); ++i) {
    floors_.push_back(static_cast<double>(std::min(drives[i], rounds)));
    contested_ -= std::min(drives[i], rounds);
    if (drives[i] <= rounds) continue;
    const std::string& zone = record.slots[i].zone;
    zone_of_[i] = zone.empty() ? zones_.size() : named.emplace(zone, zones_.size()).first->second;
    if (zone_of_[i] == zones_.size()) zones_.emplace_back();
    zones_[zone_of_[i]].push_back(i);
  }
}

BySlot Shares::under(const BySlot& weights) {
  BySlot shares = floors_;
  if (contested_ == 0) return shares;
  const std::vector<Token> tokens = tokens_under(weights);
  std::vector<std::uint32_t> chosen;
  // The first lap finds the choice at the point where the ring wraps around.
  for (const Token& each : tokens) prepend(chosen, each.slot);
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    prepend(chosen, tokens[i].slot);
    const std::uint64_t arc = tokens[i].position - tokens[(i + 1) % tokens.size()].position;
    for (const std::uint32_t slot : chosen) shares[slot] += static_cast<double>(arc) * 0x1p-64;
  }
  return shares;
}

// `chosen` is the choice of Ring::candidates(), in clockwise order. A token in front of it
// displaces one slot at most: the last of those with the highest rank in their zone.
void Shares::prepend(std::vector<std::uint32_t>& chosen, std::uint32_t slot) const {
  std::erase(chosen, slot);
  chosen.insert(chosen.begin(), slot);
  if (chosen.size() <= contested_) return;
  auto displaced = chosen.begin();
  std::ptrdiff_t rank_max = 0;
  for (auto each = chosen.begin(); each != chosen.end(); ++each) {
    const std::size_t zone = zone_of_[*each];
    const auto is_in_zone = [&](std::uint32_t other) { return zone_of_[other] == zone; };
    const auto rank = zones_[zone].size() > 1 ? std::count_if(chosen.begin(), each, is_in_zone) : 0;
    if (rank < rank_max) continue;
    rank_max = rank;
    displaced = each;
  }
  chosen.erase(displaced);
}

std::vector<Shares::Token> Shares::tokens_under(const BySlot& weights) {
  const std::ptrdiff_t known = std::ssize(tokens_);
  std::vector<std::uint32_t> counts(weights.size());
  for (const auto& zone : zones_) {
    for (const std::uint32_t i : zone) {
      counts[i] = vnode_count(record_, static_cast<std::uint32_t>(std::lround(weights[i])));
      for (std::uint32_t& vnode = token_counts_[i]; vnode < counts[i]; ++vnode)
        tokens_.push_back({token(record_.slots[i].slot, vnode), i, vnode});
    }
  }
  std::ranges::sort(tokens_.begin() + known, tokens_.end(), std::greater{}, &Token::position);
  std::ranges::inplace_merge(tokens_, tokens_.begin() + known, std::greater{}, &Token::position);
  std::vector<Token> tokens = tokens_;
  std::erase_if(tokens, [&counts](const Token& each) { return each.vnode >= counts[each.slot]; });
  return tokens;
}

// Raises a common level of shards per byte until all shards are placed. The ring spreads a chunk
// evenly over the zones, so a zone that is at a bound gets a separate level.
BySlot Shares::targets(const BySlot& sizes, const BySlot& current) const {
  const auto of_slot = [&](std::uint32_t i, double level) {
    return std::clamp((sizes[i] > 0 ? level * sizes[i] : current[i]) - floors_[i], 0.0, 1.0);
  };
  const auto of_slots = [&](const std::vector<std::uint32_t>& zone, double level) {
    double sum = 0;
    for (const std::uint32_t i : zone) sum += of_slot(i, level);
    return sum;
  };
  std::vector<std::size_t> member_counts;
  for (const auto& zone : zones_) member_counts.push_back(zone.size());
  const std::size_t rounds = complete_rounds(member_counts, contested_);
  const auto of_zone = [&](const std::vector<std::uint32_t>& zone, double level) {
    return std::clamp(of_slots(zone, level), static_cast<double>(std::min(zone.size(), rounds)),
                      static_cast<double>(rounds + 1));
  };
  double level_max = 0;
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    if (sizes[i] > 0) level_max = std::max(level_max, (floors_[i] + 1) / sizes[i]);
  }
  const double common = largest_where(level_max, [&](double level) {
    double sum = 0;
    for (const auto& zone : zones_) sum += of_zone(zone, level);
    return sum <= static_cast<double>(contested_);
  });
  BySlot shares = floors_;
  for (const auto& zone : zones_) {
    const double share = of_zone(zone, common);
    const double own =
        largest_where(level_max, [&](double level) { return of_slots(zone, level) <= share; });
    for (const std::uint32_t i : zone) shares[i] += of_slot(i, own);
  }
  return shares;
}

}  // namespace predastore::ring
