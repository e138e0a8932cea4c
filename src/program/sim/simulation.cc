#include "sim/simulation.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/text.h"
#include "cluster/members/member_replica.h"
#include "meta/state/keys.h"
#include "meta/state/state_machine.h"
#include "raft/copies/copies.h"
#include "sim/drive_faults.h"
#include "sim/drive_fullness.h"
#include "sim/metadata_drives.h"
#include "sim/run_plan.h"
#include "sim/seeded_keys.h"

namespace predastore::sim {
namespace {

constexpr Duration kStep = 25ms;  // between two looks of the observer
// Dense faults can keep the only voter down, so that the cluster never grows. In a run that starts
// with one node, they therefore end this long after the busy time.
constexpr Duration kGrowthOvertime = 30s;

// One run, from the first start to the last check.
class Simulation {
 public:
  Simulation(std::uint64_t seed, const RunPlan& plan)
      : seed_(seed),
        scenario_(plan.scenario),
        founder_count_(plan.founder_count),
        scheduler_(seed),
        random_(SimRandom::derive(seed, "clocks")),
        tunables_(plan.tunables),
        mix_(plan.faults),
        cluster_(scheduler_, seed, scenario_.node_count + scenario_.spare_count, NetworkOptions{},
                 DiskOptions{},
                 [this](std::size_t machine, Life& life) { return make_program(machine, life); }),
        clients_(scheduler_, cluster_, history_, seed, scenario_.clients),
        versions_(cluster_, clients_.clock(), seed),
        faults_(scheduler_, cluster_, seed, mix_,
                founder_count_ < 3 ? 1 : (founder_count_ - 1) / 2),
        drive_faults_(scheduler_, cluster_, seed, drive_fault_options()),
        operator_(scheduler_, cluster_, &faults_, clients_.clock(), Clients::kBucket),
        shape_(scheduler_, cluster_, clients_, seed,
               {scenario_.node_count, scenario_.shape_commands}) {}

  RunResult run();

 private:
  std::unique_ptr<Program> make_program(std::size_t machine, Life& life);
  DriveFaults::Options drive_fault_options() const;
  void work();
  void start_versions();
  void fill_drives();
  Task<void> step_one_clock();
  void heal();
  void verify_versions();
  void operate(Instant until, Task<Result<void>> steps, Instant limit);
  Task<void> work_until_done(Instant until);
  Task<bool> wait_for_clients();
  void observe();
  void observe_copies(std::size_t machine);
  void observe_voters();
  Result<void> check_copies() const;
  Result<void> check_drives() const;
  void compare_states();
  void fail(const std::string& what) {
    if (!failure_) failure_ = what;
  }
  bool is_wrong();
  // Runs the world until `task` is done or `limit`; looks for what must never be all the while.
  template <class T>
  std::optional<T> run_observed(Process& process, Task<T> task, Instant limit);
  Task<Result<void>> check_chunks(Instant deadline);
  Task<Result<void>> check_chunk(ChunkLayout layout, Instant deadline);
  Task<Result<void>> await_healed(Instant deadline);
  std::optional<std::size_t> leader() const;
  bool is_whole(std::size_t machine);
  node::Node& node(std::size_t machine) const { return node_at(cluster_.life(machine)); }
  void say(const std::string& line) const {
    if (!scenario_.verbose) return;
    const double seconds =
        std::chrono::duration<double>(scheduler_.now().time_since_epoch()).count() - 1000;
    std::fprintf(stderr, "%9.3f s  %s\n", seconds, line.c_str());
  }

  std::uint64_t seed_;
  const Scenario scenario_;
  const std::size_t founder_count_;
  Scheduler scheduler_;
  SimRandom random_;
  Tunables tunables_;
  FaultMix mix_;
  History history_;
  Cluster cluster_;
  Clients clients_;
  VersionClients versions_;
  MetadataDrives metadata_{cluster_};
  FaultInjector faults_;
  DriveFaults drive_faults_;
  Operator operator_;
  ShapeChanges shape_;
  std::map<std::uint64_t, NodeId> leaders_;      // by term
  std::map<std::uint64_t, std::string> states_;  // content hash by applied index
  Instant next_comparison_{};
  std::map<std::size_t, std::chrono::milliseconds> clock_errors_;  // by machine
  std::map<std::size_t, std::string> data_directories_;            // by machine
  RunResult observed_;
  bool are_faults_over_ = false;
  bool are_steps_done_ = false;
  bool have_clients_ended_ = false;
  std::optional<std::string> failure_;
};

std::unique_ptr<Program> Simulation::make_program(std::size_t machine, Life& life) {
  life.host.clock.wall_offset = clock_errors_[machine];
  if (mix_.wrong_clock) {
    life.host.clock.wall_offset =
        std::chrono::milliseconds(static_cast<std::int64_t>(random_.below(2'400'000)) - 1'200'000);
    life.host.clock.wall_drift = static_cast<double>(random_.below(200)) / 1000 - 0.1;
  }
  Tunables tunables = tunables_;
  tunables.leaving_drives = drive_faults_.leaving(machine);
  return std::make_unique<NodeProgram>(cluster_.disk(machine), life, machine, founder_count_,
                                       tunables);
}

DriveFaults::Options Simulation::drive_fault_options() const {
  const std::size_t shards =
      (tunables_.rs.width() + founder_count_ - 1) / founder_count_;  // of one node
  return {tunables_.drive_count, scenario_.drive_faults,
          tunables_.drive_pools.empty() && tunables_.drive_count > shards};
}

// Two equal indexes have equal states, whoever applied them, and a term has one leader.
void Simulation::observe() {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.is_up(i)) continue;
    const raft::ReplicaStatus status = node(i).replica().status();
    observe_copies(i);
    const bool is_expected =
        faults_.explains_failure(i) &&
        (!status.is_damaged || mix_.lone_rollback || mix_.bad_sector || mix_.metadata_errors);
    if (!status.failure.empty() && !is_expected)
      fail("the voter of n" + std::to_string(i + 1) + " stopped: " + status.failure);
    if (status.role != raft::ReplicaRole::leader) continue;
    const auto [found, is_new] = leaders_.emplace(status.term, cluster_.node_of(i));
    if (is_new) say("n" + std::to_string(i + 1) + " leads term " + std::to_string(status.term));
    if (found->second != cluster_.node_of(i))
      fail("term " + std::to_string(status.term) + " has two leaders");
  }
  if (scheduler_.now() >= next_comparison_) {
    compare_states();
    next_comparison_ = scheduler_.now() + 20 * kStep;
  }
  observe_voters();
  cluster_.bury();
}

void Simulation::observe_copies(std::size_t machine) {
  observed_.copies_max = std::max(observed_.copies_max, node(machine).copies()->status().whole);
  const std::string& directory = node(machine).config().data_dir;
  if (std::exchange(data_directories_[machine], directory) != directory &&
      directory != NodeProgram::kDataDirectory)
    ++observed_.failovers;
}

void Simulation::observe_voters() {
  const auto at = leader();
  if (!at) return;
  const std::size_t count = cluster::count_voters(node(*at).replica().group());
  if (std::exchange(observed_.voter_count, count) == count) return;
  say("voters: " + std::to_string(count));
  faults_.note_voter_change();
}

Result<void> Simulation::check_copies() const {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.is_up(i)) continue;
    const raft::CopiesStatus status = node(i).copies()->status();
    if (status.whole < status.wanted)
      return make_error(ErrorCode::Unavailable,
                        node(i).config().node_name + " lacks a metadata copy: " + status.problem);
  }
  return {};
}

Result<void> Simulation::check_drives() const {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.is_up(i)) continue;
    for (const shard::DriveInfo& drive : node(i).drives().drives()) {
      if (drive.state == shard::DriveState::failed)
        return make_error(ErrorCode::Unavailable,
                          node(i).config().node_name + " does not use " + drive.directory);
    }
  }
  return {};
}

void Simulation::compare_states() {
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.is_up(i)) continue;
    const auto hash_here = node(i).state().hash_here();
    if (!hash_here) continue;  // it is being replaced
    const auto& [index, hash] = *hash_here;
    const auto [found, is_new] = states_.emplace(index, hash);
    if (found->second != hash)
      fail("n" + std::to_string(i + 1) + " has another state at index " + std::to_string(index));
  }
  while (states_.size() > 1000) states_.erase(states_.begin());
}

bool Simulation::is_wrong() {
  if (cluster_.problem()) fail(*cluster_.problem());
  if (clients_.violation()) fail(*clients_.violation());
  if (versions_.violation()) fail(*versions_.violation());
  return failure_.has_value();
}

template <class T>
std::optional<T> Simulation::run_observed(Process& process, Task<T> task, Instant limit) {
  auto result = std::make_shared<std::optional<T>>();
  boost::asio::co_spawn(process.executor(), scheduler_detail::keep(std::move(task), result),
                        scheduler_detail::rethrow);
  while (!result->has_value() && scheduler_.now() < limit) {
    observe();
    if (is_wrong()) return std::nullopt;
    scheduler_.run([&] { return result->has_value(); }, std::min(limit, scheduler_.now() + kStep));
  }
  return std::move(*result);
}

// By the leader's view, its replica votes, was removed, or is a learner whose vote has moved.
bool Simulation::is_whole(std::size_t machine) {
  const auto at = leader();
  if (!at) return false;
  const raft::GroupStatus group = node(*at).replica().group();
  std::size_t replicas = 0;
  std::size_t other_voters = 0;
  bool votes = false;
  bool is_learner = false;
  for (const raft::MemberStatus& each : group.members) {
    if (each.member.node != cluster_.node_of(machine)) {
      if (each.member.is_voter) ++other_voters;
      continue;
    }
    ++replicas;
    votes = each.member.is_voter && each.is_heard;
    is_learner = !each.member.is_voter && each.is_heard;
  }
  if (replicas == 0) return true;
  if (replicas > 1 || !cluster_.is_up(machine)) return false;
  // These faults keep the replica's id, so the leader's view can predate them.
  if (faults_.may_hold_bad_replica(machine)) {
    const raft::ReplicaStatus own = node(machine).replica().status();
    if (!own.failure.empty() || own.commit_index < group.last_index) return false;
  }
  if (is_learner) return other_voters >= 3 && other_voters % 2 == 1;
  return votes && node(machine).replica().status().is_voter;
}

std::optional<std::size_t> Simulation::leader() const {
  std::optional<std::size_t> found;
  std::uint64_t term = 0;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.is_up(i)) continue;
    const auto status = node(i).replica().status();
    if (status.role != raft::ReplicaRole::leader || status.term < term) continue;
    found = i;
    term = status.term;
  }
  return found;
}

void Simulation::work() {
  for (std::size_t i = 0; i < founder_count_; ++i) cluster_.start(i);
  const auto made = run_observed(clients_.process(), clients_.make_bucket(scheduler_.now() + 60s),
                                 scheduler_.now() + 120s);
  if (!made || !*made) return fail("a new cluster did not become ready");
  say("the bucket is made");
  if (founder_count_ == 1 &&
      !scheduler_.run([this] { return metadata_.has_spare_copy(0); }, scheduler_.now() + 60s))
    return fail("a single node did not create a metadata copy");
  if (scenario_.has_versions) start_versions();
  for (std::size_t i = 0; i < cluster_.size(); ++i)
    cluster_.disk(i).faults.lying_sync = scenario_.lying_sync;
  if (scenario_.verbose) clients_.on_event = [this](const std::string& line) { say(line); };
  faults_.on_event = [this](const std::string& line) { say(line); };
  faults_.is_whole = [this](std::size_t machine) { return is_whole(machine); };
  faults_.find_leader = [this] { return leader(); };
  faults_.metadata = &metadata_;
  faults_.is_grown = founder_count_ < 3;
  cluster_.may_exit = std::bind_front(&FaultInjector::explains_failure, &faults_);
  drive_faults_.on_event = faults_.on_event;
  drive_faults_.start();
  faults_.start();
  fill_drives();
  const Instant until = scheduler_.now() + scenario_.busy;
  const Instant limit = scheduler_.now() + scenario_.steps_within;
  operator_.on_event = shape_.on_event = [this](const std::string& line) { say(line); };
  if (scenario_.shape_commands > 0) {
    operate(until, shape_.run(limit), limit);
  } else if (!scenario_.steps.empty()) {
    operate(until, operator_.perform(scenario_.steps, limit), limit);
  } else {
    (void)run_observed(clients_.process(), scheduler_detail::finish(clients_.work(until)),
                       until + 300s);
  }
  drive_faults_.stop();
  faults_.stop();
  versions_.stop();
  are_faults_over_ = true;
}

// Once the clients have written for a while, the drives shrink until the fullest has the drawn
// share. They grow again before the steps and the healing must succeed.
void Simulation::fill_drives() {
  if (mix_.to_string() == "none" && scenario_.drive_faults == 0) return;
  (void)scheduler_.call_after(scenario_.busy / 3, [this] {
    const double fullness = draw_fullness(seed_);
    const auto stored_bytes = static_cast<double>(std::max<std::uint64_t>(
        shard_bytes_on_fullest_drive(cluster_, tunables_.drive_count), 2U << 20));
    say("the drives are " + std::to_string(std::lround(100 * fullness)) + " % full");
    resize_drives(cluster_, tunables_.drive_count,
                  static_cast<std::uint64_t>(stored_bytes / fullness));
  });
  (void)scheduler_.call_after(scenario_.busy, [this] { remove_drive_limits(cluster_); });
}

void Simulation::start_versions() {
  const Instant limit = scheduler_.now() + 60s;
  const auto created =
      run_observed(clients_.process(), versions_.create_bucket(limit), limit + 60s);
  if (!created || !*created) return fail("failed to create the versioned bucket");
  boost::asio::co_spawn(clients_.process().executor(), versions_.work(), scheduler_detail::rethrow);
  boost::asio::co_spawn(clients_.process().executor(), step_one_clock(), scheduler_detail::rethrow);
}

// The error outlasts restarts. It starts on the leader, whose clock matters most.
Task<void> Simulation::step_one_clock() {
  SimRandom random{SimRandom::derive(seed_, "clock steps")};
  // Two correct clocks must outvote the wrong one.
  while (!are_faults_over_ && observed_.voter_count < 3) co_await sleep_for(clients_.clock(), 1s);
  const std::size_t machine = leader().value_or(0);
  while (!are_faults_over_) {
    const int days = 200 * (static_cast<int>(random.below(3)) - 1);
    clock_errors_[machine] = std::chrono::days{days};
    if (const auto life = cluster_.life(machine))
      life->host.clock.wall_offset = clock_errors_[machine];
    say("the clock of n" + std::to_string(machine + 1) + " is off by " + std::to_string(days) +
        " days");
    const Instant next = scheduler_.now() + random.between(Duration{1s}, Duration{15s});
    while (!are_faults_over_ && scheduler_.now() < next)
      co_await sleep_for(clients_.clock(), 100ms);
  }
}

void Simulation::verify_versions() {
  const Instant limit = scheduler_.now() + 600s;
  const auto verified = run_observed(clients_.process(), versions_.verify_all(limit), limit + 60s);
  if (is_wrong()) return;
  if (!verified || !*verified)
    fail("failed to verify the versions after the faults: " +
         (verified ? verified->error().to_string() : "no response"));
}

// The clients work until the last step is done, and for the busy time at least.
void Simulation::operate(Instant until, Task<Result<void>> steps, Instant limit) {
  boost::asio::co_spawn(clients_.process().executor(), work_until_done(until),
                        scheduler_detail::rethrow);
  const auto done = run_observed(clients_.process(), std::move(steps), limit + 300s);
  are_steps_done_ = true;
  if (failure_) return;
  if (!done) return fail("the steps never ended");
  if (!*done) return fail("a step was not done: " + done->error().to_string());
  say("all steps are done");
  (void)run_observed(clients_.process(), wait_for_clients(), scheduler_.now() + 300s);
}

Task<void> Simulation::work_until_done(Instant until) {
  while (scheduler_.now() < until || !are_steps_done_) {
    co_await clients_.work(scheduler_.now() + 1s);
    if (founder_count_ == 1 && scheduler_.now() > until + kGrowthOvertime) faults_.stop();
  }
  have_clients_ended_ = true;
}

Task<bool> Simulation::wait_for_clients() {
  while (!have_clients_ended_) co_await sleep_for(clients_.clock(), 100ms);
  co_return true;
}

// With the faults over, all is as it should be within bounded time, without anybody's help.
void Simulation::heal() {
  say("the faults are over");
  const Instant deadline = scheduler_.now() + scenario_.heals_within;
  for (std::size_t i = 0; i < cluster_.size() && !failure_; ++i) {
    auto is_up = [this, i] { return !cluster_.is_in_play(i) || cluster_.is_up(i); };
    if (!scheduler_.run(is_up, deadline) && !is_wrong())
      return fail("n" + std::to_string(i + 1) + " is not up after the faults");
  }
  if (is_wrong()) return;
  while (!faults_.wiped().empty() && scheduler_.now() < deadline && !is_wrong()) {
    observe();
    scheduler_.run([] { return false; }, scheduler_.now() + kStep);
  }
  if (is_wrong()) return;
  if (!faults_.wiped().empty())
    return fail("the replica of n" + std::to_string(*faults_.wiped().begin() + 1) +
                " does not vote after the faults");
  const auto healed = run_observed(clients_.process(), await_healed(deadline), deadline + 60s);
  if (failure_) return;
  if (!healed) return fail("healing never ended");
  if (!*healed) return fail("not healed in time: " + healed->error().to_string());
  say("all chunks are whole");
  for (std::size_t i = 0; i < cluster_.size() && !failure_; ++i) {
    if (!cluster_.is_in_play(i)) continue;
    const Instant limit = scheduler_.now() + 60s;
    const auto proof =
        run_observed(clients_.process(), clients_.prove_health(i, limit), limit + 60s);
    if (failure_) return;
    if (!proof || !*proof)
      return fail("n" + std::to_string(i + 1) + " does not serve after the faults: " +
                  (proof ? proof->error().to_string() : "no answer"));
  }
}

Task<Result<void>> Simulation::await_healed(Instant deadline) {
  Result<void> last = make_error(ErrorCode::TimedOut);
  while (scheduler_.now() < deadline) {
    const auto at = leader();
    if (at) {
      const Instant limit = std::min(deadline, scheduler_.now() + 20s);
      last = check_drives();
      if (last) last = check_copies();
      if (last) last = co_await check_chunks(limit);
      if (last) co_return last;
    }
    co_await sleep_for(clients_.clock(), 500ms);
  }
  co_return last;
}

// Runs on the clients' process and calls into the nodes' parts directly: everything waits on the
// node's own clock, and resumes here.
Task<Result<void>> Simulation::check_chunks(Instant deadline) {
  std::string after;
  const auto at = leader();
  if (!at) co_return make_error(ErrorCode::Unavailable, "no leader");
  const auto life = cluster_.life(*at);
  meta::MetaService& meta = node_at(life).meta();
  PREDA_CO_TRY(const auto state, co_await meta.cluster_state(deadline));
  if (state.repair_pending > 0)
    co_return make_error(ErrorCode::Unavailable,
                         std::to_string(state.repair_pending) + " chunks wait for repair");
  if (state.conversion_pending > 0)
    co_return make_error(ErrorCode::Unavailable,
                         std::to_string(state.conversion_pending) + " keys wait for conversion");
  for (;;) {
    PREDA_CO_TRY(const auto layouts, co_await meta.layouts_after(after, 100, deadline));
    if (layouts.empty()) break;
    for (const ChunkLayout& layout : layouts) {
      PREDA_CO_CHECK(co_await check_chunk(layout, deadline));
      after = chunk_key(layout.object_id, layout.chunk_index);
    }
  }
  co_return Result<void>{};
}

Task<Result<void>> Simulation::check_chunk(ChunkLayout layout, Instant deadline) {
  std::set<std::pair<NodeId, ShortDriveId>> taken;
  for (std::size_t role = 0; role < layout.places.size(); ++role) {
    const ShardPlace& place = layout.places[role];
    if (!place.is_stored) continue;
    const std::string name = "role " + std::to_string(role) + " of chunk " +
                             std::to_string(layout.chunk_index.value()) + " of " +
                             to_hex(layout.object_id.span().last(4));
    if (place.is_missing) co_return make_error(ErrorCode::NotFound, name + " is missing");
    const auto life = cluster_.life(place.node.value() - 1);
    if (life == nullptr || !life->is_ready) co_return make_error(ErrorCode::Unavailable, "down");
    shard::DriveSet& drive = node_at(life).drives();
    const ShardRole shard_role{static_cast<std::uint8_t>(role)};
    const shard::PooledKey key{{layout.object_id, layout.chunk_index, shard_role}, layout.pool};
    const auto info = co_await drive.stat(key, deadline);
    if (!info) co_return make_error(info.error().code, name + ": " + info.error().detail);
    if (info->pool != layout.pool)
      co_return make_error(ErrorCode::Conflict, name + " is in another pool");
    if (info->stamp.write_id != place.write_id)
      co_return make_error(ErrorCode::Conflict, name + " is of another try than its layout says");
    const auto verified = co_await drive.verify(key, deadline);
    if (!verified)
      co_return make_error(verified.error().code, name + ": " + verified.error().detail);
    if (place.drive == ShortDriveId{}) continue;
    const std::vector<DriveId> holders = co_await drive.holders_of(key, place.write_id, deadline);
    const bool is_there = std::ranges::any_of(holders, [&place](const DriveId& holder) {
      return shard::short_id(holder) == place.drive;
    });
    if (!is_there) co_return make_error(ErrorCode::Conflict, name + " is on another drive");
    if (!taken.emplace(place.node, place.drive).second)
      co_return make_error(ErrorCode::Conflict, name + " shares its drive");
  }
  co_return Result<void>{};
}

RunResult Simulation::run() {
  say("seed " + std::to_string(seed_) + ": " + tunables_.to_string() +
      "; faults: " + mix_.to_string());
  work();
  if (!is_wrong()) heal();
  if (scenario_.has_versions && !is_wrong()) verify_versions();
  RunResult result = observed_;
  std::uint64_t inconclusive = 0;
  if (!failure_) {
    if (const auto wrong = history_.find_wrong(&inconclusive)) fail(*wrong);
  }
  if (failure_) {
    // A broken world is not taken apart: the process ends soon, and its objects could be anything.
    result.failure = "seed " + std::to_string(seed_) + " (" + tunables_.to_string() +
                     "; faults: " + mix_.to_string() + "): " + *failure_;
    return result;
  }
  if (!cluster_.shut_down()) {
    result.failure = "seed " + std::to_string(seed_) + ": a node did not end";
    return result;
  }
  scheduler_.settle();
  result.counts = clients_.counts();
  result.version_counts = versions_.counts();
  result.fault_count = faults_.fault_count() + drive_faults_.fault_count();
  result.operation_count = history_.operation_count();
  std::uint64_t hash = scheduler_.history_hash();
  history_.fold_into(&hash);
  result.history_hash = hash ^ scheduler_.final_draw();
  result.summary =
      std::to_string(result.counts.puts) + " puts, " + std::to_string(result.counts.uploads) +
      " uploads, " + std::to_string(result.counts.reads) + " reads, " +
      std::to_string(result.counts.not_found) + " not found, " +
      std::to_string(result.counts.deletes) + " deletes, " + std::to_string(result.counts.lists) +
      " lists, " + std::to_string(result.counts.refused) + " refused, " +
      std::to_string(result.counts.unknown) + " unknown, " +
      std::to_string(result.counts.failed_reads) + " failed reads, " +
      std::to_string(result.fault_count) + " faults, " + std::to_string(inconclusive) +
      " inconclusive";
  if (result.counts.decrypted > 0)
    result.summary += ", " + std::to_string(result.counts.decrypted) + " decrypted";
  if (result.copies_max > 1)
    result.summary += "; " + std::to_string(result.copies_max) + " metadata copies, " +
                      std::to_string(result.failovers) + " failovers";
  if (scenario_.shape_commands > 0) result.summary += "; " + shape_.counts().to_string();
  if (scenario_.has_versions) result.summary += "; " + result.version_counts.to_string();
  return result;
}

}  // namespace

RunResult simulate(std::uint64_t seed, const Scenario& scenario) {
  const SeededKeys keys{seed};
  auto simulation = std::make_unique<Simulation>(seed, RunPlan::draw(seed, scenario));
  RunResult result = simulation->run();
  if (result.failure) {  // see run(); kept where the leak check finds it
    static auto& kept = *new std::vector<std::unique_ptr<Simulation>>;
    kept.push_back(std::move(simulation));
  }
  return result;
}

}  // namespace predastore::sim
