#include "meta/service/upgrade.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/parse.h"
#include "base/text.h"
#include "meta/commands.pb.h"
#include "meta/settings.h"

namespace predastore::meta {
namespace {

constexpr std::string_view kSettings = "upgrade/";
constexpr std::uint32_t kPageSize = 1000;

std::string_view name_of(UpgradeWish wish) {
  switch (wish) {
    case UpgradeWish::now: return "now";
    case UpgradeWish::hold: return "hold";
    case UpgradeWish::automatic: break;
  }
  return "auto";
}

std::optional<FeatureLevel> level_from(std::string_view text) {
  const auto number = parse_integer<std::uint32_t>(text);
  if (!number || *number == 0) return std::nullopt;
  return static_cast<FeatureLevel>(*number);
}

std::string level_text(FeatureLevel level) {
  return std::to_string(static_cast<std::uint32_t>(level));
}

// Every upgrade setting has two fields, separated by the first space.
struct TwoFields {
  std::string first;
  std::string second;

  std::string encode() const { return first + ' ' + second; }
  static std::optional<TwoFields> decode(std::string_view text) {
    const std::size_t space = std::min(text.find(' '), text.size());
    return TwoFields{std::string{text.substr(0, space)},
                     std::string{text.substr(std::min(space + 1, text.size()))}};
  }
};
constexpr Setting<TwoFields> kNodes{settings::kNodeBuildName};         // LEVEL BUILD
constexpr Setting<TwoFields> kReady{settings::kUpgradeReadyName};      // LEVEL EPOCH
constexpr Setting<TwoFields> kWish{settings::kUpgradeRequestName};     // WISH LEVEL
constexpr Setting<TwoFields> kExcused{settings::kUpgradeExcusedName};  // LEVEL NODE NODE ...

// A value that cannot be read is as none: its writer will write it again.
void read_setting(std::string_view name, std::string_view value, UpgradeRecord& record) {
  const auto [first, rest] = *TwoFields::decode(value);
  if (name.starts_with(kNodes.name)) {
    const auto node = parse_integer<std::uint64_t>(name.substr(kNodes.name.size()), 16);
    const auto level = level_from(first);
    if (node && level) record.nodes[NodeId{*node}] = {rest, *level};
  } else if (name == kReady.name) {
    const auto level = level_from(first);
    const auto since = parse_integer<std::uint64_t>(rest);
    if (level && since) record.ready = {*level, WriteEpoch{*since}};
  } else if (name == kWish.name) {
    const auto wish = parse_upgrade_wish(first);
    const auto level = level_from(rest);
    if (!wish || !level) return;
    record.wish = *wish;
    record.wished_at = *level;
  } else if (name == kExcused.name) {
    const auto level = level_from(first);
    if (!level) return;
    record.excused_at = *level;
    for (std::string_view nodes = rest; !nodes.empty();) {
      if (const auto node = parse_integer<std::uint64_t>(take_until(nodes, ' '), 16))
        record.excused.insert(NodeId{*node});
    }
  }
}

}  // namespace

std::optional<UpgradeWish> parse_upgrade_wish(std::string_view text) {
  for (const UpgradeWish wish : {UpgradeWish::automatic, UpgradeWish::now, UpgradeWish::hold}) {
    if (text == name_of(wish)) return wish;
  }
  return std::nullopt;
}

bool is_upgrade_command(const pb::Command& command) {
  switch (command.body_case()) {
    case pb::Command::kInitialise:
    case pb::Command::kRecover:
    case pb::Command::kOpenSession:
    case pb::Command::kKeepAlive:
    case pb::Command::kPutNode:  // the leader must reach a node whose address has changed
    case pb::Command::kRaiseFeatureLevel: return true;
    case pb::Command::kPutSetting:
      // A recovery is complete only with its cutoff.
      return command.put_setting().name().starts_with(kSettings) ||
             command.put_setting().name() == settings::kJournalCutoffName;
    default: return false;
  }
}

Error upgrade_pending_error() {
  return make_error(ErrorCode::Unavailable,
                    fmt::format("the cluster is below feature level {}, which this release needs. "
                                "`predastore status` shows what its upgrade waits for",
                                level_text(kLowestServedLevel)));
}

Task<Result<UpgradeRecord>> load_upgrade(SettingsService* meta, Instant deadline) {
  UpgradeRecord record;
  std::string after;
  for (;;) {
    PREDA_CO_TRY(const SettingPage page,
                 co_await meta->list_settings(std::string{kSettings}, after, kPageSize, deadline));
    for (const auto& [name, value] : page.settings) read_setting(name, value, record);
    if (!page.is_truncated || page.settings.empty()) co_return record;
    after = page.settings.back().first;
  }
}

Task<Result<void>> report_build(SettingsService* meta, NodeId node, NodeBuild build,
                                Instant deadline) {
  return kNodes.put(*meta, {level_text(build.level), build.name}, deadline, settings::id_of(node));
}

Task<Result<void>> set_ready(SettingsService* meta, std::optional<UpgradeRecord::Ready> ready,
                             Instant deadline) {
  if (!ready) return kReady.clear(*meta, deadline);
  return kReady.put(*meta, {level_text(ready->level), std::to_string(ready->since.value())},
                    deadline);
}

Task<Result<void>> wish_upgrade(MetaService* meta, UpgradeWish wish, Instant deadline,
                                std::set<NodeId> excused) {
  PREDA_CO_TRY(const ClusterState state, co_await meta->cluster_state(deadline));
  TwoFields nodes{level_text(state.feature_level), {}};
  for (const NodeId node : excused) nodes.second += settings::id_of(node) + ' ';
  PREDA_CO_CHECK(co_await kExcused.put(*meta, nodes, deadline));
  const TwoFields value{std::string{name_of(wish)}, level_text(state.feature_level)};
  co_return co_await kWish.put(*meta, value, deadline);
}

std::string build_with(const UpgradeRecord& record, FeatureLevel level) {
  const auto found = std::ranges::find_if(
      record.nodes, [level](const auto& node) { return node.second.level >= level; });
  return found == record.nodes.end() ? std::string{} : found->second.name;
}

UpgradePlan plan_upgrade(const UpgradeRecord& record, const UpgradeFacts& facts,
                         std::uint64_t epochs_to_wait) {
  const auto level_of = [&record](NodeId node) {
    const auto found = record.nodes.find(node);
    return found == record.nodes.end() ? FeatureLevel::first : found->second.level;
  };
  UpgradePlan plan;
  plan.next = facts.level;
  FeatureLevel highest = facts.level;
  FeatureLevel lowest = facts.nodes.empty() ? facts.level : kBuildFeatureLevel;
  for (const NodeId node : facts.nodes) {
    highest = std::max(highest, level_of(node));
    lowest = std::min(lowest, level_of(node));
    if (record.nodes.contains(node) && level_of(node) < facts.level) plan.refused.push_back(node);
  }
  if (highest > facts.level && lowest <= facts.level) {
    for (const NodeId node : facts.nodes) {
      if (level_of(node) <= facts.level) plan.lacking.push_back(node);
    }
  }
  plan.is_held = record.wish == UpgradeWish::hold;
  if (lowest <= facts.level) return plan;
  plan.next = lowest;
  const bool is_known =
      record.ready && record.ready->level == plan.next && record.ready->since <= facts.write_epoch;
  const std::uint64_t waited =
      is_known ? facts.write_epoch.value() - record.ready->since.value() : 0;
  plan.epochs_left = epochs_to_wait - std::min(waited, epochs_to_wait);
  const bool is_wanted_now = record.wish == UpgradeWish::now && record.wished_at == facts.level;
  plan.is_due = !plan.is_held && (is_wanted_now || plan.epochs_left == 0);
  return plan;
}

}  // namespace predastore::meta
