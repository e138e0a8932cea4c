#include "procedures/keys/rotation_steps.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "base/text.h"
#include "crypto/self_renewal.h"
#include "crypto/trust.h"
#include "procedures/keys/ca_files.h"
#include "procedures/keys/stored_keys.h"

namespace predastore::procedures {
namespace {

Error step_missing(const char* step) {
  return make_error(ErrorCode::Conflict,
                    fmt::format("run `predastore cert rotate {}` on this node first", step));
}

}  // namespace

CaRotation::CaRotation(ConfigFiles& disk, const node::Config& config, std::string ca_directory,
                       CheckMembers check_members)
    : disk_(disk),
      config_(config),
      ca_directory_(std::move(ca_directory)),
      check_members_(std::move(check_members)) {}

Result<void> CaRotation::load() {
  PREDA_TRY(trusted_, disk_.load(config_.ca_file));
  const auto supplied =
      derived_ ? Result<std::string>{derived_->cert_pem()} : disk_.load(ca_directory_ + "/ca.pem");
  const auto all = crypto::split_certificates(supplied ? *supplied : "");
  if (all.size() != 1 || !crypto::is_signed_by(all[0], all[0]) ||
      (!derived_ && !crypto::names_cluster(all[0], config_.cluster_id)))
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("{}/ca.pem is not a single CA of this cluster. Create one for "
                                  "all nodes with `predastore cert init --ca DIR --cluster-id {}`",
                                  ca_directory_, to_hex(config_.cluster_id.span())));
  new_ca_ = all[0];
  old_cas_.clear();
  for (const std::string& ca : crypto::split_certificates(trusted_)) {
    if (!crypto::is_signed_by(ca, new_ca_)) {
      old_cas_ += ca;
    } else if (derived_) {
      new_ca_ = ca;  // each derivation has another signature
    }
  }
  // Only the server can verify that the cluster has confirmed a secret.
  if (derived_ && !crypto::is_signed_by(new_ca_, trusted_))
    return make_error(ErrorCode::Conflict,
                      "the node does not trust this PREDASTORE_CLUSTER_SECRET. Run `predastore "
                      "secret confirm --replace`, and restart every peer with the new secret");
  return {};
}

Result<void> CaRotation::trust() {
  PREDA_CHECK(load());
  if (old_cas_.empty())
    return make_error(ErrorCode::Conflict, "the node already uses only this CA. Check --ca");
  if (crypto::is_signed_by(new_ca_, trusted_)) return disk_.sync_directory(beside_ca(config_, "."));
  return disk_.replace(config_.ca_file, old_cas_ + new_ca_, kPublicFile);
}

// An old certificate never authorizes a new one: the operator supplies it, or the new CA's key.
// Order of writes: the node's pair, the operator's pair, ca.key, and ca.pem with the new CA first.
Result<void> CaRotation::switch_keys(const std::string& certificate_file, std::int64_t now_ms) {
  PREDA_CHECK(load());
  if (!crypto::is_signed_by(new_ca_, trusted_)) return step_missing("trust");
  const auto authority = derived_ ? Result<crypto::CertificateAuthority>{*derived_}
                                  : load_authority(ca_directory_, disk_);
  for (const char* const name : {"ca.key", "operator.key"}) {
    if (!authority && disk_.exists(beside_ca(config_, name)))
      return make_error(ErrorCode::Conflict,
                        fmt::format("cannot replace {} without the new CA's key: {}",
                                    beside_ca(config_, name), authority.error().detail));
  }
  const bool issues = authority && certificate_file.empty();
  PREDA_TRY(const auto pair,
            issues ? issue_for_node(config_, *authority) : load_supplied(certificate_file, now_ms));
  // After a crash between its key and its certificate, the node cannot start before this step.
  const auto own = load_pair(config_.certificate_file, config_.key_file);
  const bool is_interrupted = own && !crypto::check_pair(*own);
  PREDA_CHECK(check_members_({pair, trusted_, "trust", is_interrupted}));
  PREDA_CHECK(install_node_pair(disk_, config_, pair));
  if (authority) {
    PREDA_CHECK(install_authority(disk_, config_, *authority));
  }
  return disk_.replace(config_.ca_file, new_ca_ + old_cas_, kPublicFile);
}

Result<void> CaRotation::finish() {
  PREDA_CHECK(load());
  if (!crypto::is_signed_by(new_ca_, trusted_)) return step_missing("trust");
  PREDA_TRY(const auto pair, load_pair(config_.certificate_file, config_.key_file));
  if (!crypto::is_signed_by(pair.cert_pem, new_ca_) || !trusted_.starts_with(new_ca_))
    return step_missing("switch");
  PREDA_CHECK(check_members_({pair, new_ca_, "switch"}));
  return disk_.replace(config_.ca_file, new_ca_, kPublicFile);
}

Result<crypto::CertificatePair> CaRotation::load_pair(const std::string& certificate_file,
                                                      const std::string& key_file) const {
  crypto::CertificatePair pair;
  PREDA_TRY(pair.cert_pem, disk_.load(certificate_file));
  PREDA_TRY(pair.key_pem, load_private_key(disk_, key_file));
  return pair;
}

Result<crypto::CertificatePair> CaRotation::load_supplied(const std::string& file,
                                                          std::int64_t now_ms) const {
  if (!file.empty()) {
    PREDA_TRY(auto pair, load_pair(file, std::filesystem::path{file}.replace_extension(".key")));
    const auto node = crypto::node_of_certificate(pair.cert_pem);
    if (node && *node == config_.node_id && crypto::self_renew(pair, new_ca_, now_ms)) return pair;
  }
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("node {0} needs a certificate of the new CA. Run `predastore cert "
                                "issue --dir DIR --node-id {1:016x} --host HOST --out {0}`, copy "
                                "both files here, and pass --certificate {0}.pem",
                                config_.node_name, config_.node_id.value()));
}

}  // namespace predastore::procedures
