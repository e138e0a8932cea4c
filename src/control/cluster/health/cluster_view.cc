#include "cluster/health/cluster_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "base/reason.h"
#include "chunk/chunk_service.h"
#include "cluster/growth/automatic_growth.h"
#include "cluster/growth/automatic_growth_plan.h"
#include "cluster/health/acknowledged_loss.h"
#include "cluster/health/bucket_checks.h"
#include "cluster/health/cluster_time.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/time_agreement.h"
#include "cluster/identity/join_record.h"
#include "cluster/members/member_replica.h"
#include "cluster/members/registry.h"
#include "cluster/upgrades/upgrades.h"
#include "meta/lifecycle.h"
#include "model/rs_scheme.h"
#include "raft/copies/copies.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {

namespace {

constexpr std::uint32_t kWaitingMax = 1000;  // layouts of the repair queue that are looked at
constexpr Duration kVerifyTimeMin = 1s;
constexpr Duration kUploadsInterval = 1min;
constexpr Duration kBucketsInterval = 5s;
constexpr Duration kSelectionsLifetimePerBucket = 1ms;
constexpr std::uint32_t kLargestBuckets = 100;
constexpr auto kUploadIsOld = std::chrono::hours{24};

NodeReport report_of(const NodeRecord& entry, NodeId self) {
  NodeReport report;
  report.id = entry.node;
  report.name = entry.name;
  report.cluster_address = entry.cluster_address;
  report.s3_address = entry.s3_address;
  report.admin_address = entry.admin_address;
  report.is_self = entry.node == self;
  report.is_voter = entry.is_voter;
  return report;
}

void add_duties(const PeriodicTask& task, std::vector<TaskReport>& reports) {
  for (const auto& [name, interval, error] : task.duties())
    reports.push_back({std::string{name}, interval, task.is_enabled(),
                       error ? error->to_string() : std::string{}});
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

// A vote counts only if both the leader and the node confirm it.
void note_voters(const VoterFacts& facts, const std::map<NodeId, NodeStatus>& statuses,
                 ClusterReport& report) {
  for (NodeReport& entry : report.nodes) {
    entry.is_voter = has_vote(facts.group, entry.id);
    if (entry.is_up) note_replica(facts, statuses.at(entry.id).replica, entry);
  }
  for (const raft::MemberStatus& each : facts.group.members) {
    const NodeId node = each.member.node;
    if (each.member.is_voter && std::ranges::count(report.nodes, node, &NodeReport::id) == 0)
      report.unverified.push_back(fmt::format("node {} has a vote but is not in the node list",
                                              telemetry::node_name(node)));
  }
}

// The shards of a node that is down already count as lost.
void note_uploads(const std::map<NodeId, NodeStatus>& statuses, ClusterReport& report) {
  for (const NodeReport& entry : report.nodes) {
    if (!entry.is_up || !entry.may_hold_data) continue;
    const NodeStatus& holder = statuses.at(entry.id);
    const bool lacks_shard = std::ranges::any_of(statuses, [&holder](const auto& gateway) {
      return has_upload_without(gateway.second, holder);
    });
    if (lacks_shard)
      report.unverified.push_back(
          fmt::format("uploads in flight may lack their shards on node {}", entry.name));
  }
}

const RingRecord& ring_of_new_buckets(const meta::ClusterState& state) {
  const RingRecord* const ring = state.ring_of(state.pools.of_new_buckets);
  return ring != nullptr ? *ring : state.ring;
}

// The node list comes from the registry, which can lag behind the ring.
void note_ring(const meta::ClusterState& state, ClusterReport& report) {
  for (const NodeRecord& node : state.nodes) {
    if (node.is_departed || std::ranges::count(state.ring.slots, node.node, &RingSlot::node) == 0)
      continue;
    const auto entry = std::ranges::find(report.nodes, node.node, &NodeReport::id);
    if (entry == report.nodes.end()) {
      report.unverified.push_back(fmt::format("node {} has not been queried yet", node.name));
    } else {
      entry->may_hold_data = true;
    }
  }
  report.shards_on_one_node = shards_on_one_node(ring_of_new_buckets(state), report.rs);
}

// A node that is up looks like redundancy, but stores nothing until the leader adds it to the ring.
void note_joining_nodes(const meta::Topology& topology, ClusterReport& report) {
  for (const NodeId node : waiting_nodes(topology)) {
    const auto entry = std::ranges::find(report.nodes, node, &NodeReport::id);
    if (entry != report.nodes.end() && entry->is_up)
      report.unverified.push_back(fmt::format("node {} has not entered the ring yet", entry->name));
  }
}

// The log and this node must both find no agreement: each alone lags briefly after a start.
void note_time_agreement(const TimeAgreement& agreement, const Registry& registry,
                         ClusterReport& report) {
  const meta::ClusterState& state = *report.state;
  report.clock_wait = state.clock_wait;
  if (state.is_time_agreed) return;
  std::vector<NodeId> voters;
  for (const NodeReport& node : report.nodes) {
    if (node.is_voter) voters.push_back(node.id);
  }
  if (!report.clock_wait) report.clock_wait = agreement.unstored_wait(report.term);
  const auto machines = std::ranges::count_if(report.nodes, [&registry](const NodeReport& node) {
    return !registry.has_unused_token(node.id);
  });
  report.lacks_time_agreement = machines > 1 && !agreement.majority_time(voters);
}

UpgradeReport upgrade_report(const meta::UpgradeRecord& record, const meta::ClusterState& state,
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
  UpgradeReport report;
  report.next = plan.next;
  report.lacking = names_of(plan.lacking);
  report.refused = names_of(plan.refused);
  report.build = meta::build_with(record, state.feature_level);
  report.is_held = plan.is_held;
  report.is_requested =
      record.wish == meta::UpgradeWish::now && record.wished_at == state.feature_level;
  const Duration left = options.write_epoch_interval * static_cast<std::int64_t>(plan.epochs_left);
  report.seconds_left = std::chrono::duration_cast<std::chrono::seconds>(left).count();
  return report;
}

bool has_run(const auto& result, const char* subject, ClusterReport& report) {
  if (!result) report.unknown[subject] = failure_text(result.error());
  return result.has_value();
}

}  // namespace

Task<ClusterReport> ClusterView::look(Instant deadline) {
  ClusterReport report;
  report.cluster_id = node_.local.cluster_id;
  report.self = node_.local.node_id;
  report.self_name = node_.local.node_name;
  report.rs = node_.growth.rs();
  const Registry& registry = node_.registry;
  report.near_full_share = node_.near_full_share;
  report.full_share = node_.full_share;
  report.metadata_dir = node_.local.data_dir;
  report.copies = metadata_copies();
  for (const NodeRecord& entry : registry.nodes())
    report.nodes.push_back(report_of(entry, node_.local.node_id));
  for (NodeReport& entry : report.nodes) {
    entry.may_hold_data = registry.may_hold_data(entry.id);
    entry.pools = registry.pools_of(entry.id);
    entry.clock_ahead = node_.time.ahead(entry.id);
  }
  std::ranges::sort(report.nodes, comes_before, &NodeReport::name);
  report.is_removed = registry.is_removed();
  if (report.is_removed) {  // the others reject its requests
    std::erase_if(report.nodes, [&](const NodeReport& entry) { return entry.id == report.self; });
    for (NodeReport& entry : report.nodes) entry.problem = "a removed node cannot query it";
    co_return report;
  }
  const raft::ReplicaStatus own = node_.peers.self().status().replica;
  report.leader = own.leader;
  report.term = own.term;
  report.rollback = node_.members.gate().objection();
  TaskGroup questions{env_.executor, env_.clock};
  // Each of these reads waits for the leader, and under load that takes a while.
  MetadataAnswers answers;
  questions.spawn(verify_redundancy(&report, &answers, deadline));
  questions.spawn(read_early_state(&answers, deadline));
  questions.spawn(read_members(&answers, deadline));
  questions.spawn(read_upgrade(&report, &answers, deadline));
  questions.spawn(read_lifecycle(&report, deadline));
  questions.spawn(read_repair_settings(&report, deadline));
  questions.spawn(count_uploads(deadline));
  questions.spawn(read_buckets(deadline));
  (void)co_await questions.join();
  // The first attempts fail immediately during an election.
  if (report.state && !report.unknown.empty()) {
    report.unknown.clear();
    deadline = std::max(deadline, env_.clock.now() + kVerifyTimeMin);
    if (!answers.upgrade) co_await read_upgrade(&report, &answers, deadline);
    if (!report.lifecycle) co_await read_lifecycle(&report, deadline);
    if (!report.repair_settings) co_await read_repair_settings(&report, deadline);
  }
  complete(report, answers);
  if (report.state && answers.upgrade) {
    report.upgrade = upgrade_report(*answers.upgrade, *report.state, node_.upgrades.options());
    if (report.state->feature_level < kLowestServedLevel)
      report.upgrade.obstacles =
          find_obstacles(*report.state, *answers.upgrade, answers.statuses, registry);
  }
  report.largest_buckets = largest_buckets_;
  report.buckets_at_quota = buckets_at_quota_;
  report.uploads = uploads_;
  report.uploads_counted_ms = uploads_counted_.time_since_epoch().count();
  for (const PeriodicTask* task : node_.tasks.periodic()) add_duties(*task, report.tasks);
  co_return report;
}

MetadataCopies ClusterView::metadata_copies() const {
  if (node_.copies == nullptr) return {};
  const raft::CopiesStatus copies = node_.copies->status();
  return {copies.wanted,  copies.whole, std::min(copies.drives_to_spare, copies.whole - 1),
          copies.problem, copies.delay, copies.slow_place};
}

std::optional<std::string> ClusterView::outdated_scheme(const meta::ClusterState& state) const {
  const RsConfig rs = node_.growth.rs();
  if (!node_.growth.is_automatic() ||
      rs.parity_shards >= automatic_rs(meta::place_count(ring_of_new_buckets(state))).parity_shards)
    return std::nullopt;
  return to_text(rs);
}

// A node queues its missing shards before it reports its drives as good. The queue is therefore
// read after the nodes have responded; in the other order both could look clean.
Task<void> ClusterView::verify_redundancy(ClusterReport* report, MetadataAnswers* answers,
                                          Instant deadline) {
  TaskGroup pings{env_.executor, env_.clock};
  for (NodeReport& entry : report->nodes) pings.spawn(ask(&entry, report, answers, deadline));
  (void)co_await pings.join();
  // A node that hangs uses up the deadline.
  if (answers->early_state) deadline = std::max(deadline, env_.clock.now() + kVerifyTimeMin);
  TaskGroup reads{env_.executor, env_.clock};
  reads.spawn(read_metadata(report, deadline));
  reads.spawn(read_schemes(report, deadline));
  (void)co_await reads.join();
  // The first attempt fails immediately during an election.
  if (report->state && !answers->voters) co_await read_members(answers, deadline);
}

void ClusterView::complete(ClusterReport& report, MetadataAnswers& answers) const {
  if (!report.state && answers.early_state) {
    report.state = std::move(answers.early_state);
    report.unverified.emplace_back("failed to read the repair queue");
  }
  if (answers.voters) {
    note_voters(*answers.voters, answers.statuses, report);
    if (are_votes_pending(*answers.voters, report, node_.registry.draining()))
      report.unverified.emplace_back(
          "nodes are joining, and do not vote for the metadata yet. If this lasts, check "
          "`predastore meta ls` and their logs");
  } else {
    report.unverified.emplace_back("failed to list the metadata voters");
  }
  if (report.state) {
    report.rs = node_.growth.rs();
    if (const auto scheme = outdated_scheme(*report.state))
      report.unverified.push_back(
          fmt::format("node {} still creates buckets with {}", node_.local.node_name, *scheme));
    note_ring(*report.state, report);
    note_uploads(answers.statuses, report);
    report.clock_ms = node_.time.now().time_since_epoch().count();
    note_time_agreement(node_.agreement, node_.registry, report);
  } else {
    report.unverified.clear();  // the missing leader explains all of them
    // An automatic scheme starts as 1+0, until the node has read the ring.
    const auto holders = std::ranges::count_if(report.nodes, &NodeReport::may_hold_data);
    if (node_.growth.is_automatic() && report.rs.parity_shards == 0 && holders > 1)
      report.rs = automatic_rs(static_cast<std::size_t>(holders));
  }
  report.write_quorum = chunk::write_quorum(report.rs);
}

Task<void> ClusterView::read_early_state(MetadataAnswers* answers, Instant deadline) {
  auto state = co_await node_.meta.cluster_state(deadline);
  if (state) answers->early_state = std::move(*state);
}

Task<void> ClusterView::read_schemes(ClusterReport* report, Instant deadline) {
  auto topology = co_await node_.meta.topology(deadline);
  if (topology) {
    report->stored_schemes = topology->schemes;
    report->chunk_count = topology->layout_count;
  } else {
    report->unverified.emplace_back("failed to read the erasure coding schemes in use");
    co_return;
  }
  if (topology->has_pools()) co_await read_selections(report, &*topology, deadline);
  if (node_.growth.is_automatic()) note_joining_nodes(*topology, *report);
  co_await find_awaited(report, &*topology, deadline);
  // Old rings still name a drained node. If the drains are unknown, it counts as a holder of data.
  const auto drains = co_await fetch_drains(&node_.meta, topology->draining, deadline);
  if (!drains) co_return;
  report->drains = *drains;
  for (NodeReport& entry : report->nodes) {
    if (drains->contains(entry.id) && drains->at(entry.id).state == DrainState::done)
      entry.may_hold_data = false;
  }
}

// A stale result hides no stored chunk, because those are counted in every report.
Task<void> ClusterView::read_selections(ClusterReport* report, const meta::Topology* topology,
                                        Instant deadline) {
  if (env_.clock.now() >= selections_again_at_) {
    const auto buckets = co_await node_.meta.list_stored_buckets(deadline);
    if (buckets) {
      selections_.clear();
      for (const auto& each :
           meta::selections_of(topology->ring, topology->pools, *buckets, topology->classes))
        selections_.insert(each.first);
      selections_again_at_ = env_.clock.now() + kSelectionsLifetimePerBucket * std::ssize(*buckets);
    } else {
      report->unverified.emplace_back("failed to read the pools of the buckets");
    }
  }
  report->selections = selections_;
}

// A join token that has not been used does not stand for a machine yet.
Task<void> ClusterView::find_awaited(ClusterReport* report, const meta::Topology* topology,
                                     Instant deadline) {
  if (!node_.growth.is_automatic() || report->rs.parity_shards > 0) co_return;
  for (const NodeRecord& node : topology->nodes) {
    if (node.is_departed || topology->draining.contains(node.node)) continue;
    const auto entry = std::ranges::find(report->nodes, node.node, &NodeReport::id);
    const bool is_listed = entry != report->nodes.end();  // the registry can lag
    if (is_listed && (entry->is_up || entry->may_hold_data)) continue;
    const std::string id = meta::settings::id_of(node.node);
    const auto token = co_await kJoinRecord.get(node_.meta, deadline, id);
    if (token && *token && (*token)->machine.empty()) continue;
    if (is_listed)
      entry->is_awaited = true;
    else
      report->unverified.push_back(fmt::format("node {} is joining", node.name));
  }
}

Task<void> ClusterView::count_uploads(Instant deadline) {
  const Instant now = env_.clock.now();
  if (now < uploads_again_at_) co_return;
  uploads_again_at_ = now + kUploadsInterval;
  const WallTime wall = env_.clock.wall_now();
  const WallTime old_before = wall - kUploadIsOld;
  auto counted = co_await node_.meta.open_uploads(old_before.time_since_epoch().count(), deadline);
  uploads_.reset();
  if (counted) uploads_ = *counted;
  uploads_counted_ = wall;
  // The warning about abandoned uploads should end soon after they do.
  if (counted && counted->abandoned_count > 0)
    uploads_again_at_ = now + std::clamp<Duration>(100 * (env_.clock.now() - now), kBucketsInterval,
                                                   kUploadsInterval);
}

Task<void> ClusterView::read_buckets(Instant deadline) {
  const Instant now = env_.clock.now();
  if (now < buckets_again_at_) co_return;
  buckets_again_at_ = now + kBucketsInterval;
  const auto uses = co_await node_.meta.bucket_uses(0, deadline);
  if (!uses) co_return;
  buckets_at_quota_.clear();
  std::ranges::copy_if(*uses, std::back_inserter(buckets_at_quota_), has_reached_quota);
  largest_buckets_.resize(std::min<std::size_t>(uses->size(), kLargestBuckets));
  std::ranges::partial_sort_copy(*uses, largest_buckets_, std::ranges::greater{},
                                 &meta::BucketUse::bytes_with_trash,
                                 &meta::BucketUse::bytes_with_trash);
}

// `answers` are the caller's, which waits for this.
Task<void> ClusterView::read_members(MetadataAnswers* answers, Instant deadline) {
  auto found = co_await fetch_voter_facts(&node_.members, &node_.meta, deadline);
  if (found) answers->voters = std::move(*found);
}

Task<void> ClusterView::read_upgrade(ClusterReport* report, MetadataAnswers* answers,
                                     Instant deadline) {
  auto found = co_await meta::load_upgrade(&node_.meta, deadline);
  if (has_run(found, "upgrades", *report)) answers->upgrade = std::move(*found);
}

Task<void> ClusterView::read_lifecycle(ClusterReport* report, Instant deadline) {
  meta::LifecycleClient client{node_.meta};
  auto status = co_await client.status(meta::LifecycleDetail::buckets, deadline);
  if (has_run(status, "lifecycle", *report)) report->lifecycle = *std::move(status);
}

Task<void> ClusterView::read_repair_settings(ClusterReport* report, Instant deadline) {
  auto found = co_await repair::fetch_repair_settings(&node_.meta, deadline);
  if (has_run(found, "rebuilds", *report)) report->repair_settings = std::move(*found);
}

// `entry` and `report` are the caller's, which waits for this.
Task<void> ClusterView::ask(NodeReport* entry, ClusterReport* report, MetadataAnswers* answers,
                            Instant deadline) {
  auto status = co_await node_.peers.ping(entry->id, deadline);
  if (!status) {
    entry->problem = failure_text(status.error());
    entry->is_stopped = reason_of(status) == Reason::connection_refused;
    co_return;
  }
  entry->is_up = true;
  answers->statuses[entry->id] = *status;
  if (status->is_starting)
    report->unverified.push_back(
        fmt::format("node {} has not opened its S3 port yet", entry->name));
  entry->is_drive_good = are_drives_good(*status);
  if (is_verifying_shards(*status)) {
    std::string text = fmt::format("node {} is verifying its shards after a start", entry->name);
    if (!status->adoption_progress.empty()) text += " (" + status->adoption_progress + ")";
    report->unverified.push_back(std::move(text));
  }
  entry->drives = std::move(status->drives);
  entry->upkeep = status->upkeep;
  entry->integrity = status->integrity;
  entry->lane = status->lane;
  entry->heal = std::move(status->heal);
  entry->node_digest = status->node_digest;
  for (const CloneSighting& clone : status->clones) report->clones[clone.node] = clone.where;
  entry->version = status->version;
  entry->uptime = status->uptime;
  note_replica(VoterFacts{}, status->replica, *entry);
  entry->capacity_bytes = status->drive.capacity_bytes;
  entry->used_bytes = status->drive.used_bytes;
  entry->is_metadata_near_full = status->is_metadata_near_full;
  entry->is_metadata_full = status->is_metadata_full;
  entry->damage_count = status->drive.damage_count;
  entry->applied_index = status->replica.applied_index;
  // A node that was cut off may know less than another one.
  if (status->replica.term >= report->term && status->replica.leader) {
    report->term = status->replica.term;
    report->leader = status->replica.leader;
  }
}

Task<void> ClusterView::read_metadata(ClusterReport* report, Instant deadline) {
  auto state = co_await node_.meta.cluster_state(deadline);
  if (!state) co_return;
  if (!state->unsettled_nodes.empty()) {
    const auto old = co_await node_.meta.old_rings(deadline);
    if (old) state->unsettled_nodes = old->departed;
  }
  if (state->repair_pending > 0) {
    auto waiting = co_await node_.meta.repair_queue(kWaitingMax, deadline);
    if (waiting) report->waiting = std::move(*waiting);
  }
  report->state = std::move(*state);
  if (report->waiting.empty()) co_return;
  const auto acknowledged = co_await kAcknowledgedLoss.get(node_.meta, deadline);
  if (acknowledged && *acknowledged) exclude_acknowledged(*report, **acknowledged);
}

}  // namespace predastore::cluster
