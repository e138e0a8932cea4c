#include "repair/healing/repair_settings.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/codec.h"

namespace predastore::repair {
namespace {

constexpr const char* kRepairSettingsPrefix = "repair/";
constexpr std::uint32_t kRepairSettingsMax = 2000;  // a few, and one for each node

void take_outages(Pool pool, std::string_view text, RepairSettings& out) {
  out.pool_outages[pool] = OutageList::decode(text).value_or(OutageList{});
  for (const auto& [node, outage] : out.pool_outages[pool].nodes) {
    const auto [known, is_first] = out.outages.nodes.emplace(node, outage);
    if (is_first) continue;
    Outage& merged = known->second;
    merged.state = std::min(merged.state, outage.state);
    merged.down_seconds = std::min(merged.down_seconds, outage.down_seconds);
    merged.has_started = merged.has_started || outage.has_started;
    merged.chunks_left += outage.chunks_left;
    merged.bytes_left += outage.bytes_left;
  }
}

// A value that does not decode keeps its default: it must not stop repair.
void take_setting(std::string_view name, std::string_view text, RepairSettings& out) {
  namespace names = meta::settings;
  if (text.empty()) return;
  if (name == names::kRebuildAfter.name) {
    out.rebuild_after_seconds =
        meta::SettingCodec<std::uint32_t>::decode(text).value_or(out.rebuild_after_seconds);
  } else if (name == names::kDriveSpeed.name) {
    out.drive_bytes_per_second =
        meta::SettingCodec<std::uint64_t>::decode(text).value_or(out.drive_bytes_per_second);
  } else if (name == kOutages.name) {
    take_outages(Pool{}, text, out);
  } else if (name.starts_with(kOutages.key("/"))) {
    if (const auto pool = Pool::parse(name.substr(kOutages.name.size() + 1)))
      take_outages(*pool, text, out);
  } else if (name.starts_with(names::kPoolDriveSpeed.name)) {
    const auto pool = Pool::parse(name.substr(names::kPoolDriveSpeed.name.size()));
    const auto speed = meta::SettingCodec<std::uint64_t>::decode(text);
    if (pool && speed) out.pool_drive_speeds[*pool] = *speed;
  } else if (name.starts_with(names::kMaintenance.name)) {
    name.remove_prefix(names::kMaintenance.name.size());
    std::uint64_t id = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), id, 16).ec == std::errc{})
      out.maintenance.insert(NodeId{id});
  }
}

}  // namespace

std::string_view name_of(OutageState state) {
  switch (state) {
    case OutageState::waiting: return "waiting";
    case OutageState::disabled: return "disabled";
    case OutageState::maintenance: return "maintenance";
    case OutageState::too_many_down: return "too_many_down";
    case OutageState::too_few_nodes: return "too_few_nodes";
    case OutageState::no_space: return "no_space";
    case OutageState::rebuilding: return "rebuilding";
    case OutageState::incomplete: return "incomplete";
    case OutageState::rebuilt: break;
  }
  return "rebuilt";
}

std::string OutageList::encode() const {
  Encoder out;
  for (const auto& [node, outage] : nodes) {
    out.le(node.value()).le(static_cast<std::uint8_t>(outage.state));
    out.le(static_cast<std::uint8_t>(outage.has_started ? 1 : 0));
    out.le(outage.down_seconds).le(outage.chunks_left).le(outage.bytes_left);
  }
  return std::move(out).take();
}

std::optional<OutageList> OutageList::decode(std::string_view text) {
  Decoder in{as_bytes(text)};
  OutageList list;
  while (!in.finished()) {
    const NodeId node{in.le<std::uint64_t>()};
    Outage outage;
    outage.state = static_cast<OutageState>(in.le<std::uint8_t>());
    const auto started = in.le<std::uint8_t>();
    outage.has_started = started == 1;
    outage.down_seconds = in.le<std::uint64_t>();
    outage.chunks_left = in.le<std::uint64_t>();
    outage.bytes_left = in.le<std::uint64_t>();
    const bool is_in_order = list.nodes.empty() || list.nodes.rbegin()->first < node;
    if (!in.ok() || !is_in_order || started > 1 || outage.state < OutageState::waiting ||
        outage.state > OutageState::rebuilt)
      return std::nullopt;
    list.nodes.emplace(node, outage);
  }
  return list;
}

Task<Result<RepairSettings>> fetch_repair_settings(meta::SettingsService* meta, Instant deadline) {
  RepairSettings settings;
  PREDA_CO_TRY(settings.heal_bytes_per_second,
               co_await meta::settings::kHealRate.get(*meta, deadline));
  meta::SettingPage page;
  do {
    std::string prefix = kRepairSettingsPrefix;
    std::string after = page.settings.empty() ? std::string{} : page.settings.back().first;
    PREDA_CO_TRY(page, co_await meta->list_settings(std::move(prefix), std::move(after),
                                                    kRepairSettingsMax, deadline));
    for (const auto& [name, text] : page.settings) take_setting(name, text, settings);
  } while (page.is_truncated && !page.settings.empty());
  co_return settings;
}

}  // namespace predastore::repair
