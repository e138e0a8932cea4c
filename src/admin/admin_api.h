#pragma once

#include <functional>

#include "admin/backup_api.h"
#include "admin/certificate_api.h"
#include "admin/drive_api.h"
#include "admin/growth_api.h"
#include "admin/key_api.h"
#include "admin/metrics.h"
#include "admin/options_api.h"
#include "cluster/health/cluster_view.h"
#include "cluster/identity/admission.h"
#include "env/environment.h"
#include "http/server.h"

namespace predastore::admin {

// The administration port: HTTP and JSON, described by openapi.yaml beside this file. TLS with
// certificates of the cluster on both sides says who asks, and `admission` whether they may. Used
// on one loop; outlives the server whose handler it is.
class AdminApi {
 public:
  using Local = std::function<LocalNumbers()>;
  AdminApi(Environment env, cluster::ClusterView& view, cluster::Admission& admission,
           access::AccessKeys& keys, meta::MetaService& meta, Local local)
      : env_(env),
        view_(view),
        admission_(admission),
        keys_(env, keys),
        options_(env, meta),
        certificates_(env, meta),
        local_(std::move(local)) {}

  // Before the first request; they outlive this.
  void extend(GrowthApi& growth) { growth_ = &growth; }
  void extend(BackupApi& backups) { backups_ = &backups; }
  void extend(DriveApi& drives) { drives_ = &drives; }

  Task<void> handle(http::Exchange& exchange);

 private:
  Task<void> answer(http::Exchange& exchange);
  Task<cluster::ClusterReport> look();
  Task<void> status(http::Exchange& exchange);
  Task<void> metrics(http::Exchange& exchange);
  Task<void> health(http::Exchange& exchange);

  Environment env_;
  cluster::ClusterView& view_;
  cluster::Admission& admission_;
  KeyApi keys_;
  OptionsApi options_;
  CertificateApi certificates_;
  Local local_;
  GrowthApi* growth_ = nullptr;
  BackupApi* backups_ = nullptr;
  DriveApi* drives_ = nullptr;
};

}  // namespace predastore::admin
