#include "features/keys/recovery_secret.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "admin/api/recovery_secret.h"
#include "base/text.h"
#include "drives/node_saver.h"
#include "kms/recovery/kit_keeper.h"
#include "meta/settings.h"

namespace predastore::features {
namespace {

// The public key of a secret that may be lost.
constexpr meta::Setting<std::string> kUnprovenSecret{"kms/unproven_secret"};

constexpr cluster::Advice kUnprovenSecretAdvice{
    "recovery_secret",
    "If you have the secret, enter it in `predastore secret confirm`. Otherwise replace it.",
    "secret create --replace"};
constexpr cluster::Advice kCreateSecretAdvice{
    "recovery_secret",
    "Create the recovery secret unless you have one, and keep it away from the nodes. It takes "
    "effect with `predastore secret confirm FILE`.",
    "secret create"};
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

// A peer's files must open with the secret in its environment, and with the one that replaces it.
std::vector<std::string> recipients_of_drive_key(const SecretParts& parts) {
  const node::StartupOptions& startup = parts.host.options.config.startup;
  const kms::RecoveryRecord& record = parts.shared.recovery->kit().record;
  if (startup.bundle_key_id.empty()) return {record.public_key};
  if (!record.has_replaced(startup.recovery_public_key)) return {startup.recovery_public_key};
  return {startup.recovery_public_key, record.public_key};
}

void instruct_saver(const SecretParts* parts) {
  if (!parts->host.options.config.is_saved_on_drives) return;
  const kms::KitKeeper& keeper = *parts->shared.recovery;
  if (keeper.kit().exists()) {
    parts->host.saver.set_public_keys(recipients_of_drive_key(*parts));
  } else if (keeper.is_new_cluster() == true) {
    parts->host.saver.set_policy(drives::BundlePolicy::awaits_secret);
  }
}

bool has_encrypted_key_files(const SecretParts* parts) {
  if (!parts->host.options.config.is_saved_on_drives) return true;
  const kms::KitKeeper& keeper = *parts->shared.recovery;
  return keeper.problem().empty() &&
         parts->host.saver.bundle().is_protected_by(keeper.kit().record.public_key);
}

Task<Result<api::RecoverySecret>> describe_secret(const SecretParts* parts, kms::RecoveryKit kit,
                                                  Instant deadline) {
  api::RecoverySecret body;
  const std::string text = kms::encode_kit(kit);
  body.kit = to_base64(as_bytes(text));
  body.peer_public_key = parts->host.options.config.startup.recovery_public_key;
  if (!kit.exists()) co_return body;
  const std::string ca_pem = co_await parts->shared.recovery->load_ca_certificate();
  body.has_ca = ca_pem.empty() || kit.has_authority(ca_pem);
  PREDA_CO_TRY(const auto members, co_await kms::fetch_members(&parts->host.meta, deadline));
  PREDA_CO_TRY(const auto reports,
               co_await meta::settings::kRecoveryNode.list(parts->host.meta, deadline));
  for (const NodeRecord& member : members) {
    const std::pair done{meta::settings::id_of(member.node), kit.record.public_key};
    if (std::ranges::count(reports, done) == 0) body.pending_nodes.push_back(member.name);
  }
  std::ranges::sort(body.pending_nodes);
  co_return body;
}

Task<Result<FeatureHealth>> check_recovery_secret(const SecretParts* parts, Instant deadline) {
  FeatureHealth health;
  if (!reports_recovery_secret(parts->host, parts->shared)) co_return health;
  const auto warn = [&health](const cluster::Advice& advice, std::string text) {
    health.add_warning(advice, std::move(text));
  };
  kms::KitKeeper& keeper = *parts->shared.recovery;
  const std::string& own = parts->host.options.config.startup.recovery_public_key;
  PREDA_CO_TRY(const kms::RecoveryKit kit, co_await keeper.fetch_kit(deadline));
  if (!kit.exists()) {
    if (own.empty()) {
      warn(kCreateSecretAdvice,
           "no recovery secret is saved: backups lack the keys, and stolen drives can reveal them");
    } else if (keeper.is_new_cluster() == false) {
      warn(kConfirmPeerSecretAdvice,
           "the cluster secret is not confirmed as the recovery secret, so backups lack the keys");
    }
    co_return health;
  }
  PREDA_CO_TRY(const auto unproven, co_await kUnprovenSecret.get(parts->host.meta, deadline));
  if (unproven == kit.record.public_key)
    warn(kUnprovenSecretAdvice,
         "the recovery secret may be lost, because a key that it restores was declared lost. The "
         "drives and new backups still need that secret");
  PREDA_CO_TRY(const auto state, co_await describe_secret(parts, kit, deadline));
  if (!state.has_ca) warn(kSecretLacksCaAdvice, "the recovery secret does not restore the CA");
  if (!state.pending_nodes.empty())
    warn(kSecretPendingAdvice, fmt::format("the drives of {} do not use the recovery secret yet",
                                           fmt::join(state.pending_nodes, ", ")));
  if (kit.record.has_replaced(own))
    warn(kReplacedPeerSecretAdvice, fmt::format("node {} runs with a replaced cluster secret",
                                                parts->host.options.config.node_name));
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
  return wanted;
}

Task<Result<api::RecoverySecret>> confirm_recovery_secret(const SecretCall& call,
                                                          api::ConfirmSecret request) {
  PREDA_CO_TRY(kms::SecretConfirmation wanted, parse_confirmation(request));
  PREDA_CO_CHECK(
      co_await call.feature.shared.recovery->confirm(std::move(wanted), call.deadline(20s)));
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
                                           std::bind_front(has_encrypted_key_files, &parts)};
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

bool reports_recovery_secret(const Host& host, const Shared& shared) {
  const node::Config& config = host.options.config;
  if (!config.is_saved_on_drives) return false;
  return shared.recovery->kit().exists() || !is_demo_node(config);
}

bool is_demo_node(const node::Config& config) {
  const std::filesystem::path file{drives::absolute_path(config.path)};
  return drives::absolute_path(config.ca_file) == file.parent_path().parent_path() / "ca.pem";
}

}  // namespace predastore::features
