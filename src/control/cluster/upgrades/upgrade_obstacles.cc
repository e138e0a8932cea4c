#include "cluster/upgrades/upgrade_obstacles.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cluster/members/registry.h"

namespace predastore::cluster {
namespace {

constexpr Advice kOutdatedAdvice{
    "upgrade_pending",
    "Install this release on those nodes and restart them. When the last one runs, the cluster "
    "raises its level, which cannot be undone. Until then, this node can return to its old "
    "package.",
    nullptr, true};
constexpr Advice kOutdatedAndHeldAdvice{
    "upgrade_pending",
    "End the hold, or no node will serve clients. Then install this release on those nodes and "
    "restart them, which cannot be undone. Until then, this node can return to its old package.",
    "cluster set --upgrade auto", true};
constexpr Advice kAbsentAdvice{
    "upgrade_pending",
    "Start those nodes with this release. If they cannot return soon, raise the level without "
    "them, which cannot be undone. They keep their data, and can return with this release.",
    "cluster set --upgrade now --without {0}", true};
constexpr Advice kHeldAdvice{
    "upgrade_pending",
    "End the hold to serve clients. You cannot return to the old package afterwards.",
    "cluster set --upgrade now", true};
constexpr Advice kRisingAdvice{"upgrade_pending",
                               "Wait a few seconds. If this lasts, read the log of the leader.",
                               nullptr, true};

std::string name_nodes(const std::vector<std::string>& names, const char* one, const char* many) {
  return fmt::format("{} {}, which {}", names.size() == 1 ? "node" : "nodes",
                     fmt::join(names, ", "), names.size() == 1 ? one : many);
}

}  // namespace

UpgradeObstacles find_obstacles(const meta::ClusterState& state, const meta::UpgradeRecord& record,
                                const NodeStatuses& statuses, const Registry& registry) {
  UpgradeObstacles obstacles;
  obstacles.is_held = record.wish == meta::UpgradeWish::hold;
  for (const NodeRecord& node : state.nodes) {
    if (node.is_departed) continue;
    const auto status = statuses.find(node.node);
    if (status == statuses.end()) {
      if (!record.is_excused(node.node, state.feature_level) &&
          !registry.has_unused_token(node.node))
        obstacles.absent.push_back(node.name);
    } else if (status->second.feature_level < kBuildFeatureLevel) {
      obstacles.outdated.push_back(node.name);
    }
  }
  std::ranges::sort(obstacles.outdated);
  std::ranges::sort(obstacles.absent);
  return obstacles;
}

Health describe(const UpgradeObstacles& obstacles, FeatureLevel level) {
  std::vector<std::string> awaited;
  if (!obstacles.outdated.empty())
    awaited.push_back(
        name_nodes(obstacles.outdated, "runs an earlier release", "run an earlier release"));
  if (!obstacles.absent.empty())
    awaited.push_back(name_nodes(obstacles.absent, "does not respond", "do not respond"));
  if (obstacles.is_held) awaited.emplace_back("the end of `--upgrade hold`");
  if (awaited.empty()) awaited.emplace_back("the leader");

  const Advice* advice = obstacles.is_held ? &kHeldAdvice : &kRisingAdvice;
  Subject subject;
  if (!obstacles.outdated.empty()) {
    advice = obstacles.is_held ? &kOutdatedAndHeldAdvice : &kOutdatedAdvice;
  } else if (!obstacles.absent.empty()) {
    advice = &kAbsentAdvice;
    subject.node = fmt::to_string(fmt::join(obstacles.absent, ","));
  }
  Health health;
  health.add_error(
      *advice,
      fmt::format("this release serves no clients at feature level {}. The upgrade waits for {}",
                  static_cast<std::uint32_t>(level), fmt::join(awaited, ", and for ")),
      subject);
  return health;
}

}  // namespace predastore::cluster
