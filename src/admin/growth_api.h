#pragma once

#include <string>
#include <string_view>

#include "admin/growth_request.h"
#include "admin/heal_api.h"
#include "admin/job_starters.h"
#include "admin/member_api.h"
#include "admin/topology_api.h"
#include "env/environment.h"
#include "http/server.h"
#include "meta/meta_service.h"

namespace predastore::admin {

// What the administration says and changes of a cluster that grows: /v1/jobs, and what TopologyApi
// HealApi and MemberApi have. Used on one loop.
class GrowthApi {
 public:
  // All outlive this.
  GrowthApi(Environment env, cluster::ClusterView& view, meta::MetaService& meta,
            cluster::Membership& membership)
      : env_(env),
        meta_(meta),
        topology_(env, view, meta, membership),
        heal_(env, view, meta),
        members_(env, membership, meta),
        starters_(meta) {}

  static bool is_for(std::string_view path);
  Task<void> handle(http::Exchange& exchange);

 private:
  Task<Result<std::string>> answer(GrowthRequest request);  // JSON
  Task<Result<std::string>> answer_jobs(GrowthRequest request);
  Task<Result<std::string>> list_jobs();
  Task<Result<std::string>> start_job(std::string body);
  Task<Result<std::string>> set_rate(std::string body);
  Task<void> note_starter(std::string answer, std::string key, std::string who);
  Instant deadline() const;

  Environment env_;
  meta::MetaService& meta_;
  TopologyApi topology_;
  HealApi heal_;
  MemberApi members_;
  JobStarters starters_;
};

}  // namespace predastore::admin
