#include "sim/cluster.h"

#include <algorithm>
#include <utility>

namespace predastore::sim {
namespace {

// Every wait has a deadline, so whatever was under way ends within this.
constexpr Duration kEndsWithin = 300s;
constexpr Duration kWorkEndsWithin = 10ms;
constexpr Duration kRestartDelay = 500ms;

}  // namespace

void Life::pause() {
  host.process.pause();
  for (const auto& loop : loops) loop->process.pause();
}

void Life::resume() {
  host.process.resume();
  for (const auto& loop : loops) loop->process.resume();
}

std::size_t Life::calls_running() const {
  std::size_t running = calls.running();
  for (const auto& loop : loops) running += loop->calls.running();
  return running;
}

Task<void> Life::end_calls() {
  for (const auto& loop : loops) (void)co_await loop->calls.join();
}

Cluster::Cluster(Scheduler& scheduler, std::uint64_t seed, std::size_t machine_count,
                 NetworkOptions network_options, DiskOptions disk_options, MakeProgram make)
    : scheduler_(scheduler),
      seed_(seed),
      network_(scheduler, SimRandom::derive(seed, "network"), network_options),
      make_(std::move(make)) {
  for (std::size_t i = 0; i < machine_count; ++i) {
    auto disk =
        std::make_unique<SimDisk>(scheduler, SimRandom::derive(seed, "disk", i), disk_options);
    machines_.push_back({NodeId{i + 1}, std::move(disk), nullptr, false});
  }
}

Cluster::~Cluster() {
  for (const Machine& machine : machines_) PREDA_ASSERT(machine.life == nullptr);
  PREDA_ASSERT(dead_.empty());
}

void Cluster::start(std::size_t index, Duration delay) {
  Machine& machine = machines_[index];
  PREDA_ASSERT(machine.life == nullptr);
  machine.is_in_play = true;
  const std::string name = "n" + std::to_string(index + 1);
  auto life = std::make_shared<Life>(scheduler_, *machine.disk, network_, machine.node, name,
                                     SimRandom::derive(seed_, "life", ++life_count_));
  life->exit = std::bind_front(&Cluster::handle_exit, this, index, life.get());
  life->program = make_(index, *life);
  machine.life = life;
  boost::asio::co_spawn(life->host.process.executor(), live(life, delay),
                        scheduler_detail::rethrow);
}

void Cluster::handle_exit(std::size_t machine, Life* life, const Error& reason) {
  if (life->is_dead) return;
  const bool is_final = reason.code == ErrorCode::Conflict || reason.code == ErrorCode::Corruption;
  if (is_final || !may_exit || !may_exit(machine)) {
    problem_ = life->host.process.name() + (life->open_error ? " could not open: " : " exited: ") +
               reason.to_string();
    return;
  }
  // The program cannot be stopped from inside its own call. No simulated time passes.
  (void)life->host.clock.call_at(scheduler_.now(), [this, machine, life] {
    if (machines_[machine].life.get() != life) return;
    kill(machine, Death::process);
    start(machine, kRestartDelay);
  });
}

Task<void> Cluster::live(std::shared_ptr<Life> life, Duration delay) {
  if (delay > 0s) co_await sleep_for(life->host.clock, delay);
  auto opened = co_await life->program->open();
  if (!opened) {
    life->open_error = opened.error();
    life->exit(opened.error());
    life->is_over = true;
    co_return;
  }
  if (life->is_dead && !life->is_stopping) begin_stop(life);
  life->is_ready = !life->is_dead;
  co_await life->program->run();
  const bool was_told = life->is_stopping;
  if (!was_told && !life->is_dead)
    problem_ = life->host.process.name() + " stopped running on its own";
  if (!was_told) life->is_over = true;
}

void Cluster::begin_stop(const std::shared_ptr<Life>& life) {
  life->is_ready = false;
  life->is_stopping = true;
  boost::asio::co_spawn(life->host.process.executor(), end(life), scheduler_detail::rethrow);
}

Task<void> Cluster::end(std::shared_ptr<Life> life) {
  co_await life->end_calls();  // as a server ends its other loops before the node
  co_await life->program->stop();
  (void)co_await life->calls.join();
  // Calls that went on after the stop may have left work to other threads, and nobody waits for it.
  co_await sleep_for(life->host.clock, kWorkEndsWithin);
  life->is_over = true;
}

void Cluster::kill(std::size_t index, Death death) {
  Machine& machine = machines_[index];
  PREDA_ASSERT(machine.life != nullptr);
  auto life = std::exchange(machine.life, nullptr);
  life->is_dead = true;
  life->died = scheduler_.now();
  if (death == Death::power) {
    machine.disk->lose_power();
  } else {
    machine.disk->kill_process();
  }
  network_.detach(machine.node);
  life->resume();
  if (life->is_ready && !life->is_over) begin_stop(life);
  dead_.push_back(std::move(life));
}

std::shared_ptr<Life> Cluster::next_up(std::size_t& cursor) const {
  for (std::size_t i = 0; i < size(); ++i) {
    const std::size_t machine = cursor++ % size();
    if (is_up(machine)) return life(machine);
  }
  return nullptr;
}

void Cluster::retire(std::size_t index) {
  machines_[index].is_in_play = false;
  if (machines_[index].life != nullptr) kill(index, Death::power);
}

void Cluster::move_disk(std::size_t from, std::size_t to) {
  PREDA_ASSERT(machines_[from].life == nullptr && machines_[to].life == nullptr);
  std::swap(machines_[from].disk, machines_[to].disk);
}

void Cluster::pause(std::size_t index) {
  machines_[index].life->pause();
  network_.watch(machines_[index].node);
}

void Cluster::resume(std::size_t index) {
  machines_[index].life->resume();
  network_.watch(machines_[index].node);
}

void Cluster::bury() {
  for (auto dead = dead_.begin(); dead != dead_.end();) {
    Life& life = **dead;
    const bool can_go = life.is_over && life.calls_running() == 0 && dead->use_count() == 1;
    if (can_go) {
      scheduler_.settle();  // the last of its coroutines leave their frames
      dead = dead_.erase(dead);
      continue;
    }
    if (scheduler_.now() > life.died + kEndsWithin && !problem_)
      problem_ = life.host.process.name() + " was killed, and something of it never ended";
    ++dead;
  }
}

bool Cluster::shut_down() {
  for (Machine& machine : machines_) {
    if (machine.life == nullptr) continue;
    auto life = std::exchange(machine.life, nullptr);
    life->resume();
    life->died = scheduler_.now();
    if (life->is_ready && !life->is_over) {
      begin_stop(life);
    } else {
      life->is_dead = true;
    }
    dead_.push_back(std::move(life));
  }
  const Instant limit = scheduler_.now() + kEndsWithin + 10s;
  auto all_over = [this] {
    return std::ranges::all_of(
        dead_, [](const auto& life) { return life->is_over && life->calls_running() == 0; });
  };
  const bool ended = scheduler_.run(all_over, limit);
  scheduler_.settle();
  bury();
  return ended && dead_.empty();
}

}  // namespace predastore::sim
