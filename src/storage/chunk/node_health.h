#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <mutex>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "model/ids.h"
#include "model/pool.h"
#include "ring/placement.h"

namespace predastore::chunk {

enum class NodeUse { read, write };

// Which nodes failed a moment ago, so that a dead one does not cost a time-out a stripe. After the
// back-off one caller may try again, the others only when that went well. A failure to write also
// tells against reading; a slow read says nothing about writing. And which nodes are short of
// drives or space, so that new shards go elsewhere if they can. Where layouts name drives,
// each drive has a record of its own besides that of its node: the node is good while one of them
// fails. Thread-safe: all loops of a node share one. While every node is healthy, requests take
// no lock.
class NodeHealth {
 public:
  NodeHealth(Clock& clock, Duration backoff_min, Duration backoff_max)
      : clock_(clock), backoff_min_(backoff_min), backoff_max_(backoff_max) {}

  // True for a good node, and for whoever asks first after its back-off.
  bool may_try(NodeId node, NodeUse use, ShortDriveId drive = {});
  // As may_try, without the right to be the one that tries.
  bool is_good(NodeId node, NodeUse use, ShortDriveId drive = {}) const;
  void failed(NodeId node, NodeUse use, ShortDriveId drive = {});
  void succeeded(NodeId node, NodeUse use, ShortDriveId drive = {});

  // After a failed write. A node without space counts as full for a back-off, not as failed.
  void rejected(NodeId node, const Error& error);

  static constexpr std::uint32_t kAllDrives = std::numeric_limits<std::uint32_t>::max();
  // What a node has reported about its drives.
  struct Drives {
    ring::Space space = ring::Space::ample;
    std::uint32_t working = kAllDrives;  // only if some have failed; then without full ones
    bool is_slow = false;                // a new shard would go to a drive with slow syncs
    bool may_sleep = false;              // a request may have to wait for a disk to spin up
    friend bool operator==(const Drives&, const Drives&) = default;
  };
  void set_drives(NodeId node, Drives drives);
  ring::Space space_of(NodeId node) const;
  std::uint32_t working_drives(NodeId node) const;
  // Such a node counts as down for writes when it is full (rule 38).
  bool has_failed_drive(NodeId node) const { return working_drives(node) != kAllDrives; }
  std::vector<NodeId> rejecting_nodes() const;  // which have just refused a shard as full
  bool is_slow(NodeId node) const;
  bool may_sleep(NodeId node) const;
  // No node has failed, lost a drive, slowed down or run short of space, and no drive is idle.
  bool is_calm() const { return !has_failures_ && !has_drive_news_; }
  // A chunk has found no space. Reports show that late, and not for single drives of a node.
  void note_overflow() { overflows_until_ = clock_.now() + 1min; }
  bool has_overflowed_recently() const { return clock_.now() < overflows_until_.load(); }

  // What a rebalance may still put there, as the node has said last.
  void set_room_for_moves(NodeId node, std::uint64_t size_bytes);
  // False: there is too little. A node that has said nothing has room.
  bool has_room_for_moves(NodeId node, std::uint64_t size_bytes) const;
  bool take_room_for_moves(NodeId node, std::uint64_t size_bytes);

 private:
  struct Failure {
    Duration backoff{};
    Instant not_before{};
    bool is_tried = false;  // somebody tries again
  };
  using Place = std::pair<NodeId, ShortDriveId>;  // no drive: the node itself
  using Failures = std::map<Place, Failure>;
  Failures& failures(NodeUse use) { return use == NodeUse::read ? read_ : write_; }
  static bool contains(const Failures& failures, Place place);
  bool may_try(Place place, NodeUse use);
  void note(Failures& failures, Place place);

  Clock& clock_;
  Duration backoff_min_;
  Duration backoff_max_;
  std::atomic<bool> has_failures_ = false;
  std::atomic<bool> has_drive_news_ = false;
  std::atomic<Instant> overflows_until_{Instant::min()};
  mutable std::mutex mutex_;  // guards the members below, and writes to the flags above
  Failures read_;
  Failures write_;
  std::map<NodeId, Drives> drives_;  // without those that have the defaults
  std::map<NodeId, Instant> full_until_;
  std::unordered_map<NodeId, std::uint64_t> room_for_moves_;  // looked up, never walked
};

// One NodeHealth for each pool, so that slow, full or failed drives affect only their own pool.
// Thread-safe.
class PoolHealth {
 public:
  PoolHealth(Clock& clock, Duration backoff_min, Duration backoff_max)
      : clock_(clock),
        backoff_min_(backoff_min),
        backoff_max_(backoff_max),
        default_(clock, backoff_min, backoff_max) {}

  NodeHealth& of(Pool pool);  // lives as long as this
  // Pools that are not listed get the defaults. None: the node has not responded.
  void set_drives(NodeId node, std::map<Pool, NodeHealth::Drives> drives);
  void expect_reports();
  // Whether a full node had not reported at that time, so that it may have had a failed drive.
  bool lacked_report_of_full_node(Pool pool, Instant time);

 private:
  Clock& clock_;
  Duration backoff_min_;
  Duration backoff_max_;
  NodeHealth default_;
  std::mutex mutex_;
  std::map<Pool, NodeHealth> others_;
  bool expects_reports_ = false;
  std::map<NodeId, Instant> reported_since_;
};

}  // namespace predastore::chunk
