#pragma once

#include <string_view>

#include "admin/admission.h"
#include "env/environment.h"
#include "env/sync.h"
#include "meta/meta_service.h"
#include "node/config/config.h"

namespace predastore::node {

// Reads in the metadata, twice a second, whose certificates count, and tells `admission`. So what
// an operator changes is in force on every node within a second. Used on one loop.
class AdmissionRules {
 public:
  // All outlive this.
  AdmissionRules(Environment env, meta::MetaService& meta, admin::Admission& admission)
      : env_(env), meta_(meta), admission_(admission), stopped_(env.clock) {}

  Task<void> run();  // until stop()
  void stop();

 private:
  Task<void> look();
  Task<void> refresh_renewal_rules();

  Environment env_;
  meta::MetaService& meta_;
  admin::Admission& admission_;
  Instant renewal_rules_due_{};
  bool is_founded_ = false;
  bool is_stopping_ = false;
  Signal stopped_;
};

// Whether a cluster that this node founds must accept node certificates for administration. The
// manual setup steps copy only ca.pem and the node's own certificate and key to each host.
bool needs_node_administration(const Config& config, std::string_view ca_pem);

}  // namespace predastore::node
