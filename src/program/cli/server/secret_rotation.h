#pragma once

#include <string>

#include "cli/server/server_settings.h"

// Replacement of the cluster secret: docs/guides/secrets.md.
namespace predastore::cli {

// The CA of the cluster secret, followed by those of the next and the previous secret.
Result<std::string> derive_trusted_cas(const ServerSettings& settings);

// InvalidArgument unless the secrets continue from the node's `ca_pem` without skipping a step,
// or the cluster has confirmed the secret.
Result<void> check_cluster_secret(const ServerSettings& settings, const node::Config& config,
                                  const std::string& ca_pem);
bool has_changed_secrets(const ServerSettings& settings, const node::Config& config);
// Updates the certificates of a stopped node. Can be repeated after a crash.
Result<void> apply_cluster_secrets(const ServerSettings& settings, const node::Config& config);

}  // namespace predastore::cli
