#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/config.h"
#include "kms/recovery/kit.h"

// Gives a machine the configuration and keys of the node whose drives it has.
namespace predastore::procedures {

struct AdoptionVariable {
  std::string name{};
  std::string text{};  // empty: not set
};

// Describes the cluster to a machine that has none of its drives.
struct BackedUpCluster {
  ClusterId id{};
  std::vector<node::NodeEntry> members{};
  kms::RecoveryKit kit{};
};

struct AdoptionOptions {
  std::vector<std::string> drives;  // empty: those of the configuration or the default directories
  std::string config_file;          // empty: that of the environment, the drives or the package
  std::string host;                 // empty: the node keeps its address
  std::string keyring_file;
  std::string secret_file;  // the caller reads it into `recovery_key`
  std::optional<crypto::RecoveryKey> recovery_key;
  std::optional<BackedUpCluster> backup;
  // A node with peers needs one of these three, or a secret.
  std::string certificate_file;
  std::string ca_directory;
  bool creates_ca = false;
  bool allows_missing_drives = false;

  // From the environment. An unreadable variable is an error only if the adoption needs it.
  std::string default_config_file;
  Result<AdoptionVariable> default_drives = AdoptionVariable{};
  Result<AdoptionVariable> cluster_secret = AdoptionVariable{};
  std::int64_t now_ms = 0;
};

struct AdoptionFiles;

struct Adoption {
  bool is_needed = false;
  std::vector<std::string> lines;       // what was found, and what adopt() writes
  std::vector<std::string> next_steps;  // what the operator must do after adopt()
  // The node before adopt(): its certificates may exist only while this object does.
  // Afterwards, load `config_file` instead.
  node::Config config;
  bool can_reach_peers = true;    // false: `config` has no certificate that other nodes accept
  std::optional<Error> obstacle;  // the plan is only a preview, and adopt() returns this
  std::string config_file;
  std::shared_ptr<const AdoptionFiles> files;
};

// Changes nothing. A running server is an error only if the adoption is needed.
Result<Adoption> plan_adoption(const AdoptionOptions& options);
// Does nothing unless the adoption is needed. Can be repeated after an interruption.
Result<void> adopt(const Adoption& adoption);

}  // namespace predastore::procedures
