#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "meta/meta_service.h"
#include "model/feature_level.h"

// How a cluster comes to a higher feature level (docs/compatibility.md). What the nodes have
// reported is kept in settings of the metadata, which builds of the first level replicate as well:
// a node that is down counts as it last reported.
namespace predastore::meta {

struct NodeBuild {
  std::string name;                          // as base/build_name.h has it
  FeatureLevel level = FeatureLevel::first;  // the highest that it knows
  friend bool operator==(const NodeBuild&, const NodeBuild&) = default;
};

// What operators want.
enum class UpgradeWish : std::uint8_t { automatic, now, hold };
std::optional<UpgradeWish> parse_upgrade_wish(std::string_view text);  // "auto", "now", "hold"

struct UpgradeRecord {
  struct Ready {
    FeatureLevel level = FeatureLevel::first;  // that all nodes know
    WriteEpoch since;
    friend bool operator==(const Ready&, const Ready&) = default;
  };
  std::map<NodeId, NodeBuild> nodes;
  std::optional<Ready> ready;
  UpgradeWish wish = UpgradeWish::automatic;
  FeatureLevel wished_at = FeatureLevel::first;  // the cluster's level then
  // Nodes that the rise from `excused_at` does not wait for while they are absent.
  std::set<NodeId> excused;
  FeatureLevel excused_at = FeatureLevel::first;

  bool is_excused(NodeId node, FeatureLevel level) const {
    return excused_at == level && excused.contains(node);
  }
};

// Whether a cluster below kLowestServedLevel accepts the command. Every release can apply these.
bool is_upgrade_command(const pb::Command& command);
// Unavailable: the response to all else below that level.
Error upgrade_pending_error();

Task<Result<UpgradeRecord>> load_upgrade(SettingsService* meta, Instant deadline);
Task<Result<void>> report_build(SettingsService* meta, NodeId node, NodeBuild build,
                                Instant deadline);
// None: not all nodes know a higher level any more.
Task<Result<void>> set_ready(SettingsService* meta, std::optional<UpgradeRecord::Ready> ready,
                             Instant deadline);
// `now` and `excused` hold for the next rise only. Replaces the earlier wish and its nodes.
Task<Result<void>> wish_upgrade(MetaService* meta, UpgradeWish wish, Instant deadline,
                                std::set<NodeId> excused = {});

// A build that some node has and that knows the level; empty: none is known.
std::string build_with(const UpgradeRecord& record, FeatureLevel level);

struct UpgradeFacts {
  FeatureLevel level = FeatureLevel::first;  // of the cluster
  WriteEpoch write_epoch;
  std::vector<NodeId> nodes;  // registered, and not departed
};
struct UpgradePlan {
  // That all nodes know; the cluster's own one: there is nothing to rise to yet.
  FeatureLevel next = FeatureLevel::first;
  std::vector<NodeId> lacking;  // do not know the level that others know already
  std::vector<NodeId> refused;  // do not know the cluster's own level
  bool is_held = false;
  std::uint64_t epochs_left = 0;  // until it rises by itself
  bool is_due = false;
};
// `epochs_to_wait`: so long all nodes know a level before the cluster rises to it, so that there is
// time to go back to the build before. Counted in write epochs, which no clock can make jump.
UpgradePlan plan_upgrade(const UpgradeRecord& record, const UpgradeFacts& facts,
                         std::uint64_t epochs_to_wait);

}  // namespace predastore::meta
