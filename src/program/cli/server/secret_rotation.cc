#include "cli/server/secret_rotation.h"

#include <fmt/format.h>

#include <algorithm>

#include "crypto/trust.h"
#include "env/config_files.h"
#include "env/text_file.h"
#include "procedures/keys/ca_files.h"
#include "procedures/keys/derived_identity.h"
#include "procedures/recovery/found_keys.h"

namespace predastore::cli {
namespace {

// Whether `secret confirm` has made the node's cluster secret the current one.
bool is_confirmed_secret(const ServerSettings& settings, const node::Config& config) {
  const auto key = crypto::RecoveryKey::parse(settings.cluster_secret.reveal());
  return key && kms::check_secret(procedures::load_node_kit(config), *key);
}

}  // namespace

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
  if (!keeps_issuer && is_confirmed_secret(settings, config)) return {};
  const auto key = crypto::RecoveryKey::parse(settings.cluster_secret.reveal());
  const char* advice =
      "Restore the original secret; if there was none, unset it and PREDASTORE_PEERS. If it is "
      "lost, see \"The secret is lost\" in the guide \"Recovery\"";
  if (keeps_issuer) {
    advice =
        "First restart every peer with the old secret, and the new one in "
        "PREDASTORE_CLUSTER_SECRET_NEXT";
  } else if (key && procedures::load_node_kit(config).record.has_replaced(key->public_key())) {
    advice = "This secret was replaced. Use the current one";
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
  if (!wanted || !stored) return false;
  if (!crypto::is_signed_by(*stored, *wanted))
    return !crypto::is_signed_by(*wanted, *stored) && is_confirmed_secret(settings, config);
  return !std::ranges::equal(crypto::split_certificates(*wanted),
                             crypto::split_certificates(*stored), crypto::is_signed_by);
}

// Order of writes: the keys and certificates, then ca.pem, whose first CA marks them as complete.
Result<void> apply_cluster_secrets(const ServerSettings& settings, const node::Config& config) {
  PREDA_TRY(const auto authority, procedures::derive_authority(settings.cluster_secret));
  PREDA_TRY(const std::string stored, load_text(config.ca_file));
  PREDA_TRY(const std::string wanted, derive_trusted_cas(settings));
  // The other peers may not trust the new CA yet, so the node keeps its certificate.
  if (!crypto::is_signed_by(stored, wanted)) {
    fmt::print(stderr,
               "accepted the new cluster secret. When all peers run with it, run `predastore cert "
               "rotate switch` on each\n");
    return host_files().replace(config.ca_file, stored + authority.cert_pem(), kPublicFile);
  }
  if (!crypto::is_signed_by(stored, authority.cert_pem())) {
    PREDA_TRY(const auto pair, procedures::issue_for_node(config, authority));
    PREDA_CHECK(procedures::install_authority(host_files(), config, authority));
    PREDA_CHECK(procedures::install_node_pair(host_files(), config, pair));
    fmt::print(stderr, "issued new keys and certificates from the new cluster secret\n");
  }
  return host_files().replace(config.ca_file, wanted, kPublicFile);
}

}  // namespace predastore::cli
