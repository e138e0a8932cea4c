#pragma once

#include <boost/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "admin/growth_request.h"
#include "admin/member_api.h"
#include "cluster/health/cluster_view.h"
#include "env/environment.h"
#include "meta/meta_service.h"
#include "repair/shape/shape_plan.h"

namespace predastore::admin {

// One change of the cluster's shape, as an operator asks for it.
struct ShapeOrder {
  repair::ShapeWish wish;
  std::string node;   // its name, for people; empty: of the ring as a whole
  std::string state;  // of the node afterwards
  bool is_dry_run = false;
  bool is_forced = false;
  bool may_lose_data = false;
};
// dry_run, force and lose_data of a request.
void take_consent(const boost::json::object& wanted, ShapeOrder* order);

// Looks at the cluster, plans the change, and makes it or says what it would be. Used on one loop.
class ShapeApi {
 public:
  // All outlive this.
  ShapeApi(Environment env, cluster::ClusterView& view, meta::MetaService& meta,
           cluster::Membership& membership)
      : env_(env), view_(view), meta_(meta), membership_(membership) {}

  // What was done: the job, and notes. Or the plan. Conflict: refused, with the reasons.
  Task<Result<boost::json::object>> change(ShapeOrder order);
  // The rebalance of a change that was made before, which is asked for again.
  Task<Result<boost::json::object>> repeat();

 private:
  struct Look {
    repair::ShapeFacts facts;
    std::set<NodeId> away;  // their shards cannot be had now
    std::uint64_t used_bytes = 0;
  };
  Task<Result<Look>> look(repair::ShapeWish wish);
  Task<Result<cluster::ClusterReport>> look_at_nodes(meta::Topology topology);
  Task<Result<bool>> answers_after_all(NodeId node);
  Task<Result<std::vector<RingRecord>>> old_rings(meta::Topology topology);
  Task<Result<void>> weigh(const ShapeOrder* order, const Look* now, repair::ShapePlan* plan,
                           repair::ShapeMoves* moves);
  Task<Result<boost::json::object>> describe(ShapeOrder order, Look now, repair::ShapePlan plan,
                                             repair::ShapeMoves moves);
  Task<Result<double>> present_rate();
  Task<Result<void>> wait_until_known();
  Task<Result<void>> leave_group(NodeId node);
  Task<Result<void>> give_vote(NodeId from, NodeId to);
  Instant deadline() const;

  Environment env_;
  cluster::ClusterView& view_;
  meta::MetaService& meta_;
  cluster::Membership& membership_;
};

}  // namespace predastore::admin
