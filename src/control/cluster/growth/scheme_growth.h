#pragma once

#include <utility>
#include <vector>

#include "cluster/health/peers.h"
#include "env/environment.h"
#include "meta/meta_service.h"

namespace predastore::cluster {

// The automatic scheme of one pool; see AutomaticGrowth. In each topology, `ring` is that pool's.
class SchemeGrowth {
 public:
  SchemeGrowth(Environment env, RsConfig rs, double near_full_share, meta::MetaService& meta,
               Peers& peers)
      : env_(std::move(env)),
        near_full_share_(near_full_share),
        meta_(meta),
        peers_(peers),
        rs_(rs) {}

  RsConfig target_rs() const { return rs_; }  // to which existing buckets are raised
  // Every node decides for itself, because every gateway creates buckets.
  Task<void> choose_scheme(meta::Topology topology);
  // On the leader. `whole` has the ring of `default`.
  Task<Result<void>> raise_buckets(meta::Topology whole, RingRecord ring, Instant deadline);
  void forget_buckets() { looked_at_ = RingEpoch{}; }

 private:
  Task<NodeStatuses> fetch_statuses(meta::Topology topology);
  Task<Result<void>> yield_to_conversion(Instant deadline);
  Task<Result<bool>> has_room_for(meta::Topology topology, std::vector<BucketRecord> buckets);
  Task<Result<bool>> raise_bucket(BucketRecord bucket, Instant deadline);
  Task<Result<void>> migrate(bool is_raised, Instant deadline);

  Environment env_;
  const double near_full_share_;
  meta::MetaService& meta_;
  Peers& peers_;
  RsConfig rs_;
  int looks_left_ = 0;            // at all buckets, since the ring has changed or this node leads
  RingEpoch looked_at_{};         // for which these looks are
  Instant look_again_at_{};       // for buckets that come from another pool
  bool keeps_mirroring_ = false;  // 1+1, because 2+1 would reduce the usable capacity
  RingEpoch sized_epoch_{};       // the ring for which that was decided
  Instant size_again_at_{};
  RingEpoch refused_at_{};      // for which there was no room for a wider scheme
  Instant migrate_again_at_{};  // for chunks that a migration has left
  std::pair<std::uint64_t, std::uint64_t> conversions_seen_{};  // sequence, and pending keys
  Duration migrate_interval_{};
};

}  // namespace predastore::cluster
