#pragma once

#include <map>
#include <string>
#include <vector>

#include "procedures/recovery/adopt_keys.h"

// Decides which certificates an adopted node gets: docs/guides/secrets.md.
namespace predastore::procedures {

struct AdoptedIdentity {
  const node::Config& config;
  const AdoptedKit& keys;
  std::map<std::string, std::string> saved{};  // the files on the drives
  bool is_alone = false;                       // the cluster has no other node
  bool is_interrupted = false;                 // an earlier adoption did not finish
};

struct AdoptedCertificates {
  std::map<std::string, std::string> files;  // empty: the node keeps its certificates
  std::vector<std::string> obsolete;
  bool is_new_ca = false;
  std::optional<Error> obstacle;  // see Adoption
  std::vector<std::string> lines;
  std::vector<std::string> next_steps;
};

// Writes nothing. Unauthorized: the cluster has other nodes, and only the drives vouch for this
// machine.
Result<AdoptedCertificates> plan_certificates(const AdoptionOptions& options,
                                              const AdoptedIdentity& identity);

}  // namespace predastore::procedures
