#include "ring/fit.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <tuple>
#include <utility>

#include "ring/shares.h"

namespace predastore::ring {
namespace {

constexpr int kRounds = 40;
constexpr int kImprovementsMax = 4;
// A share this close to its target is left alone, because every change of a weight moves data.
constexpr double kTolerance = 0.015;
constexpr double kEqualSizeRatio = 1.05;
// Below this fill, a refit must raise the fill. From it on, it must make the nodes more even.
constexpr double kGoodFill = 0.96;
constexpr double kFillGain = 1.02;
constexpr double kClearGain = 1.05;
constexpr double kLargeGain = 1.25;  // justifies more than kMovesMax
constexpr double kMovesMax = 1.5;
constexpr double kMovesAim = 1.45;
constexpr std::array kLooseTolerances{0.04, 0.08, 0.12};
constexpr double kLooseEvenShare = 0.88;
// Weights are integers, so lower ones are too coarse.
constexpr double kFineWeightMin = 25;

double size_of(const Rooms& sizes, const RingSlot& slot) {
  const auto drives = sizes.find(slot.node);
  if (drives == sizes.end() || slot.weight == 0) return 0;
  double sum = 0;
  for (const DriveRoom& drive : drives->second) sum += static_cast<double>(drive.free_bytes);
  return std::max(sum, 1.0);
}

BySlot weights_of(const RingRecord& ring) {
  BySlot weights;
  for (const RingSlot& slot : ring.slots) weights.push_back(slot.weight);
  return weights;
}

// The bytes of each role at which the first slot with a size is full.
double role_bytes_of(const BySlot& sizes, const BySlot& shares) {
  double load = 0;
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    if (sizes[i] > 0) load = std::max(load, shares[i] / sizes[i]);
  }
  return load > 0 ? 1 / load : 0;
}

double valid_weight(double weight) { return std::clamp(weight, 1.0, double{kWeightMax}); }

class Fit {
 public:
  // `rooms` outlives this.
  Fit(const RingRecord& ring, const Rooms& rooms, RsConfig rs)
      : ring_(ring), rooms_(rooms), rs_(rs), shares_(ring, rs), weights_(weights_of(ring)) {
    for (const RingSlot& slot : ring.slots) {
      sizes_.push_back(is_pinned(slot) ? 0 : size_of(rooms, slot));
      if (sizes_.back() > 0) free_.push_back(sizes_.size() - 1);
      if (sizes_.back() == 0 && slot.weight > 0) has_held_ = true;
    }
  }

  RingRecord run(const RingRecord& before) {
    if (free_.empty()) return ring_;
    Slots newcomers = estimate_newcomers(before);
    if (are_equal() && (has_held_ || outcome_of(weights_).fill >= kGoodFill))
      return record_with(weights_);
    drop_tiny_slots();
    const BySlot shares = shares_.under(weights_);
    targets_ = shares_.targets(sizes_, shares);
    // A replacement of about the same size gets exactly the shards of its predecessor.
    std::erase_if(newcomers, [&](std::size_t i) {
      return ring_.slots[i].weight_source == WeightSource::fitted &&
             std::abs(shares[i] - targets_[i]) <= (kEqualSizeRatio - 1) * targets_[i];
    });
    if (!newcomers.empty()) weights_ = converge(weights_, newcomers);
    if (before != record_with(weights_)) improve(before);
    // Ends where a second fit starts, which therefore changes nothing.
    for (int count = 0; count < kImprovementsMax; ++count) {
      if (!improve(record_with(weights_))) break;
    }
    return record_with(weights_);
  }

 private:
  using Slots = std::vector<std::size_t>;
  struct Outcome {
    BySlot weights;
    double fill;        // the writable share of the possible bytes
    double even_bytes;  // see role_bytes_of()
    double moves;       // see moved_per_necessary()
  };

  // Derives the weight of each new slot from the old slot that is closest in size.
  Slots estimate_newcomers(const RingRecord& before) {
    Slots newcomers;
    Slots old;
    for (const std::size_t i : free_) {
      const auto was = std::ranges::find(before.slots, ring_.slots[i].node, &RingSlot::node);
      const bool is_new = was == before.slots.end() || was->weight == 0 || is_pinned(*was);
      (is_new ? newcomers : old).push_back(i);
    }
    if (old.empty()) old = {free_.front()};
    for (const std::size_t i : newcomers) {
      // It has taken over a slot, or returns to its own.
      if (ring_.slots[i].weight_source == WeightSource::fitted) continue;
      const auto ratio = [&](std::size_t other) {
        return std::max(sizes_[i] / sizes_[other], sizes_[other] / sizes_[i]);
      };
      const std::size_t peer = std::ranges::min(old, {}, ratio);
      const double factor = ratio(peer) <= kEqualSizeRatio ? 1 : sizes_[i] / sizes_[peer];
      weights_[i] = valid_weight(std::round(weights_[peer] * factor));
    }
    return newcomers;
  }

  // A node that even the lowest weight overfills must not decide the weights of the others.
  void drop_tiny_slots() {
    const BySlot targets = shares_.targets(sizes_, shares_.under(weights_));
    const double share_min = std::ranges::max(targets) / 200;
    for (const std::size_t i : free_) {
      if (targets[i] >= share_min) continue;
      weights_[i] = 1;
      sizes_[i] = 0;
    }
    std::erase_if(free_, [this](std::size_t i) { return sizes_[i] == 0; });
  }

  std::pair<double, double> range_of(const BySlot& values) const {
    const auto [low, high] = std::ranges::minmax(free_, {}, [&](auto i) { return values[i]; });
    return {values[low], values[high]};
  }

  bool are_equal() const {
    const auto [smallest, largest] = range_of(sizes_);
    const auto [lightest, heaviest] = range_of(weights_);
    return lightest == heaviest && largest <= kEqualSizeRatio * smallest;
  }

  Outcome outcome_of(const BySlot& weights, const Ring* from = nullptr) {
    const Ring ring = Ring::make(record_with(weights)).value();
    const Capacity capacity = capacity_of(ring, rooms_, rs_);
    return {weights,
            static_cast<double>(capacity.writable_bytes + 1) /
                static_cast<double>(capacity.possible_bytes + 1),
            role_bytes_of(sizes_, shares_.under(weights)),
            from != nullptr ? moved_per_necessary(*from, ring, rs_) : 1};
  }

  // Refits all free slots if the gain justifies the moves. The data is placed by `stored`.
  bool improve(const RingRecord& stored) {
    if (free_.empty()) return false;
    targets_ = shares_.targets(sizes_, shares_.under(weights_));
    const Outcome now = outcome_of(weights_);
    const bool seeks_fill = !has_held_ && now.fill < kGoodFill;
    if (!seeks_fill && role_bytes_of(sizes_, targets_) < kClearGain * now.even_bytes) return false;
    const Outcome next = best_outcome(Ring::make(stored).value());
    const double gain = next.moves <= kMovesMax ? kClearGain : kLargeGain;
    const bool is_more_even =
        next.even_bytes >= gain * now.even_bytes && (has_held_ || next.fill >= kGoodFill);
    if (seeks_fill ? next.fill < kFillGain * now.fill : !is_more_even) return false;
    weights_ = next.weights;
    return true;
  }

  // The closest fit or, if that moves too much, a looser or rescaled one that fills well too.
  Outcome best_outcome(const Ring& from) {
    const BySlot close = converge(weights_, free_);
    if (has_held_) return outcome_of(close, &from);
    Outcome best = outcome_of(converge(scaled(close, steady_scale(close)), free_), &from);
    const double even_bytes_min = best.even_bytes * kLooseEvenShare;
    for (const double tolerance : kLooseTolerances) {
      if (best.moves <= kMovesAim) break;
      const BySlot loose = converge(weights_, free_, tolerance);
      for (const double scale : {1.0, 0.5, 2.0, 0.25}) {
        const Outcome other = outcome_of(converge(scaled(loose, scale), free_, tolerance), &from);
        if (other.moves < best.moves && other.even_bytes >= even_bytes_min &&
            other.fill >= std::min(kGoodFill, best.fill))
          best = other;
      }
    }
    return best;
  }

  // A share approaches its maximum like 1 - exp(-weight). This inverse is proportional to weights.
  double pull_of(std::size_t slot, double share, double tolerance) const {
    const double nearly_all = 1 - tolerance / static_cast<double>(rs_.width());
    const double nearly_none = std::max(1e-6, tolerance * shares_.floor_of(slot));
    return -std::log(1 -
                     std::min(std::max(share - shares_.floor_of(slot), nearly_none), nearly_all));
  }

  // Adjusts the weights of `slots`, and returns those of the best round.
  BySlot converge(BySlot weights, const Slots& slots, double tolerance = kTolerance) {
    const bool is_complete = slots == free_;
    BySlot best;
    double best_error = HUGE_VAL;
    for (int round = 0; round < kRounds && best_error > tolerance; ++round) {
      const BySlot shares = shares_.under(weights);
      BySlot next = weights;
      double error = 0;
      for (const std::size_t i : slots) {
        if (sizes_[i] == 0) continue;
        const double factor = pull_of(i, targets_[i], tolerance) / pull_of(i, shares[i], tolerance);
        error = std::max(error, is_complete ? shares[i] / targets_[i] - 1 : std::abs(factor - 1));
        if (std::abs(factor - 1) > tolerance / 2)
          next[i] *= std::pow(std::clamp(factor, 0.25, 4.0), 0.7);
      }
      if (error < best_error) std::tie(best, best_error) = std::pair{weights, error};
      const double excess = is_complete && !has_held_ ? range_of(next).second / kWeightMax : 1;
      for (const std::size_t i : slots) weights[i] = valid_weight(next[i] / std::max(1.0, excess));
    }
    for (double& weight : best) weight = std::round(weight);
    return best;
  }

  // Only the ratios of weights matter for the shares, but each added or removed token moves data.
  // Returns the scale of `fitted` at which the largest part of the tokens stays.
  double steady_scale(const BySlot& fitted) const {
    const auto [lightest, heaviest] = range_of(fitted);
    std::vector<double> scales;
    for (const std::size_t i : free_) {
      const double scale = std::max(weights_[i] / fitted[i], kFineWeightMin / lightest);
      scales.push_back(std::min(scale, kWeightMax / heaviest));
    }
    return std::ranges::max(scales, {}, [&](double scale) {
      double common = 0;
      double all = 0;
      for (const std::size_t i : free_) {
        common += std::min(weights_[i], scale * fitted[i]);
        all += std::max(weights_[i], scale * fitted[i]);
      }
      return common / all;
    });
  }

  BySlot scaled(BySlot weights, double scale) const {
    for (const std::size_t i : free_) weights[i] = valid_weight(scale * weights[i]);
    return weights;
  }

  RingRecord record_with(const BySlot& weights) const {
    RingRecord ring = ring_;
    for (std::size_t i = 0; i < weights.size(); ++i) {
      const auto weight = static_cast<std::uint32_t>(weights[i]);
      if (std::exchange(ring.slots[i].weight, weight) != weight)
        ring.slots[i].weight_source = WeightSource::fitted;
    }
    return ring;
  }

  const RingRecord ring_;
  const Rooms& rooms_;
  const RsConfig rs_;
  Shares shares_;
  BySlot weights_;
  BySlot sizes_;  // 0 unless the slot is free
  BySlot targets_;
  Slots free_;             // their weights may change
  bool has_held_ = false;  // a slot keeps its weight, which fixes the scale of the others
};

}  // namespace

RingRecord fit_weights(RingRecord ring, const RingRecord& before, const Rooms& sizes, RsConfig rs) {
  std::set<NodeId> nodes;
  for (const RingSlot& slot : ring.slots) nodes.insert(slot.node);
  // No command gives a node several slots, and the planner rejects an invalid ring.
  const auto made = Ring::make(ring);
  if (nodes.size() < ring.slots.size() || !made || !Ring::make(before)) return ring;
  const bool has_choice = made->place_count() > rs.width() && made->node_count() != rs.width();
  if (!has_choice) return ring;
  return Fit{ring, sizes, rs}.run(before);
}

std::uint64_t refit_gain_bytes(const RingRecord& ring, const Rooms& sizes, RsConfig rs) {
  const RingRecord fitted = fit_weights(ring, ring, sizes, rs);
  if (fitted == ring) return 0;
  const std::uint64_t now = capacity_of(Ring::make(ring).value(), sizes, rs).writable_bytes;
  return std::max(now, capacity_of(Ring::make(fitted).value(), sizes, rs).writable_bytes) - now;
}

double moved_per_necessary(const Ring& from, const Ring& to, RsConfig rs) {
  constexpr unsigned kSampleBits = 13;
  if (std::min(from.place_count(), to.place_count()) < rs.width()) return 1;
  std::map<NodeId, double> growth;
  double moved = 0;
  for (std::uint64_t i = 0; i < (1U << kSampleBits); ++i) {
    const std::uint64_t hash = i << (64 - kSampleBits);
    std::vector<NodeId> leaving = from.candidates(hash, rs.width());
    for (const NodeId node : to.candidates(hash, rs.width())) {
      if (const auto stays = std::ranges::find(leaving, node); stays != leaving.end()) {
        leaving.erase(stays);
      } else {
        ++growth[node];
        ++moved;
      }
    }
    for (const NodeId node : leaving) --growth[node];
  }
  double necessary = 0;
  for (const auto& [node, shards] : growth) necessary += std::max(0.0, shards);
  return std::max(moved, 1.0) / std::max(necessary, 1.0);
}

std::map<NodeId, double> node_shares(const RingRecord& ring, RsConfig rs) {
  const BySlot by_slot = Shares{ring, rs}.under(weights_of(ring));
  std::map<NodeId, double> shares;
  for (std::size_t i = 0; i < by_slot.size(); ++i) {
    if (ring.slots[i].weight > 0) shares[ring.slots[i].node] += by_slot[i];
  }
  return shares;
}

double even_fill_bytes(const RingRecord& ring, const Rooms& sizes, RsConfig rs) {
  BySlot by_slot;
  for (const RingSlot& slot : ring.slots) by_slot.push_back(size_of(sizes, slot));
  return role_bytes_of(by_slot, Shares{ring, rs}.under(weights_of(ring))) * rs.data_shards;
}

}  // namespace predastore::ring
