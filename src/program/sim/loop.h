#pragma once

#include <cstdint>
#include <string>

#include "env/environment.h"
#include "env/no_files.h"
#include "env/sync.h"
#include "sim/scheduler.h"

namespace predastore::sim {

// One of the other event loops of a node: a run queue beside that of its host. In production it has
// a thread of its own, so what is ready on it runs before, between or after what is ready there.
struct SimLoop {
  SimLoop(Scheduler& scheduler, const std::string& name, std::uint64_t seed)
      : process(scheduler, name, Process::Kind::beside_others),
        clock(process),
        random(SimRandom::derive(seed, "random")),
        blocking(process, SimRandom::derive(seed, "blocking")),
        calls(process.executor(), clock) {}

  Environment environment() {
    return Environment{process.executor(), clock, random, files, blocking};
  }

  Process process;
  SimClock clock;
  SimRandom random;
  SimBlocking blocking;
  NoFiles files;
  TaskGroup calls;  // what the clients have under way here
};

}  // namespace predastore::sim
