#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "admin/growth_request.h"
#include "admin/member_api.h"
#include "admin/shape_api.h"
#include "cluster/health/cluster_view.h"
#include "cluster/identity/waiting_identities.h"
#include "env/environment.h"
#include "meta/meta_service.h"
#include "repair/jobs/ring_change.h"

namespace predastore::admin {

// /v1/nodes and /v1/ring of the administration: which nodes there are, and where chunks belong. A
// change of the ring is staged, looked at, and applied; draining, removing and replacing apply
// theirs at once. ShapeApi plans and makes all of them. Used on one loop.
class TopologyApi {
 public:
  // All outlive this.
  TopologyApi(Environment env, cluster::ClusterView& view, meta::MetaService& meta,
              cluster::Membership& membership)
      : env_(env),
        view_(view),
        meta_(meta),
        identities_(meta),
        shape_(env, view, meta, membership) {}

  Task<Result<std::string>> answer(GrowthRequest request);  // JSON

 private:
  struct Staged {
    RingRecord ring;
    RingEpoch from;
    std::string text;           // as it is stored
    std::uint32_t version = 0;  // no other change that was ever staged has it
  };
  Task<Result<std::string>> answer_nodes(GrowthRequest request);
  Task<Result<std::string>> answer_ring(GrowthRequest request);
  Task<Result<std::string>> list_nodes();
  Task<Result<std::string>> put_node(std::string body);
  Task<Result<std::string>> join(NodeRecord node, std::string body);
  Task<Result<void>> take_drives(NodeId node, std::string removed);
  Task<Result<std::string>> change_node(NodeRecord node, std::string verb,
                                        boost::json::object wanted);
  Task<Result<std::string>> show_ring();
  Task<Result<std::string>> show(meta::Topology topology, std::optional<Staged> change);
  Task<Result<std::string>> assign(std::string body);
  Task<Result<std::uint32_t>> next_version(RingEpoch epoch);
  static Result<void> check_seen(const Staged& change, const boost::json::object& wanted);
  Task<Result<std::string>> apply(std::string body);
  Task<Result<std::string>> revert();

  Task<Result<NodeRecord>> find_node(std::string name);
  Task<Result<std::optional<Staged>>> staged();
  Task<Result<repair::RingPreview::Counts>> count(RingRecord ring);
  Instant deadline() const;
  std::int64_t now_ms() const;

  Environment env_;
  cluster::ClusterView& view_;
  meta::MetaService& meta_;
  cluster::WaitingIdentities identities_;
  ShapeApi shape_;
};

}  // namespace predastore::admin
