#pragma once

#include <string>
#include <string_view>

#include "cluster/identity/admission.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"

namespace predastore::cluster {

// Reads in the metadata, twice a second, whose certificates count, and tells `admission`. So what
// an operator changes is in force on every node within a second. Used on one loop.
class AdmissionRules final : public PeriodicTask {
 public:
  // All outlive this.
  AdmissionRules(Environment env, meta::MetaService& meta, Admission& admission)
      : PeriodicTask(env.clock,
                     {.name = "admission-rules", .interval = 500ms, .runs_at_start = true}),
        env_(env),
        meta_(meta),
        admission_(admission) {}

 private:
  Task<Result<void>> run_once() override;
  Task<Result<void>> refresh_rules();
  Task<void> refresh_renewal_rules();

  Environment env_;
  meta::MetaService& meta_;
  Admission& admission_;
  Instant renewal_rules_due_{};
  bool is_founded_ = false;
};

// Whether a cluster that this node founds must accept node certificates for administration. The
// manual setup steps copy only ca.pem and the node's own certificate and key to each host.
bool needs_node_administration(const std::string& ca_file, std::string_view ca_pem);

}  // namespace predastore::cluster
