#include "sim/faults.h"

#include <utility>

#include "sim/metadata_drives.h"
#include "sim/node_program.h"

namespace predastore::sim {

FaultMix FaultMix::draw(SimRandom& random) {
  FaultMix mix;
  const auto draw = [&random] { return random.below(5) < 2; };
  mix.kill = draw();
  mix.power = draw();
  mix.pause = draw();
  mix.partition = draw();
  mix.one_way = draw();
  mix.clog = draw();
  mix.losses = draw();
  mix.all_down = random.below(5) == 0;
  mix.slow_disk = draw();
  mix.wrong_clock = draw();
  mix.interval = random.between(Duration{200ms}, Duration{3s});
  mix.longest = random.between(Duration{1s}, Duration{12s});
  mix.wipe = draw();
  mix.hang = draw();
  mix.stand_still = draw();
  mix.away = draw();
  return mix;
}

FaultMix FaultMix::draw_for_nodes(SimRandom& random) {
  FaultMix mix = draw(random);
  for (bool* flag : {&mix.slow_sync, &mix.slow_link, &mix.metadata_loss, &mix.metadata_rollback,
                     &mix.metadata_errors})
    *flag = random.chance(0.4);
  mix.bad_sector = mix.metadata_errors;
  mix.late_mount = mix.kill && mix.slow_sync;
  mix.voter_rollback = !mix.slow_disk && (mix.all_down || mix.away);  // a slow start takes too long
  mix.late_records = mix.metadata_loss || mix.wipe;
  return mix;
}

std::span<const FaultMix::Flag> FaultMix::flags() {
  static constexpr Flag kFlags[] = {{"kill", &FaultMix::kill},
                                    {"power", &FaultMix::power},
                                    {"pause", &FaultMix::pause},
                                    {"partition", &FaultMix::partition},
                                    {"one_way", &FaultMix::one_way},
                                    {"clog", &FaultMix::clog},
                                    {"losses", &FaultMix::losses},
                                    {"all_down", &FaultMix::all_down},
                                    {"slow_disk", &FaultMix::slow_disk},
                                    {"wrong_clock", &FaultMix::wrong_clock},
                                    {"wipe", &FaultMix::wipe},
                                    {"hang", &FaultMix::hang},
                                    {"stand_still", &FaultMix::stand_still},
                                    {"away", &FaultMix::away},
                                    {"slow_sync", &FaultMix::slow_sync},
                                    {"slow_link", &FaultMix::slow_link},
                                    {"metadata_loss", &FaultMix::metadata_loss},
                                    {"metadata_rollback", &FaultMix::metadata_rollback},
                                    {"metadata_errors", &FaultMix::metadata_errors},
                                    {"late_records", &FaultMix::late_records},
                                    {"voter_rollback", &FaultMix::voter_rollback},
                                    {"lone_rollback", &FaultMix::lone_rollback},
                                    {"bad_sector", &FaultMix::bad_sector},
                                    {"late_mount", &FaultMix::late_mount}};
  return kFlags;
}

std::string FaultMix::to_string() const {
  std::string text;
  for (const Flag& flag : flags()) {
    if (this->*flag.member) text += (text.empty() ? "" : " ") + std::string(flag.name);
  }
  return text.empty() ? "none" : text;
}

FaultInjector::FaultInjector(Scheduler& scheduler, Cluster& cluster, std::uint64_t seed,
                             FaultMix mix, std::size_t budget)
    : scheduler_(scheduler),
      cluster_(cluster),
      random_(SimRandom::derive(seed, "faults")),
      mix_(mix),
      budget_(budget) {}

void FaultInjector::start() {
  is_running_ = true;
  if (mix_.losses) {
    cluster_.network().faults.stream_loss = 0.002;
    cluster_.network().faults.connection_loss = 0.0003;
    cluster_.network().faults.slow = 0.01;
  }
  if (mix_.slow_disk) {
    const std::size_t slow = random_.below(cluster_.size());
    cluster_.disk(slow).faults.slow = 0.02;
  }
  arrange();
}

void FaultInjector::stop() {
  if (!is_running_) return;
  is_running_ = false;
  scheduler_.cancel(next_);
  scheduler_.cancel(strike_);
  while (!impaired_.empty()) relieve(impaired_.begin()->first);
  cluster_.network().heal();
  cluster_.network().faults.stream_loss = 0;
  cluster_.network().faults.connection_loss = 0;
  cluster_.network().faults.slow = 0;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    cluster_.disk(i).faults = {};
    if (cluster_.is_in_play(i) && cluster_.life(i) == nullptr) cluster_.start(i);
  }
}

void FaultInjector::say(const std::string& line) {
  scheduler_.note(line);
  if (on_event) on_event(line);
}

void FaultInjector::arrange() {
  take_snapshots();
  next_ = scheduler_.call_after(random_.between(Duration{1ms}, 2 * mix_.interval), [this] {
    act();
    arrange();
  });
}

std::vector<FaultInjector::Kind> FaultInjector::kinds() const {
  std::vector<Kind> kinds = metadata_kinds();
  if (mix_.kill) kinds.push_back(Kind::kill);
  if (mix_.power) kinds.push_back(Kind::power);
  if (mix_.pause) kinds.push_back(Kind::pause);
  if (mix_.partition) kinds.push_back(Kind::partition);
  if (mix_.one_way) kinds.push_back(Kind::one_way);
  if (mix_.clog) kinds.push_back(Kind::clog);
  if (mix_.wipe) kinds.push_back(Kind::wipe);
  if (mix_.hang) kinds.push_back(Kind::hang);
  if (mix_.stand_still) kinds.push_back(Kind::stand_still);
  if (mix_.away) kinds.push_back(Kind::away);
  if (mix_.slow_sync) kinds.push_back(Kind::slow_sync);
  if (mix_.slow_link) kinds.push_back(Kind::slow_link);
  if (mix_.late_mount) kinds.push_back(Kind::late_mount);
  return kinds;
}

std::vector<FaultInjector::Kind> FaultInjector::metadata_kinds() const {
  std::vector<Kind> kinds;
  if (mix_.metadata_loss) kinds.push_back(Kind::metadata_loss);
  if (mix_.metadata_rollback || mix_.lone_rollback) kinds.push_back(Kind::metadata_rollback);
  if (mix_.metadata_errors) kinds.push_back(Kind::metadata_errors);
  if (mix_.bad_sector) kinds.push_back(Kind::bad_sector);
  return kinds;
}

// Whether the cluster promises to survive the fault now, provided that the budget allows it.
bool FaultInjector::is_tolerated(std::size_t machine, Kind kind) const {
  if (impaired_.contains(machine) || cluster_.life(machine) == nullptr) return false;
  const bool is_up = cluster_.is_up(machine);
  switch (kind) {
    case Kind::wipe:
      if (!is_grown) return true;
      [[fallthrough]];
    case Kind::metadata_loss:
      if (!is_up) return false;
      if (metadata->has_spare_copy(machine)) return true;
      return metadata->has_spare_voter(machine) &&
             (mix_.late_records || !metadata->has_standalone_record(machine));
    case Kind::metadata_rollback:
      if (!is_up || !metadata->has_snapshot(machine)) return false;
      return metadata->has_spare_copy(machine) ||
             (mix_.lone_rollback && metadata->has_spare_voter(machine));
    case Kind::bad_sector:
      return is_up && (metadata->has_spare_copy(machine) || metadata->has_spare_voter(machine));
    case Kind::metadata_errors: return is_up;
    case Kind::late_mount:  // the node must be able to start without any one drive
      if (!is_up || node_at(cluster_.life(machine)).drives().drives().size() < 3) return false;
      return metadata->has_spare_copy(machine) ||
             (metadata->has_spare_voter(machine) &&
              metadata->directory(machine) == NodeProgram::kDataDirectory);
    default: return true;
  }
}

bool FaultInjector::explains_failure(std::size_t machine) const {
  if (cluster_.disk(machine).faults.failing_prefix.ends_with("/meta")) return true;
  return wiped_.contains(machine) && may_hold_bad_replica(machine);
}

bool FaultInjector::may_hold_bad_replica(std::size_t machine) const {
  return mix_.bad_sector || mix_.lone_rollback || is_starting_cold() || reverted_.contains(machine);
}

void FaultInjector::note_reverted_replica(std::size_t machine) {
  wiped_.insert(machine);
  reverted_.insert(machine);
}

void FaultInjector::take_snapshots() {
  const bool is_any_voter = mix_.voter_rollback || mix_.lone_rollback;
  if (!mix_.metadata_rollback && !is_any_voter) return;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.is_up(i) || metadata->has_snapshot(i)) continue;
    if (is_any_voter || metadata->has_spare_copy(i)) metadata->take_snapshot(i);
  }
}

// Copies and their records adapt within about a second, which evenly spread faults rarely hit.
void FaultInjector::note_voter_change() {
  if (!is_running_ || metadata_kinds().empty()) return;
  scheduler_.cancel(strike_);
  strike_ = scheduler_.call_after(random_.between(Duration{1ms}, Duration{1500ms}),
                                  [this] { strike_metadata(); });
}

void FaultInjector::strike_metadata() {
  look_at_wiped();
  if (is_starting_cold() || impaired_.size() + wiped_.size() >= budget_) return;
  const std::vector<Kind> possible = metadata_kinds();
  const Kind kind = possible[random_.below(possible.size())];
  const std::size_t machine = random_.below(cluster_.size());
  if (is_tolerated(machine, kind)) impair(machine, kind);
}

void FaultInjector::act() {
  look_at_wiped();
  if (is_starting_cold()) return;
  if (mix_.all_down && random_.below(8) == 0) return all_lose_power(std::nullopt);
  if (const auto voter = choose_rolled_back_voter()) return all_lose_power(voter);
  const auto possible = kinds();
  if (possible.empty()) return;
  if (impaired_.size() + wiped_.size() >= budget_) return wipe_again();
  std::size_t machine = random_.below(cluster_.size());
  const Kind kind = possible[random_.below(possible.size())];
  if (kind == Kind::hang && find_leader) machine = find_leader().value_or(machine);
  if (is_grown && !cluster_.is_in_play(machine)) machine = 0;
  if (is_tolerated(machine, kind)) impair(machine, kind);
}

// A machine may lose its metadata again before it has its place back: nobody else is impaired.
void FaultInjector::wipe_again() {
  if (!mix_.wipe || wiped_.empty() || random_.below(3) != 0) return;
  const std::size_t machine = *wiped_.begin();
  if (is_tolerated(machine, Kind::wipe)) impair(machine, Kind::wipe);
}

Duration FaultInjector::draw_duration(Kind kind) {
  if (kind == Kind::stand_still) return random_.between(Duration{4s}, Duration{45s});
  if (kind == Kind::away) return random_.between(Duration{5s}, Duration{20s});
  return random_.between(Duration{10ms}, mix_.longest);
}

void FaultInjector::impair(std::size_t machine, Kind kind) {
  Impairment impairment{kind};
  const NodeId node = cluster_.node_of(machine);
  if (cluster_.size() > 1)
    impairment.other = (machine + 1 + random_.below(cluster_.size() - 1)) % cluster_.size();
  const NodeId other = cluster_.node_of(impairment.other);
  const std::string name = "n" + std::to_string(machine + 1);
  ++fault_count_;
  switch (kind) {
    case Kind::kill:
      say("kill " + name);
      cluster_.kill(machine, Cluster::Death::process);
      break;
    case Kind::power:
      say("power off " + name);
      cluster_.kill(machine, Cluster::Death::power);
      break;
    case Kind::away:
      say("take away " + name);
      cluster_.kill(machine, Cluster::Death::process);
      break;
    case Kind::pause:
    case Kind::stand_still:
      say("pause " + name);
      cluster_.pause(machine);
      break;
    case Kind::hang: say("hang the disk under the log of " + name); break;
    case Kind::partition:
      say("cut off " + name);
      cluster_.network().isolate(node);
      break;
    case Kind::one_way:
      say("cut the way from " + name + " to n" + std::to_string(impairment.other + 1));
      cluster_.network().block(node, other);
      break;
    case Kind::slow_link:
      say("throttle the link of " + name);
      cluster_.network().throttle(node, random_.between(250'000, 2'500'000));
      break;
    case Kind::clog:
      say("clog the way from " + name + " to n" + std::to_string(impairment.other + 1));
      cluster_.network().clog(node, other, random_.between(Duration{50ms}, Duration{2s}));
      break;
    default: impair_storage(machine, kind);
  }
  const Duration lasts = draw_duration(kind);
  if (kind == Kind::hang) {
    cluster_.disk(machine).faults.hanging_part = "/raft";
    cluster_.disk(machine).faults.hangs_until = scheduler_.now() + lasts;
  }
  impairment.end_timer = scheduler_.call_after(lasts, [this, machine] { relieve(machine); });
  impaired_[machine] = impairment;
}

void FaultInjector::impair_storage(std::size_t machine, Kind kind) {
  const std::string name = "n" + std::to_string(machine + 1);
  SimDisk& disk = cluster_.disk(machine);
  const std::string directory = metadata != nullptr && cluster_.is_up(machine)
                                    ? metadata->directory(machine)
                                    : NodeProgram::kDataDirectory;
  switch (kind) {
    case Kind::wipe:
      say("wipe the metadata of " + name);
      cluster_.kill(machine, Cluster::Death::process);
      disk.wipe(directory + "/meta");
      wiped_.insert(machine);
      break;
    case Kind::metadata_loss:
      say("lose the metadata drive of " + name);
      metadata->lose(machine);
      wiped_.insert(machine);
      break;
    case Kind::metadata_rollback:
      say("roll back the metadata drive of " + name);
      metadata->roll_back(machine);
      wiped_.insert(machine);
      break;
    case Kind::bad_sector: wiped_.insert(machine); [[fallthrough]];
    case Kind::metadata_errors:
      say("return EIO from the metadata drive of " + name);
      disk.faults.failing_prefix = directory + "/meta";
      break;
    case Kind::late_mount: {
      const std::size_t count = node_at(cluster_.life(machine)).drives().drives().size();
      disk.faults.failing_prefix = NodeProgram::drive_directory(random_.below(count));
      say("restart " + name + " before " + disk.faults.failing_prefix + " is mounted");
      cluster_.kill(machine, Cluster::Death::process);
      cluster_.start(machine);
      break;
    }
    default:
      PREDA_ASSERT(kind == Kind::slow_sync);
      say("delay the syncs of " + name);
      disk.faults.sync_delay = random_.between(Duration{100ms}, Duration{1s});
  }
}

void FaultInjector::relieve(std::size_t machine) {
  const auto found = impaired_.find(machine);
  if (found == impaired_.end()) return;
  const Impairment impairment = found->second;
  impaired_.erase(found);
  scheduler_.cancel(impairment.end_timer);
  const NodeId node = cluster_.node_of(machine);
  const NodeId other = cluster_.node_of(impairment.other);
  say("relieve n" + std::to_string(machine + 1));
  switch (impairment.kind) {
    case Kind::slow_sync: cluster_.disk(machine).faults.sync_delay = {}; break;
    case Kind::slow_link: cluster_.network().throttle(node, 0); break;
    case Kind::bad_sector:
    case Kind::late_mount: cluster_.disk(machine).faults.failing_prefix.clear(); break;
    case Kind::metadata_errors:
      cluster_.disk(machine).faults.failing_prefix.clear();
      if (cluster_.life(machine) != nullptr) cluster_.kill(machine, Cluster::Death::process);
      [[fallthrough]];
    case Kind::metadata_loss:
    case Kind::metadata_rollback:
    case Kind::kill:
    case Kind::power:
    case Kind::wipe:
    case Kind::away:
      if (cluster_.is_in_play(machine) && cluster_.life(machine) == nullptr)
        cluster_.start(machine);
      break;
    case Kind::hang: cluster_.disk(machine).faults.hanging_part.clear(); break;
    case Kind::pause:
    case Kind::stand_still:
      if (cluster_.life(machine) != nullptr) cluster_.resume(machine);
      break;
    case Kind::partition:
      for (std::size_t i = 0; i < cluster_.size(); ++i) {
        if (i == machine) continue;
        cluster_.network().unblock(node, cluster_.node_of(i));
        cluster_.network().unblock(cluster_.node_of(i), node);
      }
      break;
    case Kind::one_way: cluster_.network().unblock(node, other); break;
    case Kind::clog: cluster_.network().clog(node, other, Duration{0}); break;
  }
}

void FaultInjector::look_at_wiped() {
  std::erase_if(wiped_, [this](std::size_t machine) {
    return !impaired_.contains(machine) && is_whole && is_whole(machine);
  });
  if (!is_starting_cold()) rolled_back_.reset();
  std::erase_if(reverted_, [this](std::size_t machine) { return !wiped_.contains(machine); });
}

// Mostly while another voter is impaired, and so lacks the entries that the rollback loses.
std::optional<std::size_t> FaultInjector::choose_rolled_back_voter() {
  if (!mix_.voter_rollback || is_grown || !wiped_.empty() ||
      random_.below(impaired_.empty() ? 12 : 2) != 0)
    return std::nullopt;
  const std::size_t machine = random_.below(cluster_.size());
  if (impaired_.contains(machine) || !cluster_.is_up(machine) || !metadata->has_snapshot(machine))
    return std::nullopt;
  return machine;
}

// Acknowledged writes are durable, so this fault needs no budget. After a rollback, they survive
// only if all machines return while the voters wait for each other.
void FaultInjector::all_lose_power(std::optional<std::size_t> rolled_back) {
  say("power off all");
  ++fault_count_;
  while (!impaired_.empty()) relieve(impaired_.begin()->first);
  if (rolled_back) {
    say("roll back the metadata drive of n" + std::to_string(*rolled_back + 1));
    metadata->roll_back(*rolled_back);
    wiped_.insert(*rolled_back);
  }
  rolled_back_ = rolled_back;
  const Duration longest = rolled_back ? Duration{300ms} : mix_.longest;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    if (cluster_.life(i) != nullptr) {
      cluster_.kill(i, Cluster::Death::power);
    } else if (i != rolled_back) {
      continue;
    }
    Impairment impairment{Kind::power};
    const Duration lasts = random_.between(Duration{10ms}, longest);
    impairment.end_timer = scheduler_.call_after(lasts, [this, i] { relieve(i); });
    impaired_[i] = impairment;
  }
}

}  // namespace predastore::sim
