#pragma once

#include <string>

#include "env/environment.h"
#include "env/sync.h"
#include "node/config/config.h"

namespace predastore::node {

// Renews the node's certificate by itself where the key of the cluster's authority lies beside the
// authority's certificate, if the node can read it; elsewhere it does nothing. The new one
// has the same key and names, and is in its file when this returns. Used on one loop.
class Renewal {
 public:
  Renewal(Environment env, const Config& config);

  // When less than a third of a year is left.
  Task<void> renew_if_due();
  Task<void> run();  // the same once an hour, until stop()
  void stop();

 private:
  Environment env_;
  std::string authority_file_;
  std::string authority_key_file_;
  std::string certificate_file_;
  bool is_stopping_ = false;
  Signal stopped_;
};

}  // namespace predastore::node
