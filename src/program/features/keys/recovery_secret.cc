#include "features/keys/recovery_secret.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "admin/api/recovery_secret.h"
#include "base/text.h"
#include "drives/node_saver.h"
#include "env/blocking.h"
#include "env/disk_identity.h"
#include "kms/recovery/kit_keeper.h"
#include "meta/settings.h"

namespace predastore::features {
namespace {

// The public key of a secret that may be lost.
constexpr meta::Setting<std::string> kUnprovenSecret{"kms/unproven_secret"};
// By the public key that stayed in effect, or "none": the local file of a secret that did not.
constexpr meta::Setting<std::string> kDeclinedSecret{"kms/declined_secret/"};
// In settings::kRecoveryNode, instead of a public key.
constexpr const char* kKeepsShares = "shares";
constexpr std::size_t kLocalFileMaxBytes = 4096;

constexpr cluster::Advice kUnprovenSecretAdvice{
    "recovery_secret",
    "If you have the secret, enter it in `predastore secret confirm`. Otherwise replace it.",
    "secret create --replace"};
constexpr cluster::Advice kCreateSecretAdvice{
    "recovery_secret",
    "Create the recovery secret unless you have one, and keep it away from the nodes. It takes "
    "effect with `predastore secret confirm FILE`.",
    "secret create"};
constexpr cluster::Advice kLocalSecretAdvice{
    "recovery_secret",
    "Save the secret away from the nodes, enter that copy, and delete the file. If the file is "
    "lost, run `predastore secret create --replace`.",
    "secret confirm"};
constexpr cluster::Advice kVanishedSecretAdvice{
    "recovery_secret",
    "If you still have that secret, save it away from the nodes, and enter it in `predastore "
    "secret confirm`. Otherwise replace it.",
    "secret create --replace"};
constexpr cluster::Advice kSecretOnNodeAdvice{
    "secret_on_node",
    "Make sure that you have a copy of the secret away from the nodes. Then move the file off the "
    "disks of the node's drives and configuration, and restart the node with the new path."};
constexpr cluster::Advice kDeclinedSecretAdvice{
    "recovery_secret",
    "Save the new secret away from the nodes, enter that copy, and delete the file. To keep the "
    "current secret, enter that one instead.",
    "secret confirm --replace"};
constexpr cluster::Advice kKeepsSharesAdvice{
    "recovery_incomplete",
    "Set PREDASTORE_RECOVERY_SECRET_FILE for every start of the node, which keeps all keys "
    "encrypted. Or accept plaintext keys on that disk: run `predastore secret confirm "
    "--decrypt-keys` on the node."};
constexpr cluster::Advice kReplacedVariableAdvice{
    "recovery_incomplete", "Restart the node with the new secret in PREDASTORE_RECOVERY_SECRET."};
constexpr cluster::Advice kConfirmPeerSecretAdvice{
    "recovery_secret", "Save the cluster secret away from the nodes, and enter that copy.",
    "secret confirm"};
constexpr cluster::Advice kSecretLacksCaAdvice{
    "recovery_incomplete",
    "Enter the secret as root on the machine with ca.key. If that key is lost, replace the CA.",
    "secret confirm"};
constexpr cluster::Advice kSecretPendingAdvice{
    "recovery_incomplete",
    "A running node needs about a minute, and free space on every drive. Start or remove any node "
    "that is down. Keep any previous secret until then."};
constexpr cluster::Advice kReplacedPeerSecretAdvice{
    "recovery_incomplete",
    "Restart each peer with the new secret. To keep the old one, enter it in `predastore secret "
    "confirm --replace --force`."};

struct SecretParts {
  const Host& host;
  Shared& shared;
  bool may_decrypt_home = false;  // the operator's consent, which ends with the process
};
using SecretCall = admin::FeatureCall<SecretParts>;

// A location without a drive is trusted like the configuration.
std::vector<kms::KeyringLocation> kit_locations(const Host& host) {
  using Role = kms::KeyringLocation::Role;
  const node::Config& config = host.options.config;
  const Role role = config.read_only_reason.empty() ? Role::writable : Role::read_only;
  std::vector<kms::KeyringLocation> locations;
  if (!config.path.empty() && !drives::is_saved_config(config.path)) {
    std::filesystem::path path{drives::absolute_path(config.path)};
    locations.push_back({path.replace_filename(kms::kKitFile), role, &host.env.files, config.path});
  }
  for (const shard::DriveInfo& drive : host.drives.drives()) {
    if (drive.state == shard::DriveState::failed) continue;
    kms::KeyringLocation& copy = locations.emplace_back();
    copy.drive = drives::absolute_path(drive.directory);
    copy.path = copy.drive + drives::kSavedDirectory + "/" + kms::kKitFile;
    copy.role = role;
    copy.anchor = copy.drive + "/drive.id";
    copy.access = host.drives.access_of(drive.id);
    copy.files = copy.access ? &copy.access->files() : &host.env.files;
  }
  return locations;
}

bool reports_recovery_secret(const Host& host, const Shared& shared) {
  const node::Config& config = host.options.config;
  if (!config.is_saved_on_drives) return false;
  return shared.recovery->kit().exists() || !is_demo_node(config);
}

// The public key of the variable that encrypts the home directory, or empty. A replaced secret
// counts only if the directory already depends on it.
std::string locking_key(const SecretParts& parts) {
  const node::Config& config = parts.host.options.config;
  const std::string& supplied = config.startup.supplied_public_key;
  if (parts.may_decrypt_home || !config.startup.bundle_key_id.empty() ||
      !drives::is_home_on_data_disk(config))
    return {};
  const bool is_current = supplied == parts.shared.recovery->kit().record.public_key;
  return is_current || parts.host.saver.bundle().locks_home ? supplied : "";
}

// The shares of an older cluster also encrypt the home directory. A drive key alone would not.
bool keeps_shares(const SecretParts& parts) {
  const drives::BundleKeeper& bundle = parts.host.saver.bundle();
  return !bundle.has_drive_key() && bundle.public_keys.empty() && bundle.has_encrypted_home() &&
         parts.host.options.config.startup.bundle_key_id.empty() && !parts.may_decrypt_home &&
         locking_key(parts).empty();
}

// The files must open with the secret in the node's environment, and with the one that replaces it.
std::vector<std::string> recipients_of_drive_key(const SecretParts& parts) {
  const kms::RecoveryRecord& record = parts.shared.recovery->kit().record;
  const std::string& peer = parts.host.options.config.startup.recovery_public_key;
  const std::string locking = locking_key(parts);
  const std::string& own = locking.empty() ? peer : locking;
  if (own.empty() || own == record.public_key) return {record.public_key};
  if (locking.empty() && !record.has_replaced(own)) return {own};  // it is about to be confirmed
  return {own, record.public_key};
}

void instruct_saver(const SecretParts* parts) {
  if (!parts->host.options.config.is_saved_on_drives) return;
  const kms::KitKeeper& keeper = *parts->shared.recovery;
  if (keeper.kit().is_secret_saved()) {
    if (keeps_shares(*parts)) return;
    const bool locks_home = !locking_key(*parts).empty();
    parts->host.saver.set_public_keys(recipients_of_drive_key(*parts), locks_home);
  } else if (keeper.is_new_cluster() == true) {
    parts->host.saver.set_policy(drives::BundlePolicy::awaits_secret);
  }
}

std::string state_of_drives(const SecretParts* parts) {
  const kms::KitKeeper& keeper = *parts->shared.recovery;
  const std::string& current = keeper.kit().record.public_key;
  if (!parts->host.options.config.is_saved_on_drives) return current;
  if (keeps_shares(*parts)) return kKeepsShares;
  return keeper.problem().empty() && parts->host.saver.bundle().is_protected_by(current) ? current
                                                                                         : "";
}

std::string declined_id(const kms::RecoveryKit& kit) {
  return kit.exists() ? kit.record.public_key : "none";
}

Task<Result<api::RecoverySecret>> describe_secret(const SecretParts* parts, kms::RecoveryKit kit,
                                                  Instant deadline) {
  api::RecoverySecret body;
  const std::string text = kms::encode_kit(kit);
  body.kit = to_base64(as_bytes(text));
  body.peer_public_key = parts->host.options.config.startup.recovery_public_key;
  const node::Config& config = parts->host.options.config;
  std::vector<std::string>& with_shares = body.nodes_with_shares.emplace();
  if (keeps_shares(*parts)) with_shares.push_back(config.node_name);
  if (!kit.exists()) co_return body;
  const std::string ca_pem = co_await parts->shared.recovery->load_ca_certificate();
  body.has_ca = ca_pem.empty() || kit.has_authority(ca_pem);
  PREDA_CO_TRY(const auto members, co_await kms::fetch_members(&parts->host.meta, deadline));
  PREDA_CO_TRY(const auto reports,
               co_await meta::settings::kRecoveryNode.list(parts->host.meta, deadline));
  for (const NodeRecord& member : members) {
    const std::pair done{meta::settings::id_of(member.node), kit.record.public_key};
    if (std::ranges::count(reports, done) == 0) body.pending_nodes.push_back(member.name);
    const std::pair waits{done.first, std::string{kKeepsShares}};
    if (member.node != config.node_id && std::ranges::count(reports, waits) > 0)
      with_shares.push_back(member.name);
  }
  std::ranges::sort(with_shares);
  std::ranges::sort(body.pending_nodes);
  co_return body;
}

void warn_of_nodes(const SecretParts& parts, const kms::RecoveryRecord& record,
                   api::RecoverySecret state, FeatureHealth& health) {
  const node::Config& config = parts.host.options.config;
  if (!state.has_ca)
    health.add_warning(kSecretLacksCaAdvice, "the recovery secret does not restore the CA");
  for (const std::string& name : state.nodes_with_shares.value_or(std::vector<std::string>{})) {
    std::erase(state.pending_nodes, name);
    health.add_warning(
        kKeepsSharesAdvice,
        fmt::format("the drives of {} keep their key shares, because the recovery secret would "
                    "decrypt the key files on the disk of its configuration",
                    name));
  }
  if (!state.pending_nodes.empty())
    health.add_warning(kSecretPendingAdvice,
                       fmt::format("the drives of {} do not use the recovery secret yet",
                                   fmt::join(state.pending_nodes, ", ")));
  if (record.has_replaced(config.startup.recovery_public_key))
    health.add_warning(
        kReplacedPeerSecretAdvice,
        fmt::format("node {} runs with a replaced cluster secret", config.node_name));
  if (record.has_replaced(locking_key(parts)))
    health.add_warning(
        kReplacedVariableAdvice,
        fmt::format("node {} runs with a replaced recovery secret, which still opens its drives",
                    config.node_name));
}

// The file of the variable, if it shares a disk with one of `paths`. Otherwise empty. Blocks.
std::string find_secret_among(const std::string& named, const std::vector<std::string>& paths) {
  // As for every variable, a relative path may be the name of a Docker secret.
  const std::filesystem::path mounted = std::filesystem::path{"/run/secrets"} / named;
  std::error_code error;
  const std::string file = std::filesystem::exists(mounted, error) ? mounted.string() : named;
  const std::uint64_t disk = identify_disk(file).disk;
  for (const std::string& path : paths) {
    if (disk != 0 && identify_disk(path).disk == disk) return drives::absolute_path(file);
  }
  return {};
}

// No confirmation ends this warning, because the file is the risk.
Task<void> warn_of_startup_file(const Host* host, FeatureHealth* health) {
  const std::string variable = fmt::format("{}_FILE", crypto::kRecoverySecretVariable);
  const char* const value = std::getenv(variable.c_str());
  const std::string named{value != nullptr ? value : ""};
  if (named.empty()) co_return;
  const node::Config& config = host->options.config;
  std::vector<std::string> paths{config.path, config.data_dir};
  for (const shard::DriveInfo& drive : host->drives.drives()) {
    if (drive.state != shard::DriveState::failed) paths.push_back(drive.directory);
  }
  auto search = [named, paths] { return find_secret_among(named, paths); };
  const std::string file = co_await run_blocking(host->env.blocking, std::move(search));
  if (file.empty()) co_return;
  health->add_warning(
      kSecretOnNodeAdvice,
      fmt::format("{} of node {} is {}, on a disk of that node. A thief of that disk gets the "
                  "recovery secret, and its failure destroys that copy",
                  variable, config.node_name, file),
      {.node = config.node_name});
}

// The only known copy of a secret is `file`. It may also be on another node, or hidden from this
// process, so its absence proves nothing.
Task<void> warn_of_local_secret(const Host* host, std::string file, const cluster::Advice* advice,
                                std::string consequence, FeatureHealth* health) {
  auto check = [file] {
    std::error_code error;
    return !std::filesystem::exists(file, error) && !error;
  };
  const bool is_missing = co_await run_blocking(host->env.blocking, std::move(check));
  if (is_missing) {
    health->add_warning(
        kVanishedSecretAdvice,
        fmt::format("the recovery secret from {} may be lost: node {} does not find that file, and "
                    "no saved copy is confirmed. {}",
                    file, host->options.config.node_name, consequence));
    co_return;
  }
  health->add_warning(
      *advice,
      fmt::format("the only known copy of the recovery secret is {}, on a node's own disk. {}",
                  file, consequence));
}

Task<Result<FeatureHealth>> check_recovery_secret(const SecretParts* parts, Instant deadline) {
  FeatureHealth health;
  if (!reports_recovery_secret(parts->host, parts->shared)) co_return health;
  kms::KitKeeper& keeper = *parts->shared.recovery;
  PREDA_CO_TRY(const kms::RecoveryKit kit, co_await keeper.fetch_kit(deadline));
  PREDA_CO_TRY(const auto declined,
               co_await kDeclinedSecret.get(parts->host.meta, deadline, declined_id(kit)));
  co_await warn_of_startup_file(&parts->host, &health);
  if (!kit.is_secret_saved()) {
    if (const auto file = kit.exists() ? kit.record.local_file : declined) {
      std::string consequence =
          "The drives therefore keep their copy of the keys, and stolen drives can reveal them";
      if (!kit.exists()) consequence += ". Backups lack the keys";
      co_await warn_of_local_secret(&parts->host, *file, &kLocalSecretAdvice, consequence, &health);
    } else if (parts->host.options.config.startup.recovery_public_key.empty()) {
      health.add_warning(
          kCreateSecretAdvice,
          "no recovery secret is saved: backups lack the keys, and stolen drives can reveal them");
    } else if (keeper.is_new_cluster() == false) {
      health.add_warning(
          kConfirmPeerSecretAdvice,
          "the cluster secret is not confirmed as the recovery secret, so backups lack the keys");
    }
    co_return health;
  }
  if (declined) {
    const std::string consequence = "The previous secret was therefore NOT replaced by this one";
    co_await warn_of_local_secret(&parts->host, *declined, &kDeclinedSecretAdvice, consequence,
                                  &health);
  }
  PREDA_CO_TRY(const auto unproven, co_await kUnprovenSecret.get(parts->host.meta, deadline));
  if (unproven == kit.record.public_key)
    health.add_warning(
        kUnprovenSecretAdvice,
        "the recovery secret may be lost, because a key that it restores was declared lost. The "
        "drives and new backups still need that secret");
  PREDA_CO_TRY(auto state, co_await describe_secret(parts, kit, deadline));
  warn_of_nodes(*parts, kit.record, std::move(state), health);
  co_return health;
}

Task<Result<api::RecoverySecret>> get_recovery_secret(const SecretCall& call) {
  PREDA_CO_TRY(auto kit, co_await call.feature.shared.recovery->fetch_kit(call.deadline()));
  co_return co_await describe_secret(&call.feature, std::move(kit), call.deadline());
}

Result<kms::SecretConfirmation> parse_confirmation(const api::ConfirmSecret& request) {
  PREDA_CHECK(crypto::wrap_for(request.public_key, crypto::Secret{"trial"}, "trial"));
  const std::string bytes = from_hex(request.public_key).value_or("");
  kms::SecretConfirmation wanted{to_hex(as_bytes(bytes)), request.expected,
                                 kms::KitItem::decode(request.ca), request.force};
  const auto& ca = wanted.authority;
  if (request.ca.empty()) {
    wanted.authority.reset();
  } else if (!ca || !ca->id.starts_with("ca-") || !kms::check_key_name(ca->id) ||
             !ca->name.empty() || ca->certificate.empty()) {
    return make_error(ErrorCode::InvalidArgument, "\"ca\" is not a wrapped CA");
  }
  if (request.local_file &&
      (request.local_file->empty() || request.local_file->size() > kLocalFileMaxBytes ||
       request.saved == true || request.decrypt_node))
    return make_error(ErrorCode::InvalidArgument,
                      "\"local_file\" must be a path, and excludes \"saved\" and \"decrypt_node\"");
  wanted.local_file = request.local_file;
  wanted.is_saved = request.saved == true;
  return wanted;
}

// A secret that may be lost with a disk of the node never replaces one that is saved.
Task<Result<bool>> is_declined(const SecretCall& call, const kms::SecretConfirmation* wanted,
                               const kms::RecoveryKit* kit) {
  if (!wanted->local_file || wanted->public_key == kit->record.public_key) co_return false;
  if (kit->is_secret_saved()) co_return true;
  PREDA_CO_TRY(const bool is_reached,
               co_await call.meta.has_reached(feature::kLocalSecret, call.deadline()));
  co_return !is_reached;
}

Task<Result<api::RecoverySecret>> confirm_recovery_secret(const SecretCall& call,
                                                          api::ConfirmSecret request) {
  const node::Config& config = call.feature.host.options.config;
  kms::KitKeeper& keeper = *call.feature.shared.recovery;
  PREDA_CO_TRY(kms::SecretConfirmation wanted, parse_confirmation(request));
  if (request.decrypt_node && request.decrypt_node != config.node_name)
    co_return make_error(ErrorCode::Conflict,
                         fmt::format("the request reached node {}, which can decrypt only its own "
                                     "key files. Start node {}, and repeat the command there",
                                     config.node_name, *request.decrypt_node));
  // The drives of a peer open with its cluster secret until it starts with another one.
  if (!config.startup.recovery_public_key.empty()) wanted.local_file.reset();
  PREDA_CO_TRY(const kms::RecoveryKit kit, co_await keeper.fetch_kit(call.deadline()));
  PREDA_CO_TRY(const bool declines, co_await is_declined(call, &wanted, &kit));
  const std::string id = declined_id(kit);
  if (declines) {
    const std::string file = wanted.local_file.value_or("");
    PREDA_CO_CHECK(co_await kDeclinedSecret.put(call.meta, file, call.deadline(), id));
    co_return co_await get_recovery_secret(call);
  }
  const bool ends_warning = wanted.is_saved || wanted.public_key != kit.record.public_key;
  PREDA_CO_CHECK(co_await keeper.confirm(std::move(wanted), call.deadline(20s)));
  if (request.decrypt_node) {
    call.feature.may_decrypt_home = true;
    instruct_saver(&call.feature);
  }
  PREDA_CO_TRY(const auto declined, co_await kDeclinedSecret.get(call.meta, call.deadline(), id));
  if (declined && ends_warning) {
    PREDA_CO_CHECK(co_await kDeclinedSecret.clear(call.meta, call.deadline(), id));
  }
  co_return co_await get_recovery_secret(call);
}

std::span<const admin::FeatureRoute<SecretParts>> recovery_secret_routes() {
  // The holder of the secret gets all keys, so no IAM policy can grant these.
  static constexpr RouteOptions kCertificateOnly{.sessions = Sessions::never};
  static constexpr std::array kRoutes{
      route<get_recovery_secret>(
          api::kGetRecoverySecret, Audience::operators, "predastore:GetRecoveryKit",
          "Download the keys that are wrapped for the recovery secret.", kCertificateOnly),
      route<confirm_recovery_secret>(api::kConfirmSecret, Audience::operators,
                                     "predastore:ConfirmSecret",
                                     "Wrap all keys for a recovery secret.", kCertificateOnly),
  };
  return kRoutes;
}

}  // namespace

void attach_recovery_secret(Registry& registry, const Host& host, Shared& shared,
                            kms::KeyringProvider& keyring) {
  const node::Config& config = host.options.config;
  auto& parts = registry.create<SecretParts>(SecretParts{host, shared});
  const kms::KitKeeper::Parts keeper_parts{config.cluster_id,
                                           config.node_id,
                                           host.meta,
                                           keyring,
                                           *shared.sealing,
                                           config.ca_file,
                                           config.startup.recovery_public_key,
                                           [&host] { return kit_locations(host); },
                                           std::bind_front(instruct_saver, &parts),
                                           std::bind_front(state_of_drives, &parts)};
  auto& keeper = registry.create<kms::KitKeeper>(host.env, keeper_parts);
  shared.recovery = &keeper;
  registry.routes(recovery_secret_routes(), parts);
  if (host.options.sealing_paths.empty()) return;
  keyring.before_store = std::bind_front(&kms::KitKeeper::update, &keeper);
  shared.sealing->files().before_store = keyring.before_store;
  registry.task(keeper);
  registry.health({"recovery secret", std::bind_front(check_recovery_secret, &parts)});
  registry.on(Event::drives_changed, [&keeper] { keeper.wake(); });
}

void count_kit_as_export(const Shared& shared, kms::MasterKey& key) {
  if (!shared.recovery->kit().is_secret_saved()) return;
  for (kms::KeyVersion& version : key.versions)
    version.is_exported |= shared.recovery->covers(version.reference);
}

Task<Result<void>> record_abandoned_key(const admin::FeatureCall<Shared>& call,
                                        std::string key_id) {
  PREDA_CO_TRY(const auto kit, co_await call.feature.recovery->fetch_kit(call.deadline()));
  if (!kit.has(key_id)) co_return Result<void>{};
  co_return co_await kUnprovenSecret.put(call.meta, kit.record.public_key, call.deadline());
}

Task<Result<void>> record_supplied_keys(const admin::FeatureCall<Shared>& call,
                                        std::vector<std::string> key_ids) {
  PREDA_CO_TRY(const auto unproven, co_await kUnprovenSecret.get(call.meta, call.deadline()));
  if (!unproven) co_return Result<void>{};
  PREDA_CO_TRY(const auto kit, co_await call.feature.recovery->fetch_kit(call.deadline()));
  for (const kms::KitItem& item : kit.items) {
    if (!item.name.empty() && std::ranges::count(key_ids, item.id) == 0) co_return Result<void>{};
  }
  co_return co_await kUnprovenSecret.clear(call.meta, call.deadline());
}

bool warns_of_unsaved_secret(const Host& host, const Shared& shared) {
  return reports_recovery_secret(host, shared) && !shared.recovery->kit().is_secret_saved();
}

bool is_demo_node(const node::Config& config) {
  const std::filesystem::path file{drives::absolute_path(config.path)};
  return drives::absolute_path(config.ca_file) == file.parent_path().parent_path() / "ca.pem";
}

}  // namespace predastore::features
