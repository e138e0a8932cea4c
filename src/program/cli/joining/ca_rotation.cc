#include "cli/joining/ca_rotation.h"

#include <fmt/format.h>

#include <filesystem>
#include <map>
#include <set>

#include "base/host_port.h"
#include "base/text.h"
#include "cli/cluster/admin_client.h"
#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/installed.h"
#include "cli/joining/ca_files.h"
#include "cli/joining/node_add.h"
#include "cli/server/server_settings.h"
#include "cluster/members/members_file.h"
#include "crypto/key_files.h"
#include "crypto/self_renewal.h"
#include "crypto/trust.h"
#include "drives/drive_edit.h"
#include "env/host.h"
#include "env/run_task.h"
#include "http/client.h"

namespace predastore::cli {
namespace {

constexpr Duration kCaReloadWait = 10s;  // a node reads its files every 2 s

struct CaRotationOptions {
  std::string step;
  std::string ca_directory;
  std::string certificate_file;
  std::string config_file;
  std::vector<std::string> skipped;
};

// With TLS 1.3, only a response proves that the server has accepted the client's certificate.
Task<Result<void>> probe_admin_port(Environment env, node::NodeEntry node,
                                    http::TlsClientOptions tls) {
  PREDA_CO_TRY(const HostPort at, parse_host_port(node.admin_address));
  tls.verify_name = false;
  tls.node = node.id;
  http::ClientOptions options;
  options.connect_timeout = 3s;
  options.idle_timeout = 10s;
  options.tls = std::move(tls);
  PREDA_CO_TRY(const auto client,
               co_await http::Client::connect(env, at.host, at.port, std::move(options)));
  http::RequestHead head;
  head.target = "/";
  Buffer body;
  PREDA_CO_CHECK(co_await client->fetch(std::move(head), std::move(body), 65'536));
  co_return Result<void>{};
}

// Returns the nodes that fail, with the reasons. A node may be listed with several addresses.
Task<std::string> probe_members(Environment env, std::vector<node::NodeEntry> nodes,
                                http::TlsClientOptions tls) {
  const Instant deadline = env.clock.now() + kCaReloadWait;
  std::set<NodeId> passed;
  for (;;) {
    const bool is_last = env.clock.now() >= deadline;
    std::map<NodeId, std::string> failures;
    for (const node::NodeEntry& node : nodes) {
      if (passed.contains(node.id)) continue;
      const Result<void> probed = co_await probe_admin_port(env, node, tls);
      if (probed)
        passed.insert(node.id);
      else
        failures[node.id] = fmt::format("  {}: {}\n", node.name, probed.error().detail);
    }
    std::string text;
    for (const auto& [id, line] : failures) text += passed.contains(id) ? "" : line;
    if (text.empty() || is_last) co_return text;
    co_await sleep_for(env.clock, 500ms);
  }
}

class CaRotation {
 public:
  explicit CaRotation(const CaRotationOptions& options) : options_(options) {}

  Result<void> run() {
    PREDA_CHECK(load());
    if (options_.step == "trust") return trust();
    if (!crypto::is_signed_by(new_ca_, trusted_)) return step_missing("trust");
    return options_.step == "switch" ? switch_keys() : finish();
  }

 private:
  Result<void> load() {
    Variables variables = Variables::of_process();
    PREDA_TRY(const auto peers, load_peer_hosts(variables));
    if (!peers.empty())
      return make_error(ErrorCode::Conflict,
                        "with PREDASTORE_PEERS, the CA is derived from the cluster secret. Replace "
                        "that secret instead, starting with PREDASTORE_CLUSTER_SECRET_NEXT");
    std::string path = options_.config_file;
    if (path.empty()) path = config_from_environment().value_or(kInstalledConfig);
    PREDA_TRY(auto file, drives::ConfigFile::load(path));
    config_ = std::move(file.config);
    PREDA_TRY(trusted_, load_text(config_.ca_file));
    const auto supplied = load_text(options_.ca_directory + "/ca.pem");
    const auto all = crypto::split_certificates(supplied ? *supplied : "");
    if (all.size() != 1 || !crypto::is_signed_by(all[0], all[0]) ||
        !crypto::names_cluster(all[0], config_.cluster_id))
      return make_error(
          ErrorCode::InvalidArgument,
          fmt::format("{}/ca.pem is not a single CA of this cluster. Create one for "
                      "all nodes with `predastore cert init --ca DIR --cluster-id {}`",
                      options_.ca_directory, to_hex(config_.cluster_id.span())));
    new_ca_ = all[0];
    for (const std::string& ca : crypto::split_certificates(trusted_)) {
      if (!crypto::is_signed_by(ca, new_ca_)) old_cas_ += ca;
    }
    return {};
  }

  Result<void> trust() const {
    if (old_cas_.empty())
      return make_error(ErrorCode::Conflict, "the node already uses only this CA. Check --ca");
    if (!crypto::is_signed_by(new_ca_, trusted_)) {
      PREDA_CHECK(replace_file(config_.ca_file, old_cas_ + new_ca_));
    }
    fmt::print(
        "added the new CA to {}\nnext, after this step on every node: `predastore cert rotate "
        "switch`\n",
        config_.ca_file);
    return {};
  }

  // An old certificate never authorizes a new one: the operator supplies it, or the new CA's key.
  Result<void> switch_keys() {
    const auto authority = load_authority(options_.ca_directory);
    for (const char* const name : {"ca.key", "operator.key"}) {
      std::error_code error;
      if (!authority && std::filesystem::exists(beside_ca(config_, name), error))
        return make_error(ErrorCode::Conflict,
                          fmt::format("cannot replace {} without the new CA's key: {}",
                                      beside_ca(config_, name), authority.error().detail));
    }
    const bool issues = authority && options_.certificate_file.empty();
    PREDA_TRY(const auto pair, issues ? issue_for_node(config_, *authority) : load_supplied());
    PREDA_CHECK(check_members(pair, trusted_, "trust"));
    PREDA_CHECK(install_node_pair(config_, pair));
    if (authority) {
      PREDA_CHECK(install_authority(config_, *authority));
    }
    PREDA_CHECK(replace_file(config_.ca_file, new_ca_ + old_cas_));
    fmt::print(
        "installed a new key and certificate for node {}\nnext, after this step on every node: "
        "`predastore cert rotate finish`\n",
        config_.node_name);
    return {};
  }

  Result<void> finish() {
    crypto::CertificatePair pair;
    PREDA_TRY(pair.cert_pem, load_text(config_.certificate_file));
    PREDA_TRY(pair.key_pem, crypto::load_key_file(config_.key_file));
    if (!crypto::is_signed_by(pair.cert_pem, new_ca_) || !trusted_.starts_with(new_ca_))
      return step_missing("switch");
    PREDA_CHECK(check_members(pair, new_ca_, "switch"));
    PREDA_CHECK(replace_file(config_.ca_file, new_ca_));
    fmt::print(
        "removed the old CA from {}\nThe node closes the connections of old certificates "
        "within seconds\n",
        config_.ca_file);
    return {};
  }

  Result<crypto::CertificatePair> load_supplied() const {
    if (std::filesystem::path file{options_.certificate_file}; !file.empty()) {
      crypto::CertificatePair pair;
      PREDA_TRY(pair.cert_pem, load_text(file));
      PREDA_TRY(pair.key_pem, crypto::load_key_file(file.replace_extension(".key")));
      const auto node = crypto::node_of_certificate(pair.cert_pem);
      if (node && *node == config_.node_id && crypto::self_renew(pair, new_ca_, wall_now_ms()))
        return pair;
    }
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("node {0} needs a certificate of the new CA. Run `predastore cert "
                    "issue --dir DIR --node-id {1:016x} --host HOST --out {0}`, copy "
                    "both files here, and pass --certificate {0}.pem",
                    config_.node_name, config_.node_id.value()));
  }

  // Connects to every member as this node will after the step.
  Result<void> check_members(const crypto::CertificatePair& identity, const std::string& ca_pem,
                             const char* previous_step) {
    std::vector<node::NodeEntry> nodes = load_known_nodes(host_, config_);
    cluster::MembersFile file{host_.files, config_.cluster_id, config_.path};
    const std::vector<node::NodeEntry> members = run_until_done(host_.loop, file.load());
    std::erase_if(nodes, [&](const node::NodeEntry& node) {
      const bool is_removed =
          !members.empty() && std::ranges::count(members, node.id, &node::NodeEntry::id) == 0;
      return is_removed || std::ranges::count(options_.skipped, node.name) > 0;
    });
    http::TlsClientOptions tls;
    tls.ca_pem = ca_pem;
    tls.identity = identity;
    const std::string failures =
        run_until_done(host_.loop, probe_members(host_.environment(), nodes, tls));
    if (failures.empty()) return {};
    return make_error(
        ErrorCode::Conflict,
        fmt::format("nothing was changed, because these nodes are not ready:\n{}Run "
                    "`predastore cert rotate {}` there. If a node is down, pass --skip NAME",
                    failures, previous_step));
  }

  static Error step_missing(const char* step) {
    return make_error(ErrorCode::Conflict,
                      fmt::format("run `predastore cert rotate {}` on this node first", step));
  }

  const CaRotationOptions& options_;
  ProductionHost host_{1};
  node::Config config_;
  std::string trusted_;  // the node's ca.pem
  std::string new_ca_;
  std::string old_cas_;
};

}  // namespace

void add_ca_rotation_command(Command& cert) {
  Command rotate = cert.command("rotate", "Move this machine's node to a new CA while it runs");
  auto& options = rotate.state<CaRotationOptions>();
  rotate.option("STEP", options.step, "Step to run; complete it on all nodes before the next one")
      .one_of({"trust", "switch", "finish"})
      .required();
  rotate
      .option("--ca", options.ca_directory,
              "Read the new ca.pem, and any ca.key, from this directory")
      .required();
  rotate.option("--certificate", options.certificate_file,
                "Switch to this node certificate and its .key file, instead of using ca.key");
  rotate.option("--config", options.config_file, "Use the node with this configuration file");
  rotate.option("--skip", options.skipped,
                "Do not check this node, which is down; can be repeated");
  rotate.runs([&options] {
    const Result<void> done = CaRotation{options}.run();
    return done ? kExitOk : fail(kExitFailed, done.error().detail);
  });
}

}  // namespace predastore::cli
