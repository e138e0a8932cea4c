#include "procedures/recovery/adopt_certificates.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/host_port.h"
#include "base/shell_word.h"
#include "crypto/key_files.h"
#include "crypto/self_renewal.h"
#include "crypto/trust.h"
#include "drives/saved_files.h"
#include "procedures/keys/derived_identity.h"
#include "procedures/keys/stored_keys.h"
#include "procedures/recovery/adopt_files.h"
#include "procedures/recovery/found_keys.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;

class CertificatePlanner {
 public:
  CertificatePlanner(const AdoptionOptions& options, const AdoptedIdentity& identity)
      : options_(options),
        identity_(identity),
        config_(identity.config),
        ca_directory_(fs::path{config_.ca_file}.parent_path()) {}

  Result<AdoptedCertificates> run() {
    PREDA_CHECK(choose());
    return std::move(plan_);
  }

 private:
  Result<void> choose() {
    if (!options_.certificate_file.empty()) return use_certificate();
    if (!options_.ca_directory.empty()) return use_named_authority();
    if (options_.creates_ca && is_peer()) return use_cluster_secret();
    const auto local = load_authority(ca_directory_);
    if (local && identity_.is_interrupted)
      return issue(*local, "the CA of the interrupted adoption", true);
    if (!options_.creates_ca && keeps_certificates()) return {};
    if (local) return issue(*local, "the existing CA in " + ca_directory_.string(), true);
    if (options_.creates_ca) return create_authority();
    if (is_peer() || !options_.cluster_secret) return use_cluster_secret();
    if (const auto* authority = authority_of_secret()) {
      if (!had_operator())
        plan_.next_steps.emplace_back(
            "if the machine with ca.key is permanently lost, see `predastore cert restore --help`");
      return issue(*authority, "the CA of the recovery secret", had_operator());
    }
    if (current_authority(identity_.keys.opened, previous_ca()) != nullptr)
      return make_error(ErrorCode::Conflict,
                        "the drives disagree about the current CA. Unmount any drive that missed "
                        "a replacement of the CA or was in other hands, and repeat the command");
    PREDA_CHECK(check_secret_not_needed());
    if (!identity_.is_alone) return unauthorized();
    const auto kept = crypto::CertificateAuthority::load(saved("ca.pem"), saved("ca.key"));
    if (kept) return issue(*kept, "the CA on the drives", true);
    if (identity_.keys.kit.is_secret_saved() && !options_.recovery_key &&
        options_.keyring_file.empty())
      plan_.obstacle = make_error(
          ErrorCode::Unauthorized,
          "the keys of this cluster need its recovery secret. Add --secret-file FILE. Nothing was "
          "changed.\nIf the secret is lost, add --new-ca, which continues without the access keys "
          "and the encrypted objects");
    return create_authority();
  }

  // Anybody can add a CA to the kit on one drive. It therefore counts only if the node's own ca.pem
  // has it, or else most kits.
  const crypto::CertificateAuthority* authority_of_secret() const {
    const kms::OpenKit& kit = identity_.keys.opened;
    std::vector<kms::RecoveryKit> copies = load_kit_copies(config_, {});
    std::erase_if(copies, [this](const kms::RecoveryKit& copy) {
      return copy.record.public_key != identity_.keys.kit.record.public_key;
    });
    const bool has_own_ca = !is_lost_file(config_.ca_file);
    const auto* const newest = has_own_ca ? nullptr : current_authority(kit, previous_ca());
    for (const crypto::CertificateAuthority& each : kit.authorities) {
      if (&each != newest && !crypto::is_signed_by(each.cert_pem(), previous_ca())) continue;
      const auto votes = std::ranges::count_if(copies, [&each](const kms::RecoveryKit& copy) {
        return copy.has_authority(each.cert_pem());
      });
      if (has_own_ca || copies.empty() || 2 * votes > std::ssize(copies)) return &each;
    }
    return nullptr;
  }

  bool is_peer() const { return options_.cluster_secret && !options_.cluster_secret->text.empty(); }
  bool had_operator() const {
    return identity_.is_alone || identity_.saved.empty() || !saved("operator.pem").empty();
  }

  Result<void> use_cluster_secret() {
    PREDA_TRY(const AdoptionVariable variable, options_.cluster_secret);
    const crypto::Secret secret{variable.text};
    PREDA_TRY(const auto derived, derive_authority(secret));
    const std::string source = "the CA of " + variable.name;
    if (crypto::is_signed_by(derived.cert_pem(), previous_ca()))
      return issue(derived, source, true);
    PREDA_TRY(const auto key, crypto::RecoveryKey::parse(variable.text));
    if (options_.creates_ca) {
      plan_.is_new_ca = true;
      plan_.next_steps.emplace_back(
          "repeat this on every peer, and start them. `predastore status` then names the lost "
          "keys");
    } else if (identity_.keys.kit.exists()) {
      PREDA_CHECK(kms::check_secret(identity_.keys.kit, key));
    } else if (derive_cluster_id(secret) !=
               config_.cluster_id) {  // only the first secret yields it
      if (!previous_ca().empty())
        return make_error(ErrorCode::InvalidArgument,
                          variable.name + ": the drives belong to a cluster with another secret");
      plan_.lines.push_back(variable.name +
                            " did not found this cluster, and no ca.pem is left to verify it");
    }
    return issue(derived, source, true);
  }

  // A forgotten variable must not look like a lost key, which gives a single node a new CA.
  Result<void> check_secret_not_needed() const {
    const auto key = crypto::load_key_file(config_.key_file);
    if (key || key.error().code != ErrorCode::Unauthorized) return {};
    const crypto::KeyBundle bundle = crypto::load_bundle(home());
    if (std::ranges::count(bundle.shares, crypto::Sharing::peers, &crypto::KeyShare::sharing) ==
            0 &&
        !crypto::needs_recovery_secret(home()))
      return {};
    return make_error(
        ErrorCode::Unauthorized,
        fmt::format(
            "{} is encrypted with the cluster secret. Set "
            "PREDASTORE_CLUSTER_SECRET as for the server. Nothing was changed.\n"
            "If the secret is lost, set a new one and add --new-ca; see the guide \"Recovery\"",
            config_.key_file));
  }

  // An operator may keep the keys on another host. They count as lost only in a directory that
  // was copied from a drive.
  bool keeps_certificates() {
    for (const std::string& file : {config_.ca_file, config_.certificate_file, config_.key_file}) {
      if (is_lost_file(file)) return false;
    }
    if (identity_.is_interrupted &&
        !check_issued_by({previous(config_.certificate_file, ""), previous(config_.key_file, "")},
                         previous_ca()))
      return false;
    if (is_lost_file(ca_directory_ / "operator.pem") ||
        !is_lost_file(ca_directory_ / "operator.key"))
      return true;
    if (identity_.is_alone && !is_lost_file(ca_directory_ / drives::kHomePathFile) &&
        !drives::is_saved_config(config_.path))
      return false;
    plan_.lines.emplace_back(
        "this machine has no operator key. If no other host has ca.key, run `predastore cert "
        "restore` "
        "with the recovery secret, or stop the server and run `predastore node adopt --new-ca`");
    return true;
  }

  Result<void> use_certificate() {
    const fs::path file{options_.certificate_file};
    crypto::CertificatePair pair;
    PREDA_TRY(pair.cert_pem, load_text(file));
    PREDA_TRY(pair.key_pem, crypto::load_key_file(fs::path{file}.replace_extension(".key")));
    const auto holder = crypto::node_of_certificate(pair.cert_pem);
    if (!holder || *holder != config_.node_id)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("{} is not a certificate of node {}. Create one with `{}`",
                                    file.string(), config_.node_name, issue_command(own())));
    const auto supplied = load_text(file.parent_path() / "ca.pem");
    const std::string ca_pem = supplied ? *supplied : previous_ca();
    if (const Result<void> valid = check_issued_by(pair, ca_pem); !valid)
      return make_error(
          ErrorCode::InvalidArgument,
          fmt::format(
              "cannot use {}: {}. Copy its key and the ca.pem of its CA into the same directory",
              file.string(), valid.error().detail));
    plan_.lines.push_back("the node certificate is " + file.string());
    install(pair, ca_pem);
    return {};
  }

  Result<void> use_named_authority() {
    const std::string& directory = options_.ca_directory;
    PREDA_TRY(const auto authority, load_authority(directory));
    if (authority.cert_pem() != previous_ca() &&
        !crypto::names_cluster(authority.cert_pem(), config_.cluster_id))
      return make_error(ErrorCode::InvalidArgument,
                        directory + " has the CA of another cluster. Check --ca");
    if (!options_.creates_ca && !previous_ca().empty() &&
        !crypto::is_signed_by(authority.cert_pem(), previous_ca()))
      return make_error(ErrorCode::InvalidArgument,
                        directory +
                            " has a CA that this node no longer or not yet trusts. Use the "
                            "current CA or --secret-file. If the cluster has changed to this CA "
                            "while the node was down, add --new-ca");
    // The next start deletes the drives' copies of a key that the node does not have.
    const bool installs_key = authority.key_pem() == saved("ca.key");
    if (!installs_key)
      plan_.next_steps.push_back(fmt::format(
          "keep {}/ca.key, which is not copied: `node token --ca` needs it", directory));
    return issue(authority, "the CA in " + directory, installs_key);
  }

  Result<void> create_authority() {
    PREDA_TRY(const auto authority, crypto::CertificateAuthority::create(config_.cluster_id));
    plan_.is_new_ca = true;
    plan_.next_steps.emplace_back(
        identity_.keys.kit.exists()
            ? "when the node runs, enter the recovery secret in `predastore secret confirm`. If it "
              "is lost, see \"The secret is lost\" in the guide \"Recovery\""
            : "when the node runs, protect the new CA with `predastore secret create`");
    return issue(authority, "a new CA", true);
  }

  Result<void> issue(const crypto::CertificateAuthority& authority, const std::string& source,
                     bool installs_key) {
    PREDA_TRY(const auto pair, authority.issue(config_.node_id, {host_of(own()), "localhost"}));
    if (installs_key) plan_.files["ca.key"] = authority.key_pem();
    if (installs_key || had_operator()) {
      PREDA_TRY(const auto person,
                authority.issue(crypto::Role::operating, recovered_operator_name()));
      plan_.files["operator.pem"] = person.cert_pem;
      plan_.files["operator.key"] = person.key_pem;
    }
    plan_.lines.push_back("the certificates are issued by " + source);
    install(pair, authority.cert_pem());
    if (!options_.creates_ca || is_peer()) return {};
    for (const node::NodeEntry& other : config_.nodes) {
      if (other.id == config_.node_id) continue;
      plan_.next_steps.push_back(
          fmt::format("unless {0} has this CA, run `{1}`, copy {0}.pem, {0}.key and ca.pem to {0}, "
                      "stop it, and "
                      "run `predastore node adopt --certificate {0}.pem` there",
                      other.name, issue_command(other)));
    }
    return {};
  }

  void install(const crypto::CertificatePair& pair, const std::string& ca_pem) {
    plan_.files.insert(
        {{"ca.pem", ca_pem}, {"node.pem", pair.cert_pem}, {"node.key", pair.key_pem}});
    if (!check_issued_by(pair, previous_ca())) {
      if (plan_.is_new_ca || !previous_ca().empty())
        plan_.lines.emplace_back(
            "nodes, operators and monitors need certificates of this CA; others are rejected");
      if (!crypto::CertificateAuthority::load(ca_pem, previous(home() + "/ca.key", "")))
        plan_.obsolete = {"ca.key", "operator.key", "operator.pem"};
      std::erase_if(plan_.obsolete,
                    [this](const auto& name) { return plan_.files.contains(name); });
      return;
    }
    const auto lost = crypto::holder_of(previous(config_.certificate_file, "node.pem"));
    const bool is_same_key =
        crypto::check_pair({previous(config_.certificate_file, "node.pem"), pair.key_pem})
            .has_value();
    if (lost && !is_same_key)
      plan_.next_steps.push_back(fmt::format(
          "when the node runs, revoke its previous key as an operator: `predastore cert revoke {}`",
          lost->serial));
    const auto person = crypto::holder_of(previous(home() + "/operator.pem", "operator.pem"));
    if (person && plan_.files.contains("operator.pem"))
      plan_.next_steps.push_back(fmt::format(
          "the previous operator stays valid until `predastore cert revoke {}`. If the lost disk "
          "had ca.key and may be in other hands, replace the CA",
          person->serial));
  }

  // Applies the checks of a self-renewal, which ignore only the expiry.
  Result<void> check_issued_by(const crypto::CertificatePair& pair,
                               const std::string& ca_pem) const {
    PREDA_CHECK(crypto::self_renew(pair, ca_pem, options_.now_ms));
    return {};
  }

  Error unauthorized() const {
    return make_error(
        ErrorCode::Unauthorized,
        fmt::format(
            "node {0} has lost its key, and its drives do not authorize a "
            "machine to join the other nodes. Nothing was changed.\n"
            "If this node has run with a confirmed recovery secret, add --secret-file FILE.\n"
            "Otherwise, on the machine with ca.key, run:\n  {1}\n"
            "Copy {0}.pem, {0}.key and ca.pem to this machine, and add "
            "--certificate {0}.pem to this command.\n"
            "With a backup of ca.key and ca.pem, add --ca DIR instead. With "
            "a peer list, set PREDASTORE_CLUSTER_SECRET.\n"
            "If ca.key is lost, add --new-ca on one node. Every other node "
            "then needs a new certificate and a restart",
            config_.node_name, issue_command(own())));
  }

  std::string issue_command(const node::NodeEntry& entry) const {
    return fmt::format("predastore cert issue --ca {} --node-id {:016x} --host {} --out {}",
                       shell_word(home()), entry.id.value(), host_of(entry),
                       shell_word(entry.name));
  }
  static std::string host_of(const node::NodeEntry& entry) {
    const auto address = parse_host_port(entry.cluster_address);
    return address ? address->host : "localhost";
  }
  const node::NodeEntry& own() const {
    return *std::ranges::find(config_.nodes, config_.node_id, &node::NodeEntry::id);
  }
  std::string home() const { return fs::path{config_.path}.parent_path(); }
  std::string saved(const char* name) const {
    return identity_.saved.contains(name) ? identity_.saved.at(name) : std::string{};
  }
  std::string previous(const std::string& path, const char* saved_name) const {
    const auto text = crypto::load_key_file(path);
    return text ? *text : saved(saved_name);
  }
  std::string previous_ca() const { return previous(config_.ca_file, "ca.pem"); }

  const AdoptionOptions& options_;
  const AdoptedIdentity& identity_;
  const node::Config& config_;
  fs::path ca_directory_;
  AdoptedCertificates plan_;
};

}  // namespace

Result<AdoptedCertificates> plan_certificates(const AdoptionOptions& options,
                                              const AdoptedIdentity& identity) {
  return CertificatePlanner{options, identity}.run();
}

}  // namespace predastore::procedures
