#pragma once

#include <string>

#include "env/environment.h"
#include "env/periodic_task.h"

namespace predastore::cluster {

struct CertificatePaths {
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
};

// Renews the node's certificate by itself where the key of the cluster's authority lies beside the
// authority's certificate, if the node can read it; elsewhere it does nothing. The new one
// has the same key and names, and is in its file when this returns. Used on one loop.
class Renewal final : public PeriodicTask {
 public:
  Renewal(Environment env, const CertificatePaths& paths);

  // When less than a third of a year is left.
  Task<Result<void>> renew_if_due();

 private:
  Task<Result<void>> run_once() override { return renew_if_due(); }

  Environment env_;
  std::string authority_file_;
  std::string authority_key_file_;
  std::string certificate_file_;
};

}  // namespace predastore::cluster
