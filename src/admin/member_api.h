#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "admin/growth_request.h"
#include "cluster/members/membership.h"
#include "env/environment.h"
#include "meta/meta_service.h"

namespace predastore::admin {

// /v1/meta of the administration. Used on one loop.
class MemberApi {
 public:
  // All outlive this.
  MemberApi(Environment env, cluster::Membership& membership, meta::MetaService& meta)
      : env_(env), membership_(membership), meta_(meta) {}

  Task<Result<std::string>> answer(GrowthRequest request);  // JSON

 private:
  Task<Result<std::string>> list();
  Task<Result<std::string>> change(cluster::MemberVerb verb, std::string name);
  Task<Result<void>> change_votes(cluster::MemberVerb verb, NodeId node);
  Instant deadline() const;

  Environment env_;
  cluster::Membership& membership_;
  meta::MetaService& meta_;
};

}  // namespace predastore::admin
