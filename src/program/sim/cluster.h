#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/sync.h"
#include "sim/disk.h"
#include "sim/host.h"
#include "sim/loop.h"
#include "sim/network.h"
#include "sim/scheduler.h"

namespace predastore::sim {

// What runs on a machine from a start to its end: a node, or a part of one.
class Program {
 public:
  virtual ~Program() = default;
  virtual Task<Result<void>> open() = 0;  // recovers what is on the disk
  virtual Task<void> run() = 0;           // until stop()
  virtual Task<void> stop() = 0;          // while run() is under way; returns when all has ended
};

// One life of a machine. The dead go on until their coroutines have ended: on a disk and a network
// that do nothing any more, so that nobody can tell.
class Life {
 public:
  Life(Scheduler& scheduler, SimDisk& disk, SimNetwork& its_network, NodeId id,
       const std::string& name, std::uint64_t its_seed)
      : node(id),
        seed(its_seed),
        network(its_network),
        host(scheduler, disk, name, seed),
        transport(network.attach(node, host.process, host.clock)),
        calls(host.process.executor(), host.clock) {}

  // One more event loop. For the program, when it is made.
  void add_loop() {
    const std::string name = host.process.name() + " loop " + std::to_string(loops.size() + 1);
    loops.push_back(std::make_unique<SimLoop>(host.process.scheduler(), name,
                                              SimRandom::derive(seed, "loop", loops.size() + 1)));
  }
  // All its threads.
  void pause();
  void resume();
  std::size_t calls_running() const;
  Task<void> end_calls();

  const NodeId node;
  const std::uint64_t seed;
  SimNetwork& network;
  SimHost host;
  std::vector<std::unique_ptr<SimLoop>> loops;
  std::unique_ptr<net::Transport> transport;
  std::unique_ptr<Program> program;
  TaskGroup calls;        // what the clients have under way on the first loop
  bool is_ready = false;  // opened and running
  bool is_dead = false;   // killed; whatever it says now was never said
  bool is_over = false;   // nothing of it runs any more
  bool is_stopping = false;
  Instant died{};
  std::optional<Error> open_error;
  // For the program: its process exits with an error. See Cluster::may_exit.
  std::function<void(const Error& reason)> exit;
};

// Starts `call` on the loop of `calls`. The caller, on another process, polls for the result.
template <class T>
std::shared_ptr<std::optional<T>> start_call(TaskGroup& calls, Task<T> call) {
  auto result = std::make_shared<std::optional<T>>();
  calls.spawn(scheduler_detail::keep(std::move(call), result));
  return result;
}

class Cluster;
using MakeProgram = std::function<std::unique_ptr<Program>(std::size_t machine, Life& life)>;

// Machines with a disk each on one network, started, killed, paused and cut off at will.
class Cluster {
 public:
  Cluster(Scheduler& scheduler, std::uint64_t seed, std::size_t machine_count,
          NetworkOptions network_options, DiskOptions disk_options, MakeProgram make);
  ~Cluster();  // everything has ended: shut_down() came before
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  std::size_t size() const { return machines_.size(); }
  NodeId node_of(std::size_t machine) const { return machines_[machine].node; }
  SimDisk& disk(std::size_t machine) { return *machines_[machine].disk; }
  SimNetwork& network() { return network_; }
  // The life of now; none when it is down. Shared, so that a call can see that it died.
  std::shared_ptr<Life> life(std::size_t machine) const { return machines_[machine].life; }
  bool is_up(std::size_t machine) const {
    return machines_[machine].life != nullptr && machines_[machine].life->is_ready;
  }
  // The next machine that is up, round robin; advances `cursor`. Null if all are down.
  std::shared_ptr<Life> next_up(std::size_t& cursor) const;
  // A program that could not open, or of which something ran long after its end.
  const std::optional<std::string>& problem() const { return problem_; }

  // Whether a fault explains that a program exits or fails to open. It is then restarted, as by a
  // service manager. Otherwise, or if this is empty, problem() reports it. No fault explains a
  // Conflict or Corruption.
  std::function<bool(std::size_t machine)> may_exit;

  void start(std::size_t machine, Duration delay = {});  // and it is in play from then on
  // The disk of a machine that was retired goes into one that was never started.
  void move_disk(std::size_t from, std::size_t to);
  // Its power is cut for good.
  void retire(std::size_t machine);
  // It was started once and not retired: faults may hit it, and it is up when they are over.
  bool is_in_play(std::size_t machine) const { return machines_[machine].is_in_play; }
  enum class Death : std::uint8_t { process, power };
  void kill(std::size_t machine, Death death);
  void pause(std::size_t machine);
  void resume(std::size_t machine);
  // Ends everything in good order, in virtual time. False when something did not end.
  bool shut_down();
  // Forgets about the dead whose coroutines have ended.
  void bury();

 private:
  struct Machine {
    NodeId node;
    std::unique_ptr<SimDisk> disk;
    std::shared_ptr<Life> life;
    bool is_in_play = false;
  };
  Task<void> live(std::shared_ptr<Life> life, Duration delay);
  void handle_exit(std::size_t machine, Life* life, const Error& reason);
  void begin_stop(const std::shared_ptr<Life>& life);
  Task<void> end(std::shared_ptr<Life> life);

  Scheduler& scheduler_;
  std::uint64_t seed_;
  SimNetwork network_;
  MakeProgram make_;
  std::vector<Machine> machines_;
  std::vector<std::shared_ptr<Life>> dead_;
  std::uint64_t life_count_ = 0;
  std::optional<std::string> problem_;
};

}  // namespace predastore::sim
