#include "cli/server/secret_rotation.h"

#include <fmt/format.h>

#include <algorithm>

#include "crypto/trust.h"
#include "env/config_files.h"
#include "env/text_file.h"
#include "procedures/keys/ca_files.h"
#include "procedures/keys/derived_identity.h"

namespace predastore::cli {

Result<std::string> derive_trusted_cas(const ServerSettings& settings) {
  PREDA_TRY(const auto own, procedures::derive_authority(settings.cluster_secret));
  std::string pem = own.cert_pem();
  for (const crypto::Secret& secret : settings.other_secrets) {
    PREDA_TRY(const auto other, procedures::derive_authority(secret));
    if (!crypto::is_signed_by(other.cert_pem(), pem)) pem += other.cert_pem();
  }
  return pem;
}

Result<void> check_cluster_secret(const ServerSettings& settings, const node::Config& config,
                                  const std::string& ca_pem) {
  if (settings.peers.empty()) return {};
  PREDA_TRY(const std::string wanted, derive_trusted_cas(settings));
  const bool trusts_secret = crypto::is_signed_by(wanted, ca_pem);
  const bool keeps_issuer = crypto::is_signed_by(ca_pem, wanted);
  if (keeps_issuer && (trusts_secret || settings.peers.size() == 1)) return {};
  const char* advice =
      "Restore the original secret; if there was none, unset it and PREDASTORE_PEERS";
  if (keeps_issuer) {
    advice =
        "First restart every peer with the old secret, and the new one in "
        "PREDASTORE_CLUSTER_SECRET_NEXT";
  } else if (trusts_secret) {
    advice =
        "Set PREDASTORE_CLUSTER_SECRET_PREVIOUS to the old secret until every peer has restarted";
  } else if (procedures::derive_cluster_id(settings.cluster_secret) == config.cluster_id &&
             settings.other_secrets.empty() &&
             (ca_pem.empty() || crypto::names_cluster(ca_pem, config.cluster_id))) {
    return {};  // `node adopt --new-ca` has replaced the CA
  }
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("the node of {} does not use this PREDASTORE_CLUSTER_SECRET. {}",
                                config.path, advice));
}

bool has_changed_secrets(const ServerSettings& settings, const node::Config& config) {
  if (settings.peers.empty()) return false;
  const auto wanted = derive_trusted_cas(settings);
  const auto stored = load_text(config.ca_file);
  if (!wanted || !stored || !crypto::is_signed_by(*stored, *wanted)) return false;
  return !std::ranges::equal(crypto::split_certificates(*wanted),
                             crypto::split_certificates(*stored), crypto::is_signed_by);
}

// Order of writes: the keys and certificates, then ca.pem, whose first CA marks them as complete.
Result<void> apply_cluster_secrets(const ServerSettings& settings, const node::Config& config) {
  PREDA_TRY(const auto authority, procedures::derive_authority(settings.cluster_secret));
  PREDA_TRY(const std::string stored, load_text(config.ca_file));
  if (!crypto::is_signed_by(stored, authority.cert_pem())) {
    PREDA_TRY(const auto pair, procedures::issue_for_node(config, authority));
    PREDA_CHECK(procedures::install_authority(host_files(), config, authority));
    PREDA_CHECK(procedures::install_node_pair(host_files(), config, pair));
    fmt::print(stderr, "issued new keys and certificates from the new cluster secret\n");
  }
  PREDA_TRY(const std::string wanted, derive_trusted_cas(settings));
  return host_files().replace(config.ca_file, wanted, kPublicFile);
}

}  // namespace predastore::cli
