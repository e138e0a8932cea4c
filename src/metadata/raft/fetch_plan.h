#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>

#include "env/clock.h"
#include "model/ids.h"

namespace predastore::raft {

// Decides from which node a replica fetches a state, and how soon.
class FetchPlan {
 public:
  // The source of an interrupted transfer, the leader, then the other nodes in turn. Starts over
  // when all have failed.
  std::optional<NodeId> next_source(std::optional<NodeId> leader, std::set<NodeId> nodes) {
    if (partial_) return partial_->source;
    nodes.insert(named_.begin(), named_.end());
    if (leader) nodes.insert(*leader);
    if (std::ranges::includes(failed_, nodes)) {
      is_blocked_ = true;
      failed_.clear();
    }
    if (leader && !failed_.contains(*leader)) return leader;
    for (const NodeId node : nodes) {
      if (!failed_.contains(node)) return node;
    }
    return std::nullopt;
  }

  // A source has offered a snapshot. A new replica knows the other members only from its manifest.
  void note_offer(const std::set<NodeId>& nodes) {
    named_ = nodes;
    is_blocked_ = false;
  }
  // The source may be restarting. It is awaited for as long as its transfer has run, because
  // another source would need that time again.
  void note_progress(NodeId source, Instant started, Instant now) {
    constexpr Duration kWaitMax = std::chrono::minutes{5};
    const Duration spent = now - started + (partial_ ? partial_->spent : Duration{});
    partial_ = Partial{source, spent, now + std::min(spent, kWaitMax)};
  }
  bool awaits(NodeId source, Instant now) const {
    return partial_ && partial_->source == source && now < partial_->awaited_until;
  }
  void note_failure(NodeId source) {
    partial_.reset();
    failed_.insert(source);
  }
  // Another source would start from nothing, so an interrupted one gets several attempts.
  void note_interruption(NodeId source, bool has_progress) {
    constexpr int kStallsMax = 10;
    stalls_ = has_progress ? 0 : stalls_ + 1;
    if (stalls_ >= kStallsMax) note_failure(source);
  }
  void note_success() {
    partial_.reset();
    failed_.clear();
    stalls_ = 0;
    is_blocked_ = false;
  }

  // After a transfer that damage has caused or spoiled. A disk that damages every state must not
  // keep the other members busy.
  void back_off(Instant now) {
    constexpr Duration kPauseMin = 1s;
    constexpr Duration kPauseMax = std::chrono::minutes{5};  // the log grows meanwhile
    pause_ = std::clamp(2 * pause_, kPauseMin, kPauseMax);
    resume_at_ = now + pause_;
  }
  // Damage that appears long after the last repair is a new fault.
  void note_damage(Instant now) {
    if (now > resume_at_ + pause_ + 10s) pause_ = {};
  }
  bool is_paused(Instant now) const { return now < resume_at_; }
  // Every node has failed, and none has offered a snapshot since.
  bool is_blocked() const { return is_blocked_; }

 private:
  struct Partial {
    NodeId source;
    Duration spent;
    Instant awaited_until;
  };

  std::optional<Partial> partial_;
  std::set<NodeId> named_;
  std::set<NodeId> failed_;
  bool is_blocked_ = false;
  int stalls_ = 0;
  Duration pause_{};
  Instant resume_at_ = Instant::min();
};

}  // namespace predastore::raft
