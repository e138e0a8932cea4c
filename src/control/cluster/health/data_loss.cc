#include "cluster/health/data_loss.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "base/count_text.h"
#include "cluster/health/acknowledged_loss.h"
#include "shard/drives/replaced_drive.h"

namespace predastore::cluster {
namespace {

struct StepAdvice {
  constexpr StepAdvice(const char* step, const char* command)
      : unavailable{"data_unavailable", step, command, true},
        damaged{"data_damaged", step, command, true} {}
  Advice unavailable;
  Advice damaged;
};

// In the order of LossStep.
constexpr auto kLossAdvice = std::to_array<StepAdvice>({
    {"Start the nodes that are down, and keep the affected objects.", "status"},
    {"Mount or reconnect the failed drives, and keep the affected objects.", "status"},
    {"If an earlier drive still exists, mount it at another path of its node, and run `predastore "
     "drive add PATH` there. If those disks are destroyed, the objects that `predastore heal lost` "
     "marks as lost have no copy: upload them again, or run `predastore heal acknowledge`.",
     "heal lost"},
    {"Keep the affected objects until repair has read them again, and keep any replaced drives. "
     "Repair is paused, so run `predastore heal resume`.",
     "heal resume"},
    {"Keep the affected objects until repair has read them again with all drives online, because a "
     "drive may still have their shards.",
     "heal status"},
    {"No drive of the cluster has the missing shards. If a removed disk still exists, mount it and "
     "run `predastore drive add PATH`. If machines were restored from snapshots, follow \"Restore "
     "all machines\" in the recovery guide. Otherwise the listed objects are lost: upload them "
     "again, or delete them. To delete a version, specify its id, because a delete marker does not "
     "remove it. In a bucket with a trash, the lost version then moves there; follow \"Objects are "
     "damaged beyond repair\" in the drives guide. If a version cannot be deleted, run `predastore "
     "heal acknowledge`.",
     "heal lost"},
});

constexpr Advice kRepairAdvice{
    "repair_pending",
    "Repair needs a running node with free space for each shard. If you removed a drive and too "
    "few remain for the scheme, add one. Check that it makes progress.",
    "heal status"};
constexpr Advice kPausedRepairAdvice{"repair_pending", "Repair is paused. Resume it.",
                                     "heal resume"};

std::vector<std::string> find_drives(const ClusterReport& report, auto is_wanted) {
  std::vector<std::string> names;
  for (const NodeReport& node : report.nodes) {
    for (const shard::DriveInfo& drive : node.drives) {
      if (std::invoke(is_wanted, drive)) names.push_back(drive.place + " of node " + node.name);
    }
  }
  return names;
}

bool lacks_intact_shards(const meta::RepairItem& item) {
  std::size_t intact = 0;
  for (std::size_t role = 0; role < item.layout.places.size(); ++role) {
    const ShardPlace& place = item.layout.places[role];
    const bool is_reported =
        std::ranges::count(item.damaged, ShardRole{static_cast<std::uint8_t>(role)}) > 0;
    if (!place.is_stored || (!place.is_missing && !is_reported)) ++intact;
  }
  return intact < item.layout.rs.data_shards;
}

bool may_be_on_offline_drive(const ClusterReport& report, const ChunkLayout& layout) {
  const auto is_candidate = [&layout](const shard::DriveInfo& drive) {
    return drive.pool == layout.pool && is_offline(drive);
  };
  return std::ranges::any_of(layout.places, [&](const ShardPlace& place) {
    const auto node = std::ranges::find(report.nodes, place.node, &NodeReport::id);
    return place.is_stored && !place.is_missing && node != report.nodes.end() &&
           std::ranges::any_of(node->drives, is_candidate);
  });
}

// Of the chunks that repair has not found unrepairable; empty if all can be read. `surveyed`: how
// many the leader counts, which includes the part of the queue that the report omits.
std::string describe_unreadable(const ClusterReport& report, const LossEvidence& evidence,
                                std::uint64_t surveyed, std::uint64_t lost) {
  std::uint64_t reported = 0;
  std::uint64_t offline = 0;
  for (const meta::RepairItem& item : report.waiting) {
    if (!lacks_intact_shards(item)) continue;
    ++reported;
    if (may_be_on_offline_drive(report, item.layout)) ++offline;
  }
  if (evidence.is_drive_offline && report.state &&
      report.state->repair_pending > report.waiting.size())
    offline = std::max(offline, surveyed);
  if (offline > 0)
    return count_text(offline, "chunk has", "chunks have") +
           " too few intact shards while drives are offline";
  if (reported > lost)
    return count_text(reported - lost, "chunk", "chunks") + " may have too few intact shards" +
           (evidence.is_repair_paused ? ", and repair is paused" : "");
  // The leader does not update its figure while repair is paused.
  if (!evidence.is_repair_paused && evidence.is_node_down && surveyed > 0)
    return count_text(surveyed, "chunk has", "chunks have") +
           " too few intact shards on the running nodes";
  return {};
}

}  // namespace

repair::HealProgress leader_progress(const ClusterReport& report) {
  for (const NodeReport& node : report.nodes) {
    if (node.is_up && report.leader == node.id && node.heal.progress.is_leading)
      return node.heal.progress;
  }
  return {};
}

LossEvidence loss_evidence(const ClusterReport& report) {
  const repair::HealProgress progress = leader_progress(report);
  const std::uint64_t unreadable = std::max<std::uint64_t>(progress.chunks_by_redundancy[0], 1);
  const auto is_down = [](const NodeReport& node) { return node.may_hold_data && !node.is_up; };
  return {.is_node_down = std::ranges::any_of(report.nodes, is_down),
          .is_drive_offline = !find_drives(report, is_offline).empty(),
          .may_have_earlier_drive = !find_drives(report, shard::replaces_earlier_drive).empty(),
          .is_repair_paused = progress.is_paused || (report.state && report.state->is_heal_paused),
          .is_confirmed = report.state && progress.chunks_left >= report.state->repair_pending &&
                          progress.chunks_unconfirmed == 0 &&
                          progress.chunks_unrepairable >= unreadable &&
                          find_drives(report, &shard::DriveInfo::is_unreconciled).empty()};
}

LossStep next_step(const LossEvidence& evidence) {
  if (evidence.is_node_down) return LossStep::start_nodes;
  if (evidence.is_drive_offline) return LossStep::mount_drives;
  if (evidence.may_have_earlier_drive) return LossStep::add_earlier_drive;
  if (evidence.is_repair_paused) return LossStep::resume_repair;
  return evidence.is_confirmed ? LossStep::delete_objects : LossStep::wait;
}

const Advice& advice_for(LossStep step, bool is_examined) {
  const StepAdvice& advice = kLossAdvice.at(std::to_underlying(step));
  return is_examined ? advice.damaged : advice.unavailable;
}

void check_repair_queue(const ClusterReport& report, Health& health) {
  if (!report.state) return;
  const std::uint64_t pending = report.state->repair_pending;
  const repair::HealProgress progress = leader_progress(report);
  const LossEvidence evidence = loss_evidence(report);
  const auto unacknowledged = [&](std::uint64_t count) {
    return std::min(count - std::min<std::uint64_t>(count, report.acknowledged_chunks.size()),
                    pending);
  };
  // A new leader has not counted the acknowledged chunks yet.
  const std::uint64_t lost = std::max<std::uint64_t>(unacknowledged(progress.chunks_unrepairable),
                                                     find_new_losses(report, progress).size());
  const std::uint64_t surveyed = unacknowledged(progress.chunks_by_redundancy.front());
  const std::string unreadable =
      describe_unreadable(report, evidence, surveyed - std::min(surveyed, lost), lost);
  if (!unreadable.empty()) health.add_error(advice_for(next_step(evidence), false), unreadable);
  if (lost > 0) {
    std::string text = count_text(lost, "chunk is", "chunks are") +
                       " damaged beyond repair; `predastore heal lost` lists the objects";
    if (evidence.may_have_earlier_drive)
      text += fmt::format(". Their shards may be on the earlier drives at {}",
                          fmt::join(find_drives(report, shard::replaces_earlier_drive), ", "));
    health.add_error(advice_for(next_step(evidence), true), text);
  }
  if (lost > 0 || !unreadable.empty()) health.needs.push_back({NeedKind::intact_data, -1});

  // Names no node: the one that reports a shard has often only read it from another node.
  const Advice& advice = evidence.is_repair_paused ? kPausedRepairAdvice : kRepairAdvice;
  std::uint64_t reported = 0;
  for (const NodeReport& node : report.nodes) reported += node.heal.reports_waiting;
  if (reported > 0)
    health.add_error(advice, count_text(reported, "damaged shard is", "damaged shards are") +
                                 " being queued for repair");
  if (pending > lost)
    health.add_error(advice, count_text(pending, "chunk is", "chunks are") + " waiting for repair");
}

}  // namespace predastore::cluster
