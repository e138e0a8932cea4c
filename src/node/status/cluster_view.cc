#include "node/status/cluster_view.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "chunk/chunk_service.h"
#include "node/backup/notes.h"
#include "node/backup/scheduled_backups.h"
#include "node/members/member_replica.h"
#include "node/status/registry.h"
#include "node/upgrades.h"
#include "raft/copies/copies.h"
#include "ring/ring.h"

namespace predastore::node {

namespace {

constexpr std::uint32_t kWaitingMax = 1000;  // layouts of the repair queue that are looked at
constexpr Duration kUploadsInterval = 1min;
constexpr Duration kBucketsInterval = 5s;
constexpr std::uint32_t kLargestBuckets = 100;
constexpr auto kUploadIsOld = std::chrono::hours{24};

admin::NodeReport report_of(const NodeRecord& entry, NodeId self) {
  admin::NodeReport report;
  report.id = entry.node;
  report.name = entry.name;
  report.cluster_address = entry.cluster_address;
  report.s3_address = entry.s3_address;
  report.admin_address = entry.admin_address;
  report.is_self = entry.node == self;
  report.is_voter = entry.is_voter;
  return report;
}

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// As people count: n2 before n10.
bool comes_before(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty()) {
    const auto number_of = [](std::string_view text) {
      return text.substr(0, std::min(text.size(), text.find_first_not_of("0123456789")));
    };
    if (is_digit(a.front()) && is_digit(b.front())) {
      const std::string_view one = number_of(a);
      const std::string_view two = number_of(b);
      if (one.size() != two.size()) return one.size() < two.size();
      if (one != two) return one < two;
      a.remove_prefix(one.size());
      b.remove_prefix(two.size());
      continue;
    }
    if (a.front() != b.front()) return a.front() < b.front();
    a.remove_prefix(1);
    b.remove_prefix(1);
  }
  return a.size() < b.size();
}

// Who votes is what the leader says, not what a configuration said once. While a node's new replica
// learns, the one that votes in its name is not there any more.
void note_members(const raft::GroupStatus& group, admin::ClusterReport& report) {
  for (admin::NodeReport& entry : report.nodes) {
    std::size_t replicas = 0;
    bool votes = false;
    bool is_heard = false;
    for (const raft::MemberStatus& each : group.members) {
      if (each.member.node != entry.id) continue;
      ++replicas;
      votes = votes || each.member.is_voter;
      is_heard = is_heard || (each.member.is_voter && each.is_heard);
    }
    entry.is_voter = votes;
    if (votes && replicas > 1 && !is_heard && entry.voter_failure.empty())
      entry.voter_failure = "its replica was lost; a new one is being made";
  }
}

admin::UpgradeReport upgrade_report(const meta::UpgradeRecord& record,
                                    const meta::ClusterState& state,
                                    const UpgradeOptions& options) {
  const meta::UpgradePlan plan =
      meta::plan_upgrade(record, upgrade_facts(state), options.epochs_to_wait());
  const auto names_of = [&state](const std::vector<NodeId>& nodes) {
    std::vector<std::string> names;
    for (const NodeRecord& node : state.nodes) {
      if (std::ranges::find(nodes, node.node) != nodes.end()) names.push_back(node.name);
    }
    return names;
  };
  admin::UpgradeReport report;
  report.next = plan.next;
  report.lacking = names_of(plan.lacking);
  report.refused = names_of(plan.refused);
  report.build = meta::build_with(record, state.feature_level);
  report.is_held = plan.is_held;
  const Duration left = options.write_epoch_interval * static_cast<std::int64_t>(plan.epochs_left);
  report.seconds_left = std::chrono::duration_cast<std::chrono::seconds>(left).count();
  return report;
}

}  // namespace

Task<admin::ClusterReport> NodeClusterView::look(Instant deadline) {
  const Config& config = node_.config();
  admin::ClusterReport report;
  report.cluster_id = config.cluster_id;
  report.self = config.node_id;
  report.rs = node_.rs();
  const Registry& registry = node_.registry();
  if (registry.parity_min())
    report.rs.parity_shards = std::min(report.rs.parity_shards, *registry.parity_min());
  report.write_quorum = chunk::write_quorum(report.rs);
  report.near_full_share = config.near_full_percent / 100.0;
  report.full_share = config.full_percent / 100.0;
  report.metadata_dir = config.data_dir;
  if (node_.copies() != nullptr) {
    const raft::CopiesStatus copies = node_.copies()->status();
    report.copies.wanted = copies.wanted;
    report.copies.whole = copies.whole;
    report.copies.drives_to_spare = std::min(copies.drives_to_spare, copies.whole - 1);
    report.copies.problem = copies.problem;
  }
  for (const NodeRecord& entry : registry.nodes())
    report.nodes.push_back(report_of(entry, config.node_id));
  for (admin::NodeReport& entry : report.nodes)
    entry.may_hold_data = registry.may_hold_data(entry.id);
  for (admin::NodeReport& entry : report.nodes) entry.clock_ahead = node_.clock_ahead(entry.id);
  std::ranges::sort(report.nodes, comes_before, &admin::NodeReport::name);
  const raft::ReplicaStatus own = node_.status().replica;
  report.leader = own.leader;
  report.term = own.term;
  TaskGroup questions{env_.executor, env_.clock};
  for (admin::NodeReport& entry : report.nodes) questions.spawn(ask(&entry, &report, deadline));
  // Each of these reads waits for the leader, and under load that takes a while.
  MetadataAnswers answers;
  questions.spawn(read_metadata(&report, deadline));
  questions.spawn(read_members(&answers, deadline));
  questions.spawn(read_upgrade(&answers, deadline));
  questions.spawn(read_backups(&answers, deadline));
  questions.spawn(count_uploads(deadline));
  questions.spawn(read_buckets(deadline));
  (void)co_await questions.join();
  if (answers.group) note_members(*answers.group, report);
  if (report.state && answers.upgrade)
    report.upgrade = upgrade_report(*answers.upgrade, *report.state, node_.upgrades().options());
  if (report.state) report.backup = std::move(answers.backup);
  if (report.backup && !report.backup->problem.empty())
    (report.backup->is_overdue ? report.alerts : report.notes).push_back(report.backup->problem);
  report.largest_buckets = largest_buckets_;
  report.uploads = uploads_;
  report.uploads_counted_ms = uploads_counted_.time_since_epoch().count();
  co_return report;
}

Task<void> NodeClusterView::count_uploads(Instant deadline) {
  const Instant now = env_.clock.now();
  if (now < uploads_again_at_) co_return;
  uploads_again_at_ = now + kUploadsInterval;
  const WallTime wall = env_.clock.wall_now();
  const WallTime old_before = wall - kUploadIsOld;
  auto counted =
      co_await node_.meta().open_uploads(old_before.time_since_epoch().count(), deadline);
  uploads_.reset();
  if (counted) uploads_ = *counted;
  uploads_counted_ = wall;
}

Task<void> NodeClusterView::read_buckets(Instant deadline) {
  const Instant now = env_.clock.now();
  if (now < buckets_again_at_) co_return;
  buckets_again_at_ = now + kBucketsInterval;
  auto largest = co_await node_.meta().bucket_uses(kLargestBuckets, deadline);
  if (largest) largest_buckets_ = *std::move(largest);
}

// `answers` are the caller's, which waits for this.
Task<void> NodeClusterView::read_members(MetadataAnswers* answers, Instant deadline) {
  auto found = co_await node_.members().list(deadline);
  if (found) answers->group = std::move(*found);
}

Task<void> NodeClusterView::read_upgrade(MetadataAnswers* answers, Instant deadline) {
  auto found = co_await meta::load_upgrade(&node_.meta(), deadline);
  if (found) answers->upgrade = std::move(*found);
}

Task<void> NodeClusterView::read_backups(MetadataAnswers* answers, Instant deadline) {
  const auto now_ms = static_cast<std::uint64_t>(env_.clock.wall_now().time_since_epoch().count());
  answers->backup = co_await fetch_backup_health(&node_.meta(), now_ms, deadline);
}

// `entry` and `report` are the caller's, which waits for this.
Task<void> NodeClusterView::ask(admin::NodeReport* entry, admin::ClusterReport* report,
                                Instant deadline) {
  auto status = co_await node_.ping(entry->id, deadline);
  if (!status) {
    entry->problem = status.error().to_string();
    co_return;
  }
  entry->is_up = true;
  entry->drives = std::move(status->drives);
  entry->is_drive_good = status->drive.is_available;
  for (const shard::DriveInfo& drive : entry->drives) {
    if (!shard::is_accounted_for(drive)) entry->is_drive_good = false;
  }
  entry->upkeep = status->upkeep;
  if (entry->upkeep.drives_rolled_back > 0) entry->is_drive_good = false;
  entry->heal = std::move(status->heal);
  entry->node_digest = status->node_digest;
  for (const CloneSighting& clone : status->clones) report->clones[clone.node] = clone.where;
  entry->version = status->version;
  entry->voter_failure = status->replica.failure;
  entry->capacity_bytes = status->drive.capacity_bytes;
  entry->used_bytes = status->drive.used_bytes;
  entry->damage_count = status->drive.damage_count;
  entry->applied_index = status->replica.applied_index;
  // A node that was cut off may know less than another one.
  if (status->replica.term >= report->term && status->replica.leader) {
    report->term = status->replica.term;
    report->leader = status->replica.leader;
  }
}

Task<void> NodeClusterView::read_metadata(admin::ClusterReport* report, Instant deadline) {
  auto state = co_await node_.meta().cluster_state(deadline);
  if (!state) co_return;
  if (!state->unsettled_nodes.empty() && state->feature_level >= FeatureLevel::third) {
    const auto old = co_await node_.meta().old_rings(deadline);
    if (old) state->unsettled_nodes = old->departed;
  }
  if (state->repair_pending > 0) {
    auto waiting = co_await node_.meta().repair_queue(kWaitingMax, deadline);
    if (waiting) {
      for (meta::RepairItem& item : *waiting) report->waiting.push_back(std::move(item.layout));
    }
  }
  // The sweep is off until the operator has said that all is as it should be.
  if (state->is_sweep_off) report->notes = co_await restore_notes(&node_.meta(), deadline);
  const auto ring = ring::Ring::make(state->ring);
  if (ring) {
    const std::size_t shards = ring->shards_on_one_node(node_.config().rs.width());
    report->shards_on_one_node = static_cast<std::uint32_t>(std::max<std::size_t>(1, shards));
  }
  report->state = std::move(*state);
}

}  // namespace predastore::node
