#include "sim/shape_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "admin/dispatcher.h"
#include "cluster/health/verdict.h"
#include "repair/jobs/ring_change.h"
#include "repair/maintenance/adopter.h"
#include "shard/drives/drive_handover.h"
#include "sim/node_program.h"

namespace predastore::sim {
namespace {

namespace json = boost::json;

constexpr Duration kLook = 100ms;
constexpr Duration kAnswersWithin = 120s;
constexpr Duration kServesWithin = 60s;  // elections, and calls to nodes that have just failed
constexpr const char* kWeights[] = {"50", "100", "200"};
constexpr const char* kZones[] = {"", "a", "b", "c"};

// These run on the loop of the node that is asked, as its administration port does.
Task<Result<meta::Topology>> ask_topology(std::shared_ptr<Life> life) {
  const Instant deadline = life->host.clock.now() + 10s;
  co_return co_await node_at(life).meta().topology(deadline);
}

Task<Result<std::vector<JobRecord>>> ask_jobs(std::shared_ptr<Life> life) {
  const Instant deadline = life->host.clock.now() + 10s;
  co_return co_await node_at(life).meta().jobs(deadline);
}

Task<Result<JobRecord>> set_job(std::shared_ptr<Life> life, JobId id, JobState state) {
  const Instant deadline = life->host.clock.now() + 10s;
  co_return co_await node_at(life).meta().set_job_state(id, state, deadline);
}

Task<Result<void>> announce_drives(std::shared_ptr<Life> life, NodeId from, NodeId to) {
  const Instant deadline = life->host.clock.now() + 10s;
  meta::MetaService& meta = node_at(life).meta();
  co_return co_await meta.put_setting(repair::kReturnedNode.key(meta::settings::id_of(to)),
                                      fmt::format("{:016x}", from.value()), deadline);
}

Task<Result<cluster::Verdict>> ask_status(std::shared_ptr<Life> life) {
  const Instant deadline = life->host.clock.now() + 1500ms;
  const cluster::ClusterReport report = co_await program_of(life).view().look(deadline);
  co_return cluster::judge(report);
}

Task<Result<std::string>> ask_administration(std::shared_ptr<Life> life, admin::RouteMatch match,
                                             admin::Caller caller, std::string body) {
  PREDA_CO_TRY(const auto response, co_await program_of(life).dispatcher().dispatch(
                                        std::move(match), std::move(caller), std::move(body)));
  co_return response.body;
}

}  // namespace

std::string ShapeChanges::Counts::to_string() const {
  return fmt::format(
      "operators: {} requests done, {} refused, {} without an answer; {} failures, {} machines "
      "lost",
      done, refused, unknown, failures, losses);
}

ShapeChanges::ShapeChanges(Scheduler& scheduler, Cluster& cluster, Clients& clients,
                           std::uint64_t seed, ShapeOptions options)
    : scheduler_(scheduler),
      cluster_(cluster),
      clients_(clients),
      clock_(clients.clock()),
      options_(options),
      random_(SimRandom::derive(seed, "operators")),
      failures_(SimRandom::derive(seed, "machines")),
      model_(options.tolerated, scheduler.now()) {
  for (std::size_t i = 0; i < options_.kept_count; ++i) keys_.push_back(fmt::format("kept-{}", i));
}

Task<Result<void>> ShapeChanges::run(Instant deadline) {
  for (const std::string& key : keys_) co_await insist(key, true);
  TaskGroup beside{clients_.process().executor(), clock_};
  beside.spawn(fail_machines());
  beside.spawn(read_everything());
  for (std::size_t i = 0; i < options_.command_count && !problem_; ++i) {
    co_await act();
    co_await sleep_for(clock_, random_.between(Duration{0}, Duration{8s}));
  }
  say("the operators calm down");
  are_machines_calm_ = true;
  Result<void> settled = co_await settle(deadline);
  is_over_ = true;
  (void)co_await beside.join();
  for (const std::string& key : keys_) co_await insist(key, false);
  if (problem_) co_return make_error(ErrorCode::Corruption, *problem_);
  co_return settled;
}

// ---- machines that fail

// One at a time when all is whole, and sometimes more than the cluster promises to survive: then
// these come back, and whatever was done to the cluster meanwhile must not have cost data.
Task<void> ShapeChanges::fail_machines() {
  while (!are_machines_calm_) {
    co_await sleep_for(clock_, failures_.between(Duration{500ms}, Duration{8s}));
    if (failures_.below(2) == 0 && restart_one()) continue;
    const Result<void> health = co_await ask_health();
    const bool is_whole = health.has_value();
    if (are_machines_calm_) break;
    if (!is_whole && failures_.below(3) != 0) continue;
    const std::size_t machine = failures_.below(cluster_.size());
    if (!cluster_.is_up(machine)) continue;
    if (is_whole && !lost_ && failures_.below(4) == 0) {
      say(name_of(machine) + " is lost for good");
      ++counts_.losses;
      lost_ = machine;
      cluster_.retire(machine);
      continue;
    }
    say(name_of(machine) + " fails" + (is_whole ? "" : ", while something else is missing"));
    ++counts_.failures;
    const bool is_power = failures_.below(2) == 0;
    cluster_.kill(machine, is_power ? Cluster::Death::power : Cluster::Death::process);
    model_.fail(machine, is_whole, scheduler_.now());
  }
}

bool ShapeChanges::restart_one() {
  const auto found = std::ranges::find_if(
      model_.down(), [this](std::size_t machine) { return cluster_.is_in_play(machine); });
  if (found == model_.down().end()) return false;
  const std::size_t machine = *found;
  say(name_of(machine) + " is back");
  cluster_.start(machine);
  model_.end_failure(machine, scheduler_.now());
  return true;
}

// ---- what must be possible

Task<void> ShapeChanges::read_everything() {
  while (!is_over_ && !problem_) {
    for (const std::string& key : keys_) {
      co_await insist(key, false);
      if (is_over_ || problem_) co_return;
    }
    co_await insist("key-0", true);
    co_await sleep_for(clock_, 500ms);
  }
}

// Through any node, until it succeeds. That it does not, for long, is allowed only when the model
// says so.
Task<void> ShapeChanges::insist(std::string key, bool writes) {
  const Instant begun = scheduler_.now();
  while (!problem_) {
    const std::size_t machine = next_++ % cluster_.size();
    bool is_done = false;
    if (cluster_.is_up(machine)) is_done = co_await clients_.succeeds(machine, key, writes);
    if (is_done) co_return;
    const Instant now = scheduler_.now();
    const auto since = model_.serves_since();
    if (since && now - std::max(begun, *since) > kServesWithin) {
      problem_ = fmt::format("{} cannot be {}, though {} machines are down", key,
                             writes ? "written" : "read", model_.down().size());
      co_return;
    }
    if (is_over_ && now - begun > 4 * kServesWithin) co_return;
    co_await sleep_for(clock_, kLook);
  }
}

// ---- what operators do

Task<void> ShapeChanges::act() {
  auto now = co_await look();
  if (!now) co_return;
  const std::uint64_t kind = random_.below(16);
  const auto machine = spare(1 + away_.size());
  if (kind < 4 && machine) {
    co_await join(*machine);
    if (kind < 3) co_await give_place(*machine, "");
  } else if (kind < 12) {
    co_await change_node(*std::move(now));
  } else if (kind < 15) {
    co_await change_ring(*std::move(now));
  } else {
    co_await change_job(*std::move(now));
  }
}

Task<void> ShapeChanges::join(std::size_t machine) {
  if (!cluster_.is_in_play(machine)) {
    cluster_.start(machine);
    ++joined_;
  }
  json::object node;
  node["id"] = fmt::format("{:016x}", cluster_.node_of(machine).value());
  node["name"] = name_of(machine);
  node["cluster"] = name_of(machine) + ":7700";
  (void)co_await send("nodes", json::serialize(node));
}

Task<void> ShapeChanges::give_place(std::size_t machine, std::string details) {
  std::string body = fmt::format(R"({{"node":"{}"{}}})", name_of(machine), details);
  const auto staged = co_await send("ring/assign", std::move(body));
  if (!staged) co_return;
  const json::value shown = json::parse(*staged);
  sum_ = std::string{shown.at("staged").at("sum").as_string()};
  if (!details.empty() && random_.below(3) == 0) co_return;  // somebody else may apply it
  co_await apply();
}

Task<void> ShapeChanges::apply() {
  std::string body = fmt::format(R"({{"sum":"{}"}})", sum_);
  (void)co_await send("ring/apply", std::move(body));
}

// Any verb for any node, as often as not for the wrong one.
Task<void> ShapeChanges::change_node(Look now) {
  const std::size_t machine = now.current[random_.below(now.current.size())];
  const bool is_draining = now.topology.draining.contains(cluster_.node_of(machine));
  const bool is_dead = !cluster_.is_up(machine) || random_.below(8) == 0;
  std::string body = is_dead ? R"("dead":true)" : R"("dead":false)";
  std::string verb = "drain";
  if (is_dead && lost_ != machine && random_.below(4) == 0 && spare(2 + away_.size())) {
    body += R"(,"lose_data":true)";
    given_up_.insert(machine);
  }
  const std::uint64_t kind = random_.below(6);
  if (kind < 2 && (is_dead || is_draining)) verb = "remove";
  if (kind == 2) verb = is_draining ? "activate" : "remove";
  if (kind == 3) {
    verb = "replace";
    auto with = std::ranges::find_if(now.current, [&](std::size_t other) {
      return !repair::names(now.topology.ring, cluster_.node_of(other)) && cluster_.is_up(other);
    });
    std::size_t other = now.current.front();
    if (const auto next = spare(1 + away_.size()); with == now.current.end() && next) {
      other = *next;
      co_await join(other);
    } else if (with != now.current.end()) {
      other = *with;
    }
    body += fmt::format(R"(,"with":"{}")", name_of(other));
  }
  (void)co_await send("nodes/" + name_of(machine) + "/" + verb, "{" + body + "}");
  (void)co_await look();
}

Task<void> ShapeChanges::change_ring(Look now) {
  const std::uint64_t kind = random_.below(5);
  if (kind == 0) {
    co_await apply();
    co_return;
  }
  std::string details = fmt::format(R"(,"weight":{})", kWeights[random_.below(3)]);
  if (kind == 1) details = fmt::format(R"(,"zone":"{}")", kZones[random_.below(4)]);
  if (kind == 2) details = R"(,"remove":true)";
  const std::size_t machine = now.current[random_.below(now.current.size())];
  co_await give_place(machine, std::move(details));
}

Task<void> ShapeChanges::change_job(Look now) {
  const JobRecord* job = now.last_job();
  if (job == nullptr || !is_active(job->state)) co_return;
  const JobState toggled = job->state == JobState::running ? JobState::paused : JobState::running;
  co_await set_job_state(job->id, toggled);
}

Task<void> ShapeChanges::set_job_state(JobId id, JobState state) {
  const std::shared_ptr<Life> life = cluster_.next_up(next_);
  if (life == nullptr) co_return;
  say(fmt::format("job {} is {}", id.value(), state == JobState::paused ? "paused" : "resumed"));
  (void)co_await call_on(life, set_job(life, id, state));
}

// ---- the end

// What a careful operator does with what the others have left behind. No consent is needed for it.
Task<Result<void>> ShapeChanges::settle(Instant deadline) {
  Result<void> health = make_error(ErrorCode::TimedOut, "nobody was asked");
  while (!problem_ && scheduler_.now() < deadline) {
    while (restart_one()) {
    }
    if (!away_.empty()) co_await bring_back(away_.back());
    auto now = co_await look();
    if (now) {
      const JobRecord* job = now->last_job();
      const bool is_busy = (job != nullptr && job->state != JobState::done) ||
                           std::ranges::count(now->jobs, JobState::paused, &JobRecord::state) > 0;
      health = co_await ask_health();
      if (health && !lost_ && away_.empty() && !is_busy && now->topology.draining.empty())
        co_return health;
      co_await settle_nodes(*std::move(now));
    }
    co_await sleep_for(clock_, 2s);
  }
  if (!health) co_return health;
  co_return make_error(ErrorCode::TimedOut, "a job does not end, or a lost node cannot be removed");
}

Task<void> ShapeChanges::settle_nodes(Look now) {
  for (const JobRecord& job : now.jobs) {
    if (job.state == JobState::paused || (job.state == JobState::failed && &job == now.last_job()))
      co_await set_job_state(job.id, JobState::running);
  }
  for (std::size_t machine = 0; machine < cluster_.size(); ++machine) {
    if (!cluster_.is_in_play(machine)) continue;
    const NodeId node = cluster_.node_of(machine);
    if (std::ranges::find(now.current, machine) == now.current.end()) co_await join(machine);
    if (now.topology.draining.contains(node))
      (void)co_await send("nodes/" + name_of(machine) + "/activate", "");
    if (repair::names(now.topology.ring, node)) continue;
    (void)co_await send("ring/revert", "");
    co_await give_place(machine, "");
  }
  if (!lost_) co_return;
  if (const auto last = spare(away_.size()); last && now.current.size() <= options_.node_count)
    co_await join(*last);
  (void)co_await send("nodes/" + name_of(*lost_) + "/remove", R"({"dead":true})");
}

// As `predastore node join --drives-of` does it.
Task<void> ShapeChanges::bring_back(std::size_t machine) {
  const std::shared_ptr<Life> life = cluster_.next_up(next_);
  const auto next = spare(0);
  if (life == nullptr || !next) co_return;
  const NodeId from = cluster_.node_of(machine);
  const NodeId to = cluster_.node_of(*next);
  const auto announced = co_await call_on(life, announce_drives(life, from, to));
  if (!announced) co_return;
  say(fmt::format("{} comes back as {}", name_of(machine), name_of(*next)));
  std::erase(away_, machine);
  cluster_.move_disk(machine, *next);
  SimDisk& disk = cluster_.disk(*next);
  for (const char* path :
       {"/data/meta", "/data/drives.list", "/data/metadata_groups", NodeProgram::kHomeDirectory})
    disk.wipe(path);
  const std::unique_ptr<FileSystem> files = disk.mount(clock_);
  const Environment own = clients_.environment();
  const Environment env{own.executor, own.clock, own.random, *files, own.blocking};
  const auto names = co_await files->list("/data/drives");
  for (const std::string& name : names.value()) {
    const std::string drive = "drives/" + name;
    shard::DriveHandover handover{NodeProgram::cluster_id(), from, to, drive};
    const std::string directory = std::string{NodeProgram::kDataDirectory} + "/" + drive;
    const auto done = co_await shard::hand_drive_over(env, directory, std::move(handover));
    if (!done && done.error().code != ErrorCode::NotFound)
      problem_ = "a drive cannot be handed over: " + done.error().to_string();
    // The command moves the old node's metadata copy and quorum record aside.
    for (const char* entry : {"copy", "committed", "record"})
      disk.wipe(directory + "/metadata/" + entry);
  }
  co_await join(*next);
  model_.end_failure(machine, scheduler_.now());
}

// ---- what they are made of

Task<Result<ShapeChanges::Look>> ShapeChanges::look() {
  const std::shared_ptr<Life> life = cluster_.next_up(next_);
  if (life == nullptr) co_return make_error(ErrorCode::Unavailable, "no machine is up");
  Look now;
  PREDA_CO_TRY(now.topology, co_await call_on(life, ask_topology(life)));
  PREDA_CO_TRY(now.jobs, co_await call_on(life, ask_jobs(life)));
  dismiss(now.topology);
  for (const NodeRecord& node : now.topology.nodes) {
    if (!node.is_departed) now.current.push_back(node.node.value() - 1);
  }
  co_return now;
}

// The cluster lets a departed node in no more, and its operator switches it off.
void ShapeChanges::dismiss(const meta::Topology& topology) {
  for (const NodeRecord& node : topology.nodes) {
    const std::size_t machine = node.node.value() - 1;
    if (!node.is_departed) continue;
    if (lost_ == machine) lost_.reset();
    if (!cluster_.is_in_play(machine)) continue;
    say(name_of(machine) + " has departed");
    cluster_.retire(machine);
    if (given_up_.contains(machine)) {
      away_.push_back(machine);
      model_.fail(machine, false, scheduler_.now());
    } else {
      model_.end_failure(machine, scheduler_.now());
    }
  }
}

Task<Result<void>> ShapeChanges::ask_health() {
  const std::shared_ptr<Life> life = cluster_.next_up(next_);
  if (life == nullptr) co_return make_error(ErrorCode::Unavailable, "no machine is up");
  PREDA_CO_TRY(const cluster::Verdict verdict, co_await call_on(life, ask_status(life)));
  if (verdict.state == cluster::State::healthy &&
      std::cmp_greater_equal(verdict.tolerances.node.count, options_.tolerated))
    co_return Result<void>{};
  std::string why = fmt::format("{} failures left", verdict.tolerances.node.count);
  for (const std::string& reason : verdict.reasons()) why += "; " + reason;
  co_return make_error(ErrorCode::Unavailable, std::move(why));
}

Task<Result<std::string>> ShapeChanges::send(std::string path, std::string body) {
  const std::shared_ptr<Life> life = cluster_.next_up(next_);
  if (life == nullptr) co_return make_error(ErrorCode::Unavailable, "no machine is up");
  const std::string text = path + " " + body;
  admin::Caller caller;
  caller.holder.role = crypto::Role::operating;
  caller.holder.name = random_.below(2) == 0 ? "anna" : "ben";
  auto request =
      ask_administration(life, program_of(life).dispatcher().find_route("POST", "/v1/" + path),
                         std::move(caller), std::move(body));
  auto given = co_await call_on(life, std::move(request));
  say(text + ": " + (given ? "done" : given.error().to_string()));
  const bool is_open = !given && given.error().code == ErrorCode::TimedOut;
  ++(given ? counts_.done : is_open ? counts_.unknown : counts_.refused);
  co_return given;
}

// A machine that fails leaves its callers without an answer.
template <class T>
Task<Result<T>> ShapeChanges::call_on(std::shared_ptr<Life> life, Task<Result<T>> call) {
  const auto answer = start_call(life->calls, std::move(call));
  const Instant until = scheduler_.now() + kAnswersWithin;
  while (!answer->has_value() && !life->is_dead && scheduler_.now() < until)
    co_await sleep_for(clock_, 20ms);
  if (!answer->has_value() || life->is_dead) co_return make_error(ErrorCode::TimedOut, "no answer");
  co_return std::move(**answer);
}

// A machine that has never run; so many are kept for the end.
std::optional<std::size_t> ShapeChanges::spare(std::size_t reserved) const {
  const std::size_t machine = options_.node_count + joined_;
  if (machine + reserved >= cluster_.size()) return std::nullopt;
  return machine;
}

std::string ShapeChanges::name_of(std::size_t machine) const {
  return fmt::format("n{}", machine + 1);
}

void ShapeChanges::say(const std::string& line) {
  scheduler_.note(line);
  if (on_event) on_event(line);
}

}  // namespace predastore::sim
