#include "sim/drive_faults.h"

#include <algorithm>
#include <array>

#include "sim/node_program.h"

namespace predastore::sim {

DriveFaults::DriveFaults(Scheduler& scheduler, Cluster& cluster, std::uint64_t seed,
                         Options options)
    : scheduler_(scheduler),
      cluster_(cluster),
      random_(SimRandom::derive(seed, "drive faults")),
      options_(options) {}

std::string DriveFaults::directory_of(std::size_t drive) {
  return NodeProgram::drive_directory(drive) + "/";
}

void DriveFaults::start() {
  if (options_.budget == 0) return;
  is_running_ = true;
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    cluster_.disk(i).hook = [this, i](DiskOperation operation, const std::string& path) {
      return look(i, operation, path);
    };
  }
  arrange();
}

void DriveFaults::stop() {
  if (!is_running_) return;
  is_running_ = false;
  scheduler_.cancel(next_);
  while (!impaired_.empty()) relieve(impaired_.begin()->first);
  for (std::size_t i = 0; i < cluster_.size(); ++i) cluster_.disk(i).hook = {};
}

void DriveFaults::say(const std::string& line) {
  scheduler_.note(line);
  if (on_event) on_event(line);
}

void DriveFaults::arrange() {
  next_ = scheduler_.call_after(random_.between(Duration{100ms}, Duration{6s}), [this] {
    act();
    arrange();
  });
}

void DriveFaults::act() {
  const Place place{random_.below(cluster_.size()), random_.below(options_.drive_count)};
  if (options_.has_spare && random_.below(4) == 0) return change_leaver(place.machine, place.drive);
  const std::array kinds{Kind::errors, Kind::hang, Kind::full};
  const Kind kind = kinds.at(random_.below(kinds.size()));
  const auto impaired = static_cast<std::size_t>(std::ranges::count_if(
      impaired_, [&place](const auto& each) { return each.first.machine == place.machine; }));
  if (impaired >= options_.budget || impaired_.contains(place) ||
      cluster_.life(place.machine) == nullptr)
    return;
  // A read error counts as damage, so the budget for errors applies to the whole cluster.
  const auto failing = static_cast<std::size_t>(std::ranges::count_if(
      impaired_, [](const auto& each) { return each.second.first == Kind::errors; }));
  impair(place, kind == Kind::errors && failing >= options_.budget ? Kind::hang : kind);
}

std::set<std::size_t> DriveFaults::leaving(std::size_t machine) const {
  const auto found = leaving_.find(machine);
  if (found == leaving_.end()) return {};
  return {found->second};
}

// The drive leaves from a restart on, and the one that did so before stays.
void DriveFaults::change_leaver(std::size_t machine, std::size_t drive) {
  if (cluster_.life(machine) == nullptr) return;
  const bool stays = leaving_.contains(machine) && leaving_[machine] == drive;
  if (stays) {
    leaving_.erase(machine);
  } else {
    leaving_[machine] = drive;
  }
  say("drive " + std::to_string(drive) + " of n" + std::to_string(machine + 1) +
      (stays ? " stays" : " leaves"));
  cluster_.kill(machine, Cluster::Death::process);
  cluster_.start(machine);
}

void DriveFaults::impair(Place place, Kind kind) {
  const std::string name =
      "drive " + std::to_string(place.drive) + " of n" + std::to_string(place.machine + 1);
  const Duration lasts = random_.between(Duration{50ms}, Duration{20s});
  ++fault_count_;
  switch (kind) {
    case Kind::errors: say(name + " fails"); break;
    case Kind::full: say(name + " has no room"); break;
    case Kind::hang:
      say(name + " hangs");
      cluster_.disk(place.machine).faults.hanging_part = directory_of(place.drive);
      cluster_.disk(place.machine).faults.hangs_until = scheduler_.now() + lasts;
      break;
  }
  impaired_[place] = {kind, scheduler_.call_after(lasts, [this, place] { relieve(place); })};
}

void DriveFaults::relieve(Place place) {
  const auto found = impaired_.find(place);
  if (found == impaired_.end()) return;
  const auto [kind, timer] = found->second;
  impaired_.erase(found);
  scheduler_.cancel(timer);
  say("relieve drive " + std::to_string(place.drive) + " of n" + std::to_string(place.machine + 1));
  if (kind == Kind::hang) cluster_.disk(place.machine).faults.hanging_part.clear();
  if (kind != Kind::errors || cluster_.life(place.machine) == nullptr) return;
  cluster_.kill(place.machine, Cluster::Death::process);
  cluster_.start(place.machine);
}

Result<void> DriveFaults::look(std::size_t machine, DiskOperation operation,
                               const std::string& path) const {
  for (const auto& [place, fault] : impaired_) {
    if (place.machine != machine || !path.starts_with(directory_of(place.drive))) continue;
    const bool takes_room = operation == DiskOperation::create || operation == DiskOperation::write;
    if (fault.first == Kind::errors) return make_error(ErrorCode::Io, "the drive fails");
    if (fault.first == Kind::full && takes_room)
      return make_error(ErrorCode::NoSpace, "the drive has no room");
  }
  return {};
}

}  // namespace predastore::sim
