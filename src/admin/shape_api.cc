#include "admin/shape_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "admin/growth_json.h"
#include "meta/settings.h"
#include "model/node_digest.h"
#include "repair/jobs/empty_node.h"
#include "repair/jobs/job_runner.h"
#include "repair/jobs/ring_change.h"
#include "repair/shape/shape_looks.h"
#include "repair/shape/shape_steps.h"
#include "shard/drives/move_room.h"

namespace predastore::admin {

namespace json = boost::json;
using repair::Consent;
using repair::ShapeVerb;

namespace {

constexpr Duration kTimeout = 10s;
constexpr Duration kLookTimeout = 1500ms;
constexpr Duration kNodesLearn = 10s;  // they look every second
constexpr Duration kAskAgainAfter = 200ms;
// A node that restarts, or misses one answer, is not dead.
constexpr int kDeadAfterLooks = 3;
constexpr Duration kDeadLookInterval = 1s;
constexpr std::size_t kOldRingsMax = 64;

bool is_true(const json::object& wanted, const char* key) {
  const json::value* value = wanted.if_contains(key);
  return value != nullptr && value->is_bool() && value->as_bool();
}

std::uint64_t room_of(const cluster::NodeReport& node, const cluster::ClusterReport& report) {
  std::vector<shard::DriveInfo> drives = node.drives;
  if (drives.empty()) {  // of a version that did not tell
    drives.emplace_back();
    drives.back().status.capacity_bytes = node.capacity_bytes;
    drives.back().status.used_bytes = node.used_bytes;
  }
  std::uint64_t sum = 0;
  for (const shard::DriveInfo& drive : drives)
    sum += shard::room_for_moves(drive, report.near_full_share, report.full_share);
  return sum;
}

repair::ShapeNode node_of(const cluster::NodeReport& node, const cluster::ClusterReport& report) {
  repair::ShapeNode made;
  made.id = node.id;
  made.name = node.name;
  made.is_up = node.is_up;
  made.is_voter = node.is_voter;
  made.used_bytes = node.used_bytes;
  made.room_bytes = node.is_up ? room_of(node, report) : 0;
  return made;
}

// What nobody has consented to, with the words that would.
std::string refusal_of(const ShapeOrder& order, const repair::ShapePlan& plan) {
  std::string text;
  bool needs_force = false;
  bool needs_loss = false;
  for (const repair::Objection& objection : plan.objections) {
    const bool is_loss = objection.consent == Consent::lose_data;
    if (is_loss ? order.may_lose_data : order.is_forced) continue;
    (is_loss ? needs_loss : needs_force) = true;
    text += (text.empty() ? "" : "; ") + objection.why;
  }
  if (needs_loss) text += ". With --lose-data the node goes, and what only it has is lost";
  if (needs_force) text += ". With --force it is done all the same";
  return text;
}

}  // namespace

void take_consent(const json::object& wanted, ShapeOrder* order) {
  order->is_dry_run = is_true(wanted, "dry_run");
  order->is_forced = is_true(wanted, "force");
  order->may_lose_data = is_true(wanted, "lose_data");
}

Instant ShapeApi::deadline() const { return env_.clock.now() + kTimeout; }

Task<Result<json::object>> ShapeApi::change(ShapeOrder order) {
  PREDA_CO_TRY(Look now, co_await look(order.wish));
  PREDA_CO_TRY(repair::ShapePlan plan, repair::plan_shape(now.facts, order.wish));
  repair::ShapeMoves moves;
  PREDA_CO_CHECK(co_await weigh(&order, &now, &plan, &moves));
  if (order.is_dry_run)
    co_return co_await describe(std::move(order), std::move(now), std::move(plan),
                                std::move(moves));
  const std::string refusal = refusal_of(order, plan);
  if (!refusal.empty()) co_return make_error(ErrorCode::Conflict, refusal);
  const repair::ShapeWish& wish = order.wish;
  const bool names_more = wish.verb != ShapeVerb::drain && wish.verb != ShapeVerb::remove;
  if (plan.change.ring && names_more) {
    PREDA_CO_CHECK(co_await wait_until_known());
  }
  // The metadata's group first: it refuses what would cost its majority.
  if (wish.verb == ShapeVerb::replace) {
    PREDA_CO_CHECK(co_await give_vote(wish.node, wish.with));
  }
  if (wish.verb == ShapeVerb::remove) {
    PREDA_CO_CHECK(co_await leave_group(wish.node));
  }
  json::array notes;
  for (const std::string& note : plan.notes) notes.emplace_back(note);
  PREDA_CO_TRY(const JobId job,
               co_await repair::make_change(env_.clock, meta_, std::move(plan.change)));
  json::object done;
  done["job"] = job.value();
  if (!notes.empty()) done["notes"] = std::move(notes);
  co_return done;
}

Task<Result<json::object>> ShapeApi::repeat() {
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  meta::ShapeChange nothing;
  nothing.from = topology.ring.epoch;
  nothing.departed_count = static_cast<std::uint32_t>(std::ranges::count_if(
      topology.nodes, [](const NodeRecord& node) { return node.is_departed; }));
  PREDA_CO_TRY(const JobId job,
               co_await repair::make_change(env_.clock, meta_, std::move(nothing)));
  json::object done;
  done["job"] = job.value();
  co_return done;
}

// ---- what is known

Task<Result<ShapeApi::Look>> ShapeApi::look(repair::ShapeWish wish) {
  Look now;
  PREDA_CO_TRY(now.facts.topology, co_await meta_.topology(deadline()));
  const meta::Topology& topology = now.facts.topology;
  PREDA_CO_TRY(const cluster::ClusterReport report, co_await look_at_nodes(topology));
  for (const cluster::NodeReport& node : report.nodes) {
    now.facts.nodes.push_back(node_of(node, report));
    if (!node.is_up || !node.is_drive_good) {
      if (node.may_hold_data) now.away.insert(node.id);
    }
    now.used_bytes += node.used_bytes;
  }
  const auto node = std::ranges::find(now.facts.nodes, wish.node, &repair::ShapeNode::id);
  if (wish.is_dead && node != now.facts.nodes.end() && !node->is_up) {
    PREDA_CO_TRY(node->is_up, co_await answers_after_all(wish.node));
  }
  PREDA_CO_TRY(const std::vector<BucketRecord> buckets, co_await meta_.list_buckets(deadline()));
  for (const BucketRecord& bucket : buckets) now.facts.schemes.try_emplace(bucket.rs, bucket.name);
  const bool needs_place = wish.verb == ShapeVerb::activate || wish.verb == ShapeVerb::replace;
  if (needs_place && !repair::names(topology.ring, wish.node)) {
    PREDA_CO_TRY(now.facts.old_rings, co_await old_rings(topology));
  }
  co_return now;
}

// All that are registered, which may have been a moment ago.
Task<Result<cluster::ClusterReport>> ShapeApi::look_at_nodes(meta::Topology topology) {
  const Instant until = env_.clock.now() + kNodesLearn;
  for (;;) {
    cluster::ClusterReport report = co_await view_.look(env_.clock.now() + kLookTimeout);
    const auto unknown = std::ranges::find_if(topology.nodes, [&report](const NodeRecord& node) {
      return !node.is_departed && std::ranges::find(report.nodes, node.node,
                                                    &cluster::NodeReport::id) == report.nodes.end();
    });
    if (unknown == topology.nodes.end()) co_return report;
    if (env_.clock.now() >= until)
      co_return make_error(ErrorCode::Unavailable,
                           "node " + unknown->name + " is not known here yet; come again");
    co_await sleep_for(env_.clock, kAskAgainAfter);
  }
}

Task<Result<bool>> ShapeApi::answers_after_all(NodeId node) {
  for (int looks = 1; looks < kDeadAfterLooks; ++looks) {
    co_await sleep_for(env_.clock, kDeadLookInterval);
    const cluster::ClusterReport report = co_await view_.look(env_.clock.now() + kLookTimeout);
    const auto found = std::ranges::find(report.nodes, node, &cluster::NodeReport::id);
    if (found != report.nodes.end() && found->is_up) co_return true;
  }
  co_return false;
}

Task<Result<std::vector<RingRecord>>> ShapeApi::old_rings(meta::Topology topology) {
  std::vector<RingRecord> rings;
  for (auto epoch = topology.layouts_by_epoch.rbegin();
       epoch != topology.layouts_by_epoch.rend() && rings.size() < kOldRingsMax; ++epoch) {
    if (epoch->first >= topology.ring.epoch) continue;
    auto ring = co_await meta_.ring(epoch->first, deadline());
    if (!ring && ring.error().code == ErrorCode::NotFound) continue;
    if (!ring) co_return ring.error();
    rings.push_back(*std::move(ring));
  }
  co_return rings;
}

// ---- what it costs. All pointers are the caller's, which waits.

Task<Result<void>> ShapeApi::weigh(const ShapeOrder* order, const Look* now,
                                   repair::ShapePlan* plan, repair::ShapeMoves* moves) {
  const repair::ShapeWish& wish = order->wish;
  const bool leaves = wish.verb == ShapeVerb::remove || wish.verb == ShapeVerb::replace;
  if (leaves && wish.is_dead) {
    PREDA_CO_TRY(const repair::DataLeft left,
                 co_await repair::count_loss(env_.clock, meta_, wish.node, now->away));
    repair::weigh_loss(left, order->node, plan);
  }
  if (wish.verb == ShapeVerb::remove && !wish.is_dead) {
    PREDA_CO_CHECK(co_await repair::check_node_is_empty(env_.clock, meta_, wish.node));
  }
  if (!plan->change.ring && !order->is_dry_run) co_return Result<void>{};
  const RingRecord& ring = plan->change.ring ? *plan->change.ring : now->facts.topology.ring;
  PREDA_CO_TRY(*moves, co_await repair::count_moves(env_.clock, meta_, ring, now->used_bytes));
  repair::weigh_moves(now->facts, *moves, plan);
  co_return Result<void>{};
}

// What a rebalance that runs does, else what it may do. 0: there is no limit.
Task<Result<double>> ShapeApi::present_rate() {
  PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await meta_.jobs(deadline()));
  for (const JobRecord& job : jobs) {
    const std::int64_t taken_ms = job.updated_ms - job.started_ms;
    if (job.kind == JobKind::rebalance && job.state == JobState::running && taken_ms > 5000 &&
        job.progress.bytes_done > 0)
      co_return static_cast<double>(job.progress.bytes_done) * 1000.0 /
          static_cast<double>(taken_ms);
  }
  std::uint64_t rate = repair::JobRunnerOptions{}.bytes_per_second;
  PREDA_CO_TRY(const auto setting, co_await meta_.get_setting(repair::kJobRateSetting, deadline()));
  if (setting) (void)std::from_chars(setting->data(), setting->data() + setting->size(), rate);
  co_return static_cast<double>(rate);
}

Task<Result<json::object>> ShapeApi::describe(ShapeOrder order, Look now, repair::ShapePlan plan,
                                              repair::ShapeMoves moves) {
  PREDA_CO_TRY(const double rate, co_await present_rate());
  json::object body;
  body["dry_run"] = true;
  json::object moving;
  moving["chunks"] = moves.chunks;
  moving["shards"] = moves.shards;
  moving["bytes"] = moves.bytes;
  moving["estimated"] = moves.is_estimate;
  if (rate > 0) moving["seconds"] = static_cast<double>(moves.bytes) / rate;
  json::object into;
  for (const repair::ShapeNode& node : now.facts.nodes) {
    const auto bytes = moves.bytes_into.find(node.id);
    if (bytes == moves.bytes_into.end()) continue;
    json::object one;
    one["bytes"] = bytes->second;
    one["room_bytes"] = node.room_bytes;
    into[node.name] = std::move(one);
  }
  moving["into"] = std::move(into);
  body["moves"] = std::move(moving);
  body["failures_during"] = plan.failures_during;
  body["failures_after"] = plan.failures_after;
  if (plan.change.ring) {
    json::object ring = ring_json(*plan.change.ring, now.facts.topology.nodes);
    ring["epoch"] = next(now.facts.topology.ring.epoch).value();
    body["ring"] = std::move(ring);
  }
  json::array objections;
  for (const repair::Objection& objection : plan.objections) {
    json::object one;
    one["reason"] = objection.why;
    one["consent"] = objection.consent == Consent::lose_data ? "lose_data" : "force";
    objections.push_back(std::move(one));
  }
  body["objections"] = std::move(objections);
  body["refused"] = !refusal_of(order, plan).empty();
  json::array notes;
  for (const std::string& note : plan.notes) notes.emplace_back(note);
  body["notes"] = std::move(notes);
  co_return body;
}

// ---- steps that are no part of the command

// Every node that is up has the address of a new one before it is to write there. One that does not
// tell is of a version that looked every second as well.
Task<Result<void>> ShapeApi::wait_until_known() {
  const Instant until = env_.clock.now() + kNodesLearn;
  for (;;) {
    PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
    const std::uint64_t digest = node_digest(topology.nodes);
    const cluster::ClusterReport report = co_await view_.look(env_.clock.now() + kLookTimeout);
    const auto behind =
        std::ranges::find_if(report.nodes, [digest](const cluster::NodeReport& node) {
          return node.is_up && node.node_digest != 0 && node.node_digest != digest;
        });
    if (behind == report.nodes.end()) co_return Result<void>{};
    if (env_.clock.now() >= until)
      co_return make_error(ErrorCode::Unavailable,
                           "node " + behind->name + " does not know all nodes yet; come again");
    co_await sleep_for(env_.clock, kAskAgainAfter);
  }
}

// Its replica of the metadata goes with it, if it has one; refused when that costs the majority.
Task<Result<void>> ShapeApi::leave_group(NodeId node) {
  auto left = co_await membership_.change(cluster::MemberVerb::remove, node, deadline());
  if (!left && left.error().code == ErrorCode::NotFound) co_return Result<void>{};
  co_return left;
}

// A voter that goes leaves a vote for the new node, which learns from then on, and votes when it
// has caught up. That it is to is written down before the old one goes.
Task<Result<void>> ShapeApi::give_vote(NodeId from, NodeId to) {
  PREDA_CO_TRY(const cluster::GroupReport group, co_await membership_.group(deadline()));
  const auto replica_of = [&](NodeId node) {
    return std::ranges::find(group.members, node, &cluster::MemberReport::node) !=
           group.members.end();
  };
  if (!replica_of(from)) co_return Result<void>{};
  const bool votes = std::ranges::any_of(group.members, [&](const cluster::MemberReport& each) {
    return each.node == from && each.is_voter;
  });
  // The new replica first: a promotion of a node that has none is struck off as done.
  if (!replica_of(to)) {
    PREDA_CO_CHECK(co_await membership_.change(cluster::MemberVerb::add, to, deadline()));
  }
  if (votes) {
    PREDA_CO_CHECK(
        co_await meta::settings::kPromotion.put(meta_, 1, deadline(), meta::settings::id_of(to)));
  }
  co_return co_await leave_group(from);
}

}  // namespace predastore::admin
