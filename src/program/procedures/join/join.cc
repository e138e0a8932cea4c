#include "procedures/join/join.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "crypto/sealed.h"
#include "env/directory_lock.h"
#include "procedures/node_files.h"

namespace predastore::procedures {
namespace {

constexpr const char* kClaimFile = "joining";           // "<token> <machine>"
constexpr const char* kOlderClaimFile = "joining.new";  // the temporary file of older releases
constexpr const char* kJoinedConfig = "predastore.toml";
constexpr const char* kPendingConfig = "predastore.toml.joining";
constexpr std::array kAttemptFiles = {"node.pem",      "node.key",     "ca.pem",
                                      "root_key.toml", kPendingConfig, kOlderClaimFile};

std::string join_path(const JoinPlan& plan, const char* name) {
  return plan.directory + "/" + name;
}

// Older releases stored the number next to the directory.
std::optional<std::string> load_machine(ConfigFiles& disk, const JoinPlan& plan) {
  const std::string prefix = plan.token.number + " ";
  for (const std::string& directory : {plan.directory, plan.directory + ".joining"}) {
    const auto text = disk.load(directory + "/" + kClaimFile);
    if (text && text->starts_with(prefix) && text->size() == prefix.size() + plan.machine.size())
      return text->substr(prefix.size());
  }
  return std::nullopt;
}

bool is_node_of_token(ConfigFiles& disk, const JoinPlan& plan) {
  const auto certificate = disk.load(join_path(plan, "node.pem"));
  const auto id = crypto::node_of_certificate(certificate ? *certificate : "");
  return id && *id == plan.token.node.id;
}

Result<void> check_directory(ConfigFiles& disk, const JoinPlan& plan) {
  std::vector<std::string> expected{kClaimFile, kOlderClaimFile};
  // The join of another token may have completed. Its key is then the only one of a member.
  const bool is_unfinished =
      load_machine(disk, plan) || disk.exists(join_path(plan, kPendingConfig));
  if (is_unfinished && disk.exists(join_path(plan, kClaimFile)))
    expected.insert(expected.end(), kAttemptFiles.begin(), kAttemptFiles.end());
  PREDA_TRY(const std::string other, find_unexpected_entry(disk, plan.directory, expected));
  if (other.empty()) return {};
  return make_error(ErrorCode::AlreadyExists,
                    fmt::format("{} is not empty. Use an empty or new directory. To reuse the "
                                "drives of a removed node, also pass --drives-of",
                                plan.directory));
}

Result<void> remove_attempt_files(ConfigFiles& disk, const JoinPlan& plan) {
  for (const char* const name : kAttemptFiles) {
    PREDA_CHECK(disk.remove(join_path(plan, name)));
  }
  return {};
}

// The machine number comes first: once the cluster has stored it, no other number can join.
Result<void> write_attempt(ConfigFiles& disk, const JoinPlan& plan) {
  const JoinToken& token = plan.token;
  PREDA_CHECK(
      disk.replace(join_path(plan, kClaimFile), token.number + " " + plan.machine, kPrivateFile));
  PREDA_CHECK(remove_attempt_files(disk, plan));
  NodeFiles files;
  files.cluster = token.cluster;
  files.node = token.node;
  files.others = peers_of(token.node, token.peers);
  files.rs = token.rs;
  files.is_rs_automatic = token.is_rs_automatic;
  files.data_dir = plan.data_dir;
  files.region = token.region;
  files.certificate = token.certificate;
  files.ca_pem = token.ca_pem;
  files.needs_root_key = token.seal_key.empty();
  if (files.needs_root_key) files.root_key = root_key_text(token.root_key);
  files.config_name = kPendingConfig;
  files.drives = plan.drives;
  return write_node_files(disk, plan.directory, files);
}

// A failed attempt is removed only if the cluster cannot have stored its machine number.
Result<std::string> claim_token(ConfigFiles& disk, JoinSite& site, const JoinPlan& plan,
                                bool is_resumed) {
  const std::string config_file = join_path(plan, kPendingConfig);
  Result<void> prepared = write_attempt(disk, plan);
  if (prepared) prepared = site.prepare();
  Result<std::string> sealed =
      prepared ? site.claim(config_file, plan.machine) : Result<std::string>{prepared.error()};
  if (sealed) return sealed;
  if (sealed.error().code == ErrorCode::Unavailable)
    sealed.error().detail +=
        "\nThe token stays valid until it expires. Repeat the command when the cluster is "
        "available";
  if (prepared && sealed.error().code == ErrorCode::Internal) {
    sealed.error().detail += "\nrepeat the command to resume the join in " + plan.directory;
  } else if (!is_resumed && remove_attempt_files(disk, plan)) {
    (void)disk.remove(join_path(plan, kClaimFile));
  }
  return sealed;
}

// The node's own certificate and key replace those of the token.
Result<void> install_identity(ConfigFiles& disk, const JoinPlan& plan, const std::string& sealed) {
  if (plan.token.seal_key.empty()) return {};
  if (sealed.empty())
    return make_error(
        ErrorCode::Internal,
        "the cluster has no certificate for this node. Remove the node and create a new token");
  PREDA_TRY(const std::string opened, crypto::unseal(plan.token.seal_key, sealed));
  const std::size_t key_at = std::min(opened.find("-----BEGIN PRIVATE KEY"), opened.size());
  PREDA_CHECK(disk.replace(join_path(plan, "node.key"), opened.substr(key_at), kPrivateFile));
  return disk.replace(join_path(plan, "node.pem"), opened.substr(0, key_at), kPublicFile);
}

Result<void> join_locked(ConfigFiles& disk, JoinSite& site, JoinPlan plan) {
  const std::optional<std::string> earlier = load_machine(disk, plan);
  if (earlier) plan.machine = *earlier;
  const std::string config_file = join_path(plan, kJoinedConfig);
  if (!disk.exists(config_file)) {
    PREDA_CHECK(check_directory(disk, plan));
    PREDA_CHECK(site.check());
    PREDA_TRY(const std::string sealed, claim_token(disk, site, plan, earlier.has_value()));
    PREDA_CHECK(install_identity(disk, plan, sealed));
    PREDA_CHECK(site.take_drives());
    PREDA_CHECK(disk.move(join_path(plan, kPendingConfig), config_file));
  } else if (earlier && is_node_of_token(disk, plan)) {
    PREDA_CHECK(disk.sync_directory(plan.directory));
  } else {
    return make_error(
        ErrorCode::AlreadyExists,
        fmt::format("{} already contains a node. Start that node, or choose another directory. "
                    "If the node was created by mistake, see \"Reset a machine\" in the manual",
                    plan.directory));
  }
  if (!plan.token.seal_key.empty()) site.confirm(config_file, plan.machine);
  return {};
}

}  // namespace

Result<void> join_cluster(ConfigFiles& disk, JoinSite& site, const JoinPlan& plan) {
  const bool creates_directory = !disk.exists(plan.directory);
  PREDA_CHECK(disk.create_directories(plan.directory));
  PREDA_TRY(const Descriptor lock, lock_for_setup(disk, plan.directory));
  Result<void> joined = join_locked(disk, site, plan);
  if (!joined && creates_directory) (void)disk.remove(plan.directory);  // only if it is empty
  return joined;
}

Result<void> finish_join(ConfigFiles& disk, const std::string& directory) {
  return disk.remove(directory + "/" + kClaimFile);
}

}  // namespace predastore::procedures
