#include "features/keys/key_bundles.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "drives/mount_points.h"
#include "drives/node_saver.h"

namespace predastore::features {
namespace {

constexpr cluster::Advice kDriveRevealsKeysAdvice{
    "drive_reveals_keys",
    "If the warning names a file, move it. If data uses 1+0 or 1+1, use a wider scheme. "
    "Otherwise encrypt the disks, or erase each disk before it leaves. See \"Keys on data drives\" "
    "in the guide \"Certificates and secrets\"."};
constexpr cluster::Advice kTwoAuthoritiesAdvice{
    "ca_rotation", "Complete the replacement of the CA or of the cluster secret on every node."};

class BundlePolicyTask final : public PeriodicTask {
 public:
  explicit BundlePolicyTask(const Host& host)
      : PeriodicTask(host.env.clock, {"key-bundle-policy", 10s, true}), host_(host) {}

 private:
  // Without metadata, the previous policy stays.
  Task<Result<void>> run_once() override {
    const auto failed = std::ranges::count(host_.drives.drives(), shard::DriveState::failed,
                                           &shard::DriveInfo::state);
    if (std::exchange(failed_drives_, failed) != failed && !host_.saver.bundle().key_id().empty())
      host_.saver.wake();
    const auto policy = co_await fetch_policy(host_.env.clock.now() + 5s);
    if (policy) host_.saver.set_policy(*policy);
    co_return Result<void>{};
  }

  Instant next_run(Instant now) override {
    const drives::BundleKeeper& bundle = host_.saver.bundle();
    const bool is_urgent =
        bundle.policy == drives::BundlePolicy::unknown || !bundle.key_id().empty();
    return is_urgent ? now + 2s : PeriodicTask::next_run(now);
  }

  Task<Result<drives::BundlePolicy>> fetch_policy(Instant deadline) {
    PREDA_CO_TRY(meta::Topology topology, co_await host_.meta.topology(deadline));
    if (topology.nodes.empty()) co_return drives::BundlePolicy::unknown;
    PREDA_CO_TRY(const bool is_final,
                 co_await host_.meta.has_reached(feature::kKeyBundles, deadline));
    if (!is_final) co_return drives::BundlePolicy::may_downgrade;
    const bool has_mirrored_chunks = std::ranges::any_of(topology.schemes, is_mirrored);
    if (host_.saver.bundle().key_id().empty()) {
      // May be outdated after a start. If other pools have all data, no bucket may ever use it.
      if (!topology.has_pools() || topology.schemes.empty())
        topology.schemes.insert(host_.bucket_rs());
    } else if (!host_.options.config.startup.bundle_key_id.empty()) {
      topology.schemes.clear();  // every rolling restart mirrors some chunks
    }
    for (const auto& storage_class : topology.classes) {
      if (storage_class.rs) topology.schemes.insert(*storage_class.rs);
    }
    if (std::ranges::any_of(topology.schemes, is_mirrored))
      co_return drives::BundlePolicy::one_drive_suffices;
    if (host_.env.clock.now() >= buckets_due_) {
      PREDA_CO_TRY(const auto buckets, co_await host_.meta.list_buckets(deadline));
      has_mirrored_bucket_ = std::ranges::any_of(buckets, is_mirrored, &BucketRecord::rs);
      buckets_due_ = host_.env.clock.now() + (10ms * std::ssize(buckets));  // limits the load
    }
    if (has_mirrored_bucket_) co_return drives::BundlePolicy::one_drive_suffices;
    const bool needs_keyrings = has_mirrored_chunks || has_lone_drive(topology);
    co_return needs_keyrings ? drives::BundlePolicy::plain_keyrings : drives::BundlePolicy::encrypt;
  }

  // A pool's drives must restore its objects without the other pools. If the node has only one
  // drive in a pool, the shares of other nodes do not help it to decrypt the keyrings.
  bool has_lone_drive(const meta::Topology& topology) const {
    const node::Config& config = host_.options.config;
    if (!topology.has_pools() || !config.startup.bundle_key_id.empty()) return false;
    const std::string data_dir = drives::absolute_path(config.configured_data_dir);
    const bool has_plain_home = !drives::is_home_on_data_disk(config);
    const std::vector<shard::DriveInfo> all = host_.drives.drives();
    return std::ranges::any_of(all, [&](const shard::DriveInfo& drive) {
      const bool is_system_disk =
          has_plain_home && drives::is_beneath(drives::absolute_path(drive.directory), data_dir);
      return !is_system_disk && topology.pools.chunks.contains(drive.pool) &&
             std::ranges::count(all, drive.pool, &shard::DriveInfo::pool) == 1;
    });
  }

  static bool is_mirrored(RsConfig rs) { return rs.data_shards == 1; }

  const Host& host_;
  std::ptrdiff_t failed_drives_ = 0;
  Instant buckets_due_{};
  bool has_mirrored_bucket_ = false;
};

// Other checks report unreachable nodes and metadata.
Task<Result<FeatureHealth>> check_key_files(kms::KeyManager* manager, Clock* clock,
                                            Instant deadline) {
  FeatureHealth health;
  const Instant limit = std::min<Instant>(deadline, clock->now() + 1s);
  const auto report = co_await manager->fetch_report(limit);
  if (!report) co_return health;
  std::map<std::string, std::set<std::string>> exposed;
  std::set<std::string> rotating;
  for (const kms::NodeKeys& node : report->nodes) {
    if (!node.keyring.exposure.empty()) exposed[node.keyring.exposure].insert(node.name);
    if (node.keyring.trusts_several_cas) rotating.insert(node.name);
  }
  for (const auto& [reason, names] : exposed)
    health.findings.push_back(
        {{.advice = &kDriveRevealsKeysAdvice},
         fmt::format("a single drive of {} can reveal keys: {}", fmt::join(names, ", "), reason)});
  if (!rotating.empty())
    health.findings.push_back(
        {{.advice = &kTwoAuthoritiesAdvice},
         fmt::format("more than one CA is trusted by {}", fmt::join(rotating, ", "))});
  co_return health;
}

// The nodes of a demo share the CA of their parent directory, and one disk.
bool is_demo_node(const node::Config& config) {
  const std::filesystem::path file{drives::absolute_path(config.path)};
  return drives::absolute_path(config.ca_file) == file.parent_path().parent_path() / "ca.pem";
}

}  // namespace

void attach_key_bundles(Registry& registry, const Host& host, kms::KeyManager& manager) {
  const node::Config& config = host.options.config;
  if (!config.is_saved_on_drives) return;
  registry.task(registry.create<BundlePolicyTask>(host));
  if (!is_demo_node(config))
    registry.health({"key files", std::bind_front(check_key_files, &manager, &host.env.clock)});
}

std::vector<kms::KeyringLocation> with_bundle(const Host& host,
                                              std::vector<kms::KeyringLocation> locations) {
  const drives::BundleKeeper& bundle = host.saver.bundle();
  for (kms::KeyringLocation& location : locations) {
    const bool is_plain =
        bundle.has_plain_keyrings() || bundle.policy == drives::BundlePolicy::plain_keyrings;
    if (!is_plain) location.bundle_key_id = bundle.key_id_for(location.path);
    // A plaintext keyring stays until the metadata shows that no object depends on it.
    if (!is_plain && (!bundle.has_run() || bundle.policy == drives::BundlePolicy::unknown))
      continue;
    Blocking* const threads = location.access ? &location.access->threads() : &host.env.blocking;
    location.convert = [threads, path = location.path, id = location.bundle_key_id] {
      return run_blocking(*threads, [path, id] { return drives::convert_key_file(path, id); });
    };
  }
  return locations;
}

void describe_key_files(const Host& host, kms::KeyringStatus& status) {
  status.exposure = host.saver.bundle().exposure();
  status.trusts_several_cas = host.saver.trusts_several_cas();
}

}  // namespace predastore::features
