#include "cluster/health/acknowledged_loss.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "digest/hash.h"

namespace predastore::cluster {
namespace {

constexpr std::size_t kLossDigestDigits = 32;

constexpr Advice kDataLostAdvice{
    "data_lost", "Delete the affected versions when their retention has ended.", "heal lost"};

std::string loss_digest(const ChunkLayout& layout) {
  const std::string name =
      chunk_key(layout.object_id, layout.chunk_index) + std::to_string(layout.generation.value());
  return to_hex(as_bytes(digest::sha256(name))).substr(0, kLossDigestDigits);
}

std::optional<repair::DamagedChunk> as_lost_chunk(const meta::RepairItem& item,
                                                  const ClusterReport& report,
                                                  const repair::HealProgress& leader) {
  const ChunkLayout& layout = item.layout;
  for (const repair::DamagedChunk& chunk : leader.damaged) {
    if (chunk.object_id == layout.object_id && chunk.chunk_index == layout.chunk_index)
      return chunk;
  }
  // The leader names only the first chunks, and counts the others.
  const bool are_all_lost =
      leader.chunks_unrepairable == report.acknowledged_chunks.size() + report.waiting.size();
  const std::ptrdiff_t intact =
      std::ranges::count(layout.places, false, &ShardPlace::is_missing) - std::ssize(item.damaged);
  if (!are_all_lost || intact >= layout.rs.data_shards) return std::nullopt;
  return repair::DamagedChunk{layout.object_id, layout.chunk_index,
                              static_cast<std::uint8_t>(std::max<std::ptrdiff_t>(intact, 0)),
                              layout.rs.data_shards};
}

}  // namespace

void exclude_acknowledged(ClusterReport& report, std::string_view setting) {
  if (!report.state) return;
  for (meta::RepairItem& item : std::exchange(report.waiting, {})) {
    std::string name = loss_digest(item.layout);
    if (setting.find(name) == std::string_view::npos) {
      report.waiting.push_back(std::move(item));
      continue;
    }
    report.acknowledged_chunks.push_back(std::move(name));
    if (report.state->repair_pending > 0) --report.state->repair_pending;
  }
}

std::vector<repair::DamagedChunk> find_new_losses(const ClusterReport& report,
                                                  const repair::HealProgress& leader) {
  std::vector<repair::DamagedChunk> chunks;
  for (const meta::RepairItem& item : report.waiting) {
    if (const auto chunk = as_lost_chunk(item, report, leader)) chunks.push_back(*chunk);
  }
  return chunks;
}

Result<std::string> acknowledge_loss(const ClusterReport& report,
                                     const repair::HealProgress& leader) {
  const auto rejected = [](const std::string& reason) {
    return make_error(ErrorCode::Conflict, "nothing was acknowledged: " + reason);
  };
  if (!report.state)
    return make_error(ErrorCode::Unavailable, "the metadata has no leader with a quorum");
  for (const NodeReport& node : report.nodes) {
    if (node.may_hold_data && !node.is_up)
      return rejected("node " + node.name + " is down, and may have intact shards. Start it");
    for (const shard::DriveInfo& drive : node.drives) {
      if (is_offline(drive))
        return rejected(
            fmt::format("drive {} of node {} is offline, and may have intact shards. "
                        "Bring it back, or replace it",
                        drive.place, node.name));
    }
  }
  if (report.state->repair_pending > report.waiting.size())
    return rejected(
        "the repair queue is too long, or could not be read. Let repair finish, and delete the "
        "damaged objects that are not locked");
  std::vector<std::string> digests = report.acknowledged_chunks;
  for (const meta::RepairItem& item : report.waiting) {
    if (as_lost_chunk(item, report, leader)) digests.push_back(loss_digest(item.layout));
  }
  if (digests.empty()) return rejected("`predastore heal status` lists no unrepairable chunk");
  return fmt::to_string(fmt::join(digests, " "));
}

void warn_of_acknowledged_loss(const ClusterReport& report, Health& health) {
  const std::size_t count = report.acknowledged_chunks.size();
  if (count == 0) return;
  health.add_warning(kDataLostAdvice,
                     fmt::format("an operator has acknowledged the loss of {} chunk{}. The state "
                                 "and `may fail` describe the remaining data",
                                 count, count == 1 ? "" : "s"));
}

}  // namespace predastore::cluster
