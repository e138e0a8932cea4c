// Connects a node to kms/sealing.
#include <fmt/format.h>

#include <algorithm>

#include "access/identity/access_store.h"
#include "access/identity/record.h"
#include "drives/saved_files.h"
#include "features/features.h"
#include "features/keys/key_bundles.h"
#include "kms/sealing/sealer.h"
#include "kms/sealing/sealing_upkeep.h"
#include "meta/access_records.h"
#include "meta/settings.h"

namespace predastore::features {
namespace {

constexpr cluster::Advice kSealingKeyMissingAdvice{
    "sealing_key_missing",
    "Start all nodes with their drives, enter the recovery secret in `predastore secret confirm`, "
    "or import an exported keyring. If the key is lost, run "
    "`predastore kms reseal --discard-lost`, and rotate the access keys.",
    "kms import FILE", true};
constexpr cluster::Advice kSealingAdvice{
    "secret_sealing", "Start or remove the nodes that are down, and check the files secrets.seal."};
constexpr cluster::Advice kExposedSecretsAdvice{
    "secrets_predate_sealing",
    "Rotate these access keys, and the credentials of targets, imports, standbys and backups.",
    "key rotate ID"};

// Every drive gets a copy, wherever the keyring is: the drives alone must restore the access keys.
std::vector<kms::KeyringLocation> sealing_locations(const Host& host) {
  using Role = kms::KeyringLocation::Role;
  const node::Config& config = host.options.config;
  const Role role = config.read_only_reason.empty() ? Role::writable : Role::read_only;
  std::vector<kms::KeyringLocation> locations;
  for (const std::string& path : host.options.sealing_paths)
    locations.push_back(
        {path, locations.empty() ? role : Role::source, &host.env.files, config.path});
  if (locations.empty()) return locations;
  for (const shard::DriveInfo& drive : host.drives.drives()) {
    if (drive.state == shard::DriveState::failed) continue;
    kms::KeyringLocation copy;
    copy.drive = drives::absolute_path(drive.directory);
    copy.path = copy.drive + drives::kSavedDirectory + "/" + node::kSealingFile;
    if (copy.path == locations.front().path) continue;  // the node runs from the saved files
    copy.role = role;
    copy.anchor = copy.drive + "/drive.id";
    copy.access = host.drives.access_of(drive.id);
    copy.files = copy.access ? &copy.access->files() : &host.env.files;
    locations.push_back(std::move(copy));
  }
  return with_bundle(host, std::move(locations));
}

void report_exposed_keys(const access::AccessState& state, std::int64_t sealed_since_ms,
                         FeatureHealth& health) {
  auto keys = state.list(meta::access_records::kKeys);
  std::erase_if(keys, [sealed_since_ms](const access::Record* record) {
    return !record->key().is_enabled() || record->key().changed_ms() >= sealed_since_ms;
  });
  if (keys.empty()) return;
  health.add_warning(
      kExposedSecretsAdvice,
      fmt::format("older backups and files on the drives can contain secrets in plaintext. Access "
                  "keys to rotate: {}, such as {}",
                  keys.size(), keys.front()->key().id()));
}

Task<Result<FeatureHealth>> check_secrets(const Host* host, kms::SealingKeys* keys,
                                          Instant deadline) {
  FeatureHealth health;
  PREDA_CO_TRY(const auto missing, co_await keys->fetch_missing(deadline));
  if (!missing.empty()) {
    const auto state = co_await host->identities.latest(deadline);
    if (!state) health.needs.push_back({cluster::NeedKind::key, -1});
    health.add_error(
        kSealingKeyMissingAdvice,
        fmt::format("no reachable node has the sealing key {}, which decrypts the access keys",
                    missing.back()));
  }
  PREDA_CO_TRY(const auto problems,
               co_await meta::settings::kSealingProblem.list(host->meta, deadline));
  std::vector<NodeRecord> members;
  if (!problems.empty()) {
    PREDA_CO_TRY(members, co_await kms::fetch_members(&host->meta, deadline));
  }
  for (const NodeRecord& member : members) {
    for (const auto& [id, text] : problems) {
      if (id != meta::settings::id_of(member.node)) continue;
      health.add_warning(kSealingAdvice, fmt::format("node {}: {}", member.name, text),
                         {.node = member.name});
    }
  }
  PREDA_CO_TRY(const kms::SealingRecord record, co_await keys->fetch_record(deadline));
  if (record.had_plaintext && missing.empty()) {
    PREDA_CO_TRY(const auto state, co_await host->identities.latest(deadline));
    report_exposed_keys(*state, record.created_ms, health);
  }
  co_return health;
}

}  // namespace

void attach_secrets(Registry& registry, const Host& host, Shared& shared) {
  const node::Config& config = host.options.config;
  const kms::KeyringOptions options{.cluster = config.cluster_id,
                                    .self = config.node_id,
                                    .locations = [&host] { return sealing_locations(host); },
                                    .is_first_file_optional = true};
  auto& keys = registry.create<kms::SealingKeys>(host.env, options, host.meta, host.client);
  shared.sealing = &keys;
  if (host.options.sealing_paths.empty()) return;
  host.meta.set_secret_filter(registry.create<kms::Sealer>(host.env.executor, host.meta, keys));
  const kms::SealingUpkeep::Parts parts{config.node_id, host.meta, keys, host.is_leader};
  // Otherwise a new majority could outlive the only node that can decrypt its metadata.
  host.replica.before_promotion = std::bind_front(&kms::KeyringProvider::copy_to, &keys.files());
  registry.read_task(keys.files());
  registry.task(registry.create<kms::SealingUpkeep>(host.env.clock, parts));
  registry.messages({rpc::MessageType::fetch_sealing_keys, rpc::MessageType::store_sealing_keys},
                    keys.files());
  registry.health({"sealed secrets", std::bind_front(check_secrets, &host, &keys)});
  registry.on(Event::drives_changed, [&keys] { keys.files().wake(); });
}

}  // namespace predastore::features
