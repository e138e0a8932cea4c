#pragma once

#include <cstdint>
#include <string>

#include "cluster/identity/admission.h"
#include "cluster/identity/certificate_files.h"
#include "cluster/identity/certificate_schedule.h"
#include "cluster/identity/renewal.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "env/task_list.h"

namespace predastore::cluster {

// Keeps the certificate of a running node valid. Reloads replaced files, renews with the CA key if
// the node can read it, and otherwise renews with the node's own key. Used on one loop.
class NodeCertificate final : public PeriodicTask {
 public:
  NodeCertificate(Environment env, const CertificatePaths& paths);

  // Returns the certificate to start with.
  Task<Result<crypto::CertificatePair>> load(std::string ca_pem);
  // Passes each later certificate to `install`, until stop().
  void start(TaskList& tasks, CertificateFiles::Use install);
  void reload() { files_.wake(); }
  void stop();
  // The trusted CAs. `install` is also called when they change.
  const std::string& ca_pem() const { return ca_pem_; }

  // Why a due renewal failed or would be rejected by the cluster; otherwise empty.
  std::string renewal_problem(const Admission& admission) const;

 private:
  Task<Result<void>> run_once() override;
  Task<Result<void>> reload_trusted();
  Result<void> replace_issued(const crypto::CertificatePair& issued);
  Result<void> present(const crypto::CertificatePair& pair);
  std::int64_t now_ms() const;

  Environment env_;
  std::string ca_file_;
  CertificateFiles files_;
  Renewal ca_renewal_;
  CertificateSchedule certificates_;
  CertificateFiles::Use install_;
  std::string ca_pem_;
  std::string presented_pem_;
  std::string install_failure_;
};

}  // namespace predastore::cluster
