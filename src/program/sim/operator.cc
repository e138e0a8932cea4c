#include "sim/operator.h"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include "cluster/members/member_replica.h"
#include "cluster/members/registry.h"
#include "repair/healing/repair_settings.h"
#include "repair/jobs/ring_change.h"
#include "repair/shape/shape_steps.h"
#include "sim/metadata_drives.h"

namespace predastore::sim {
namespace {

constexpr Duration kPause = 300ms;  // between two attempts
constexpr Duration kCalm = 3s;      // without a chunk that waits, so that what was under way is in

NodeRecord record_of(NodeId node) {
  NodeRecord record;
  record.node = node;
  record.name = "n" + std::to_string(node.value());
  record.cluster_address = record.name + ":7700";
  record.is_voter = false;
  return record;
}

bool is_current(const meta::Topology& topology, NodeId node) {
  return std::ranges::any_of(topology.nodes, [node](const NodeRecord& record) {
    return record.node == node && !record.is_departed;
  });
}

Result<std::size_t> number_of(const std::string& word) {
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
  if (error != std::errc{} || end != word.data() + word.size() || number == 0)
    return make_error(ErrorCode::InvalidArgument, "\"" + word + "\" is no number");
  return number;
}

}  // namespace

Result<Step> parse_step(std::string_view text) {
  std::istringstream words{std::string{text}};
  std::string verb;
  words >> verb;
  const std::pair<const char*, Step::Kind> verbs[] = {
      {"add", Step::Kind::add},         {"drain", Step::Kind::drain},
      {"remove", Step::Kind::remove},   {"lose", Step::Kind::lose},
      {"replace", Step::Kind::replace}, {"migrate", Step::Kind::migrate},
      {"renew", Step::Kind::renew},     {"outage", Step::Kind::outage},
      {"wait", Step::Kind::wait},       {"lose_disk", Step::Kind::lose_disk}};
  const auto* const found =
      std::ranges::find(verbs, verb, [](const auto& entry) { return std::string{entry.first}; });
  if (found == std::end(verbs))
    return make_error(ErrorCode::InvalidArgument, "no step \"" + std::string{text} + "\"");
  Step step;
  step.kind = found->second;
  if (step.kind == Step::Kind::migrate) {
    unsigned data = 0;
    unsigned parity = 0;
    char plus = 0;
    if (!(words >> data >> plus >> parity) || plus != '+' || data == 0 || data > 16 || parity > 8)
      return make_error(ErrorCode::InvalidArgument, "no scheme in \"" + std::string{text} + "\"");
    step.rs = {static_cast<std::uint8_t>(data), static_cast<std::uint8_t>(parity)};
    if (std::string name; words >> name) {
      PREDA_TRY(step.pool, Pool::parse(name));
    }
    return step;
  }
  if (std::string word; step.kind == Step::Kind::wait && words >> word) {
    PREDA_TRY(const std::size_t seconds, number_of(word));
    step.duration = std::chrono::seconds(seconds);
    return step;
  }
  for (std::string word; words >> word;) {
    PREDA_TRY(const std::size_t number, number_of(word));
    step.machines.push_back(number - 1);
  }
  const bool is_pair = step.kind == Step::Kind::replace || step.kind == Step::Kind::renew;
  const std::size_t wanted = is_pair ? 2 : 1;
  const bool is_list = step.kind == Step::Kind::lose && !step.machines.empty();
  if (step.machines.size() != wanted && !is_list)
    return make_error(ErrorCode::InvalidArgument, "nodes of \"" + std::string{text} + "\"");
  return step;
}

// ---- steps

Task<Result<void>> Operator::perform(std::vector<Step> steps, Instant deadline) {
  for (const Step& step : steps) {
    PREDA_CO_CHECK(co_await perform(step, deadline));
  }
  co_return Result<void>{};
}

Task<Result<void>> Operator::perform(Step step, Instant deadline) {
  switch (step.kind) {
    case Step::Kind::add: co_return co_await add(step.machines[0], deadline);
    case Step::Kind::drain: co_return co_await drain(step.machines[0], deadline);
    case Step::Kind::lose: co_return co_await lose(step.machines, deadline);
    case Step::Kind::replace:
      co_return co_await replace(step.machines[0], step.machines[1], deadline);
    case Step::Kind::migrate: co_return co_await migrate(step.rs, step.pool, deadline);
    case Step::Kind::renew: co_return co_await renew(step.machines[0], step.machines[1], deadline);
    case Step::Kind::outage: co_return co_await outage(step.machines[0], deadline);
    case Step::Kind::lose_disk: co_return co_await lose_disk(step.machines[0], deadline);
    case Step::Kind::wait: co_await sleep_for(clock_, step.duration); co_return Result<void>{};
    case Step::Kind::remove: break;
  }
  PREDA_CO_CHECK(co_await leave_group(step.machines[0], deadline));
  PREDA_CO_CHECK(co_await reshape(repair::ShapeVerb::remove, step.machines[0], {}, deadline));
  cluster_.retire(step.machines[0]);
  co_return Result<void>{};
}

// Its replica of the metadata goes first, and is refused while that would cost the majority.
Task<Result<void>> Operator::leave_group(std::size_t machine, Instant deadline) {
  const NodeId node = cluster_.node_of(machine);
  Attempt attempt = [this, node](node::Node& at) -> Task<Result<bool>> {
    const auto left =
        co_await at.members().change_node(raft::MemberChange::Kind::remove, node, soon());
    if (!left && left.error().code != ErrorCode::NotFound) co_return left.error();
    co_return true;
  };
  co_return co_await until("the group of replicas", std::move(attempt), deadline);
}

Task<Result<void>> Operator::add(std::size_t machine, Instant deadline) {
  PREDA_CO_CHECK(co_await join(machine, deadline));
  PREDA_CO_CHECK(co_await give_share(machine, deadline));
  co_return co_await run_job(JobKind::rebalance, {}, deadline);
}

Task<Result<void>> Operator::give_share(std::size_t machine, Instant deadline) {
  const NodeId node = cluster_.node_of(machine);
  Attempt attempt = [this, node](node::Node& at) -> Task<Result<bool>> {
    meta::MetaService& service = at.meta();
    PREDA_CO_TRY(const meta::Topology topology, co_await service.topology(soon()));
    if (repair::names(topology.ring, node)) co_return true;
    repair::ShapeWish wish;
    PREDA_CO_TRY(wish.ring, repair::with_node(topology.ring, node, 100, ""));
    PREDA_CO_TRY(repair::ShapePlan plan, repair::plan_shape(facts_of(topology), wish));
    PREDA_CO_CHECK(co_await repair::make_change(clock_, service, std::move(plan.change)));
    co_return false;  // seen by the next look
  };
  co_return co_await until("the ring", std::move(attempt), deadline);
}

// The moment is any within the first second of the job's work. No chunk lacks a shard then, for one
// is what the cluster promises to survive; other faults go on at once.
Task<Result<void>> Operator::renew(std::size_t machine, std::size_t added, Instant deadline) {
  if (faults_ != nullptr) faults_->stop();
  PREDA_CO_CHECK(co_await await_whole(deadline));
  PREDA_CO_CHECK(co_await join(added, deadline));
  PREDA_CO_CHECK(co_await give_share(added, deadline));
  PREDA_CO_TRY(const JobId id, co_await start_job(JobKind::rebalance, {}, deadline));
  Attempt is_claimed = [this, id](node::Node& at) -> Task<Result<bool>> {
    PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await at.meta().jobs(soon()));
    const auto job = std::ranges::find(jobs, id, &JobRecord::id);
    co_return job != jobs.end() && job->claim > 0;
  };
  PREDA_CO_CHECK(co_await until("work on a job", std::move(is_claimed), deadline));
  co_await sleep_for(clock_, std::chrono::milliseconds(scheduler_.history_hash() % 1000));
  const MetadataDrives drives{cluster_};
  bool loses_metadata = false;
  Attempt is_whole = [this, machine, &drives,
                      &loses_metadata](node::Node& at) -> Task<Result<bool>> {
    PREDA_CO_TRY(const meta::ClusterState state, co_await at.meta().cluster_state(soon()));
    if (!cluster_.is_up(machine)) co_return false;
    loses_metadata = drives.depends_on_data_drives(machine);
    const bool votes = node_at(cluster_.life(machine)).replica().status().is_voter;
    if (loses_metadata && votes && !drives.has_spare_voter(machine)) co_return false;
    co_return state.repair_pending == 0 && (faults_ == nullptr || faults_->wiped().empty());
  };
  PREDA_CO_CHECK(co_await until("a whole cluster", std::move(is_whole), deadline));
  say("the drives of n" + std::to_string(machine + 1) + " are replaced by empty ones");
  cluster_.kill(machine, Cluster::Death::process);
  cluster_.disk(machine).wipe(std::string{NodeProgram::kDataDirectory} + "/drives");
  if (loses_metadata && faults_ != nullptr) faults_->note_reverted_replica(machine);
  cluster_.start(machine);
  if (faults_ != nullptr) faults_->start();
  co_return co_await watch_job(id, deadline);
}

Task<Result<void>> Operator::lose_disk(std::size_t machine, Instant deadline) {
  if (faults_ != nullptr) faults_->stop();
  MetadataDrives drives{cluster_};
  for (bool is_redundant = false; !is_redundant;) {
    PREDA_CO_CHECK(co_await await_whole(deadline));
    is_redundant = drives.has_spare_copy(machine) || drives.has_spare_voter(machine);
  }
  say("n" + std::to_string(machine + 1) + " loses the disk with " + drives.directory(machine));
  drives.lose_with_shards(machine);
  cluster_.start(machine);
  if (faults_ != nullptr) faults_->start();
  co_return Result<void>{};
}

Task<Result<void>> Operator::outage(std::size_t machine, Instant deadline) {
  if (faults_ != nullptr) faults_->stop();
  PREDA_CO_CHECK(co_await await_whole(deadline));
  say("n" + std::to_string(machine + 1) + " is down until it is rebuilt elsewhere");
  cluster_.kill(machine, Cluster::Death::power);
  const NodeId node = cluster_.node_of(machine);
  Attempt is_rebuilt = [this, node](node::Node& at) -> Task<Result<bool>> {
    meta::MetaService& service = at.meta();
    PREDA_CO_CHECK(co_await meta::settings::kRebuildAfter.put(service, 1, soon()));
    PREDA_CO_TRY(const auto settings, co_await repair::fetch_repair_settings(&service, soon()));
    const auto found = settings.outages.nodes.find(node);
    co_return found != settings.outages.nodes.end() &&
        found->second.state == repair::OutageState::rebuilt;
  };
  PREDA_CO_CHECK(co_await until("the rebuild of a node", std::move(is_rebuilt), deadline));
  cluster_.start(machine);
  if (faults_ != nullptr) faults_->start();
  co_return Result<void>{};
}

Task<Result<void>> Operator::drain(std::size_t machine, Instant deadline) {
  PREDA_CO_CHECK(co_await reshape(repair::ShapeVerb::drain, machine, {}, deadline));
  PREDA_CO_CHECK(co_await run_job(JobKind::rebalance, {}, deadline));
  co_return co_await check_empty(machine, deadline);
}

Task<Result<void>> Operator::lose(std::vector<std::size_t> machines, Instant deadline) {
  if (faults_ != nullptr) faults_->stop();
  PREDA_CO_CHECK(co_await await_whole(deadline));
  for (const std::size_t machine : machines) cluster_.retire(machine);
  for (const std::size_t machine : machines) {
    say("n" + std::to_string(machine + 1) + " is lost for good");
    PREDA_CO_CHECK(co_await reshape(repair::ShapeVerb::remove, machine, {}, deadline));
  }
  if (faults_ != nullptr) faults_->start();
  PREDA_CO_CHECK(co_await run_job(JobKind::rebalance, {}, deadline));
  for (const std::size_t machine : machines) {
    PREDA_CO_CHECK(co_await check_empty(machine, deadline));
  }
  co_return Result<void>{};
}

Task<Result<void>> Operator::replace(std::size_t before, std::size_t after, Instant deadline) {
  if (faults_ != nullptr) faults_->stop();
  PREDA_CO_CHECK(co_await await_whole(deadline));
  cluster_.retire(before);
  say("n" + std::to_string(before + 1) + " is lost for good");
  PREDA_CO_CHECK(co_await join(after, deadline));
  PREDA_CO_CHECK(co_await reshape(repair::ShapeVerb::replace, before, after, deadline));
  if (faults_ != nullptr) faults_->start();
  PREDA_CO_CHECK(co_await run_job(JobKind::rebalance, {}, deadline));
  co_return co_await check_empty(before, deadline);
}

// What was under way with the old scheme when the job made its last pass is found by another one.
Task<Result<void>> Operator::migrate(RsConfig rs, std::optional<Pool> pool, Instant deadline) {
  Attempt set = [this, rs, pool](node::Node& at) -> Task<Result<bool>> {
    meta::BucketOptions options;
    options.bucket = bucket_;
    options.rs = rs;
    options.pool = pool;
    PREDA_CO_CHECK(co_await at.meta().set_bucket_options(options, soon()));
    co_return true;
  };
  PREDA_CO_CHECK(co_await until("the scheme", std::move(set), deadline));
  for (;;) {
    PREDA_CO_CHECK(co_await run_job(JobKind::rs_migrate, bucket_, deadline));
    bool is_done = false;
    Attempt look = [this, rs, pool, &is_done](node::Node& at) -> Task<Result<bool>> {
      std::string after;
      is_done = true;
      for (;;) {
        PREDA_CO_TRY(const auto page, co_await at.meta().layouts_after(after, 500, soon()));
        if (page.empty()) co_return true;
        for (const ChunkLayout& layout : page)
          is_done = is_done && layout.rs == rs && (!pool || layout.pool == *pool);
        after = chunk_key(page.back().object_id, page.back().chunk_index);
      }
    };
    PREDA_CO_CHECK(co_await until("the layouts", std::move(look), deadline));
    if (is_done) co_return Result<void>{};
  }
}

// ---- what they are made of

Task<Result<void>> Operator::until(std::string what, Attempt attempt, Instant deadline) {
  Error last = make_error(ErrorCode::TimedOut, "nobody was asked");
  while (scheduler_.now() < deadline) {
    const std::shared_ptr<Life> life = cluster_.next_up(next_);
    if (life != nullptr) {
      const auto done = co_await attempt(node_at(life));
      if (done && *done && !life->is_dead) co_return Result<void>{};
      if (!done) last = done.error();
    }
    co_await sleep_for(clock_, kPause);
  }
  co_return make_error(ErrorCode::TimedOut, what + ": " + last.to_string());
}

repair::ShapeFacts Operator::facts_of(const meta::Topology& topology) const {
  repair::ShapeFacts facts;
  facts.topology = topology;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    repair::ShapeNode node;
    node.id = cluster_.node_of(i);
    node.is_up = cluster_.is_up(i);
    if (is_current(topology, node.id)) facts.nodes.push_back(std::move(node));
  }
  return facts;
}

// Planned anew on what the metadata are by then, until they say that it is done.
Task<Result<void>> Operator::reshape(repair::ShapeVerb verb, std::size_t machine,
                                     std::optional<std::size_t> with, Instant deadline) {
  repair::ShapeWish wish;
  wish.verb = verb;
  wish.node = cluster_.node_of(machine);
  if (with) wish.with = cluster_.node_of(*with);
  Attempt attempt = [this, wish](node::Node& at) -> Task<Result<bool>> {
    meta::MetaService& service = at.meta();
    PREDA_CO_TRY(const meta::Topology topology, co_await service.topology(soon()));
    const bool is_gone = !is_current(topology, wish.node);
    if (is_gone || (wish.verb == repair::ShapeVerb::drain && topology.draining.contains(wish.node)))
      co_return true;
    repair::ShapeWish now = wish;
    now.is_dead = wish.verb != repair::ShapeVerb::drain && !topology.draining.contains(wish.node);
    PREDA_CO_TRY(repair::ShapePlan plan, repair::plan_shape(facts_of(topology), now));
    PREDA_CO_CHECK(co_await repair::make_change(clock_, service, std::move(plan.change)));
    co_return false;  // seen by the next look
  };
  co_return co_await until("a change of shape", std::move(attempt), deadline);
}

bool Operator::all_know(std::size_t machine) {
  const NodeId node = cluster_.node_of(machine);
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.is_up(i)) continue;
    const auto& nodes = node_at(cluster_.life(i)).registry().nodes();
    if (std::ranges::find(nodes, node, &NodeRecord::node) == nodes.end()) return false;
  }
  return cluster_.is_up(machine);
}

Task<Result<void>> Operator::join(std::size_t machine, Instant deadline) {
  cluster_.start(machine);
  const NodeRecord record = record_of(cluster_.node_of(machine));
  Attempt attempt = [this, machine, record](node::Node& at) -> Task<Result<bool>> {
    meta::TopologyService& service = at.meta();
    PREDA_CO_TRY(const meta::Topology topology, co_await service.topology(soon()));
    if (is_current(topology, record.node)) co_return all_know(machine);
    PREDA_CO_CHECK(co_await service.put_node(record, soon()));
    co_return false;
  };
  co_return co_await until("a new node", std::move(attempt), deadline);
}

Task<Result<void>> Operator::run_job(JobKind kind, std::string argument, Instant deadline) {
  PREDA_CO_TRY(const JobId id, co_await start_job(kind, std::move(argument), deadline));
  co_return co_await watch_job(id, deadline);
}

Task<Result<JobId>> Operator::start_job(JobKind kind, std::string argument, Instant deadline) {
  std::optional<JobId> id;
  Attempt start = [this, kind, argument, &id](node::Node& at) -> Task<Result<bool>> {
    meta::TopologyService& service = at.meta();
    const auto started = co_await service.start_job(kind, argument, soon());
    if (started) id = started->id;
    if (!started && started.error().code != ErrorCode::AlreadyExists) co_return started.error();
    if (!started) {
      PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await service.jobs(soon()));
      for (const JobRecord& job : jobs) {
        if (job.kind == kind && job.argument == argument && is_active(job.state)) id = job.id;
      }
    }
    co_return id.has_value();
  };
  PREDA_CO_CHECK(co_await until("the start of a job", std::move(start), deadline));
  say("job " + std::to_string(id->value()) + " runs");
  co_return *id;
}

Task<Result<void>> Operator::watch_job(JobId id, Instant deadline) {
  Attempt watch = [this, id](node::Node& at) -> Task<Result<bool>> {
    PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await at.meta().jobs(soon()));
    for (const JobRecord& job : jobs) {
      if (job.id != id) continue;
      items_done_ = job.progress.items_done;
      if (job.state == JobState::done) co_return true;
      co_return make_error(ErrorCode::Unavailable, "job " + std::to_string(job.id.value()) +
                                                       " has state " +
                                                       std::to_string(static_cast<int>(job.state)) +
                                                       ", " + job.progress.detail);
    }
    co_return make_error(ErrorCode::NotFound, "the job is gone");
  };
  PREDA_CO_CHECK(co_await until("a job", std::move(watch), deadline));
  say("job " + std::to_string(id.value()) + " is done: " + std::to_string(items_done_) + " items");
  co_return Result<void>{};
}

Task<Result<void>> Operator::check_empty(std::size_t machine, Instant deadline) {
  const NodeId node = cluster_.node_of(machine);
  Attempt look = [this, node](node::Node& at) -> Task<Result<bool>> {
    std::string after;
    for (;;) {
      PREDA_CO_TRY(const auto page, co_await at.meta().layouts_after(after, 500, soon()));
      if (page.empty()) co_return true;
      for (const ChunkLayout& layout : page) {
        for (const ShardPlace& place : layout.places) {
          if (place.is_stored && place.node == node)
            co_return make_error(ErrorCode::Conflict, "a chunk still names the node");
        }
      }
      after = chunk_key(page.back().object_id, page.back().chunk_index);
    }
  };
  co_return co_await until("an empty node", std::move(look), deadline);
}

Task<Result<void>> Operator::await_whole(Instant deadline) {
  Instant calm_since = scheduler_.now();
  Attempt look = [this, &calm_since](node::Node& at) -> Task<Result<bool>> {
    PREDA_CO_TRY(const meta::ClusterState state, co_await at.meta().cluster_state(soon()));
    bool is_calm = state.repair_pending == 0;
    for (std::size_t i = 0; i < cluster_.size(); ++i)
      is_calm = is_calm && (!cluster_.is_in_play(i) || cluster_.is_up(i));
    if (!is_calm) calm_since = scheduler_.now();
    co_return is_calm&& scheduler_.now() - calm_since >= kCalm;
  };
  co_return co_await until("a whole cluster", std::move(look), deadline);
}

}  // namespace predastore::sim
