#pragma once

#include <cstdint>
#include <string>

#include "admin/admission.h"
#include "env/environment.h"
#include "env/sync.h"
#include "node/config/config.h"
#include "node/identity/certificate_files.h"
#include "node/identity/certificate_schedule.h"
#include "node/identity/renewal.h"

namespace predastore::node {

// Keeps the certificate of a running node valid. Reloads replaced files, renews with the CA key if
// the node can read it, and otherwise renews with the node's own key. Used on one loop.
class NodeCertificate {
 public:
  NodeCertificate(Environment env, const Config& config);

  // Returns the certificate to start with.
  Task<Result<crypto::CertificatePair>> load(std::string ca_pem);
  // Passes each later certificate to `install`, until stop(). `tasks` is joined by the caller.
  void start(TaskGroup& tasks, CertificateFiles::Use install);
  void reload() { files_.look_now(); }
  void stop();

  // Why a due renewal failed or would be rejected by the cluster; otherwise empty.
  std::string renewal_problem(const admin::Admission& admission) const;

 private:
  Task<void> follow_schedule();
  Result<void> replace_issued(const crypto::CertificatePair& issued);
  Result<void> present(const crypto::CertificatePair& pair);
  std::int64_t now_ms() const;

  Environment env_;
  CertificateFiles files_;
  Renewal ca_renewal_;
  CertificateSchedule schedule_;
  CertificateFiles::Use install_;
  std::string ca_pem_;
  std::string presented_pem_;
  std::string install_failure_;
  bool is_stopping_ = false;
  Signal stopped_;
};

}  // namespace predastore::node
