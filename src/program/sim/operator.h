#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "repair/shape/shape_plan.h"
#include "sim/cluster.h"
#include "sim/faults.h"
#include "sim/node_program.h"

namespace predastore::sim {

// What an operator does to a cluster. Machines are counted from 0.
struct Step {
  enum class Kind : std::uint8_t {
    add,
    drain,
    remove,
    lose,
    replace,
    migrate,
    renew,
    outage,
    wait,
    lose_disk
  };
  Kind kind = Kind::add;
  // replace: the old one and the new one; renew: whose drives, and which one is added.
  std::vector<std::size_t> machines;
  RsConfig rs;                 // migrate
  std::optional<Pool> pool{};  // migrate
  Duration duration{};         // wait
};
// "add 4", "drain 2", "remove 2", "lose 3 5", "replace 3 6" (names of nodes are their numbers, from
// 1), "migrate 3+2"; "renew 2 4": the drives of node 2 are replaced by empty ones while chunks move
// to node 4, which is new; "outage 4": node 4 is down until its shards are rebuilt elsewhere, and
// from then on any node is rebuilt after a few seconds; "migrate 2+1 hdd" also selects a pool.
// "wait 5" takes seconds. "lose_disk 1": node 1 loses the disk with its active metadata, including
// the shards there. InvalidArgument.
Result<Step> parse_step(std::string_view text);

// Grows, shrinks and migrates a cluster through whichever of its nodes is up, step after step, as
// the administration does: every change is repeated until the metadata say that it is done. Runs on
// a process of its own; the nodes may die meanwhile.
class Operator {
 public:
  // All outlive this. Faults are ended before a machine is lost for good, which must not be one
  // failure more than the cluster promises to survive.
  Operator(Scheduler& scheduler, Cluster& cluster, FaultInjector* faults, Clock& clock,
           std::string bucket)
      : scheduler_(scheduler),
        cluster_(cluster),
        faults_(faults),
        clock_(clock),
        bucket_(std::move(bucket)) {}

  Task<Result<void>> perform(std::vector<Step> steps, Instant deadline);
  Task<Result<void>> perform(Step step, Instant deadline);
  // Every machine is up and no chunk waits for repair.
  Task<Result<void>> await_whole(Instant deadline);
  // Of the last job that ended.
  std::uint64_t items_done() const { return items_done_; }

  std::function<void(const std::string& line)> on_event;

 private:
  using Attempt = std::function<Task<Result<bool>>(node::Node& at)>;

  // Until an attempt at some node says that it is done. Keeps the node and the attempt, which may
  // be a lambda that is a coroutine, as long as it runs.
  Task<Result<void>> until(std::string what, Attempt attempt, Instant deadline);
  repair::ShapeFacts facts_of(const meta::Topology& topology) const;
  Task<Result<void>> reshape(repair::ShapeVerb verb, std::size_t machine,
                             std::optional<std::size_t> with, Instant deadline);
  Task<Result<void>> join(std::size_t machine, Instant deadline);
  Task<Result<void>> run_job(JobKind kind, std::string argument, Instant deadline);
  Task<Result<JobId>> start_job(JobKind kind, std::string argument, Instant deadline);
  Task<Result<void>> watch_job(JobId id, Instant deadline);
  Task<Result<void>> check_empty(std::size_t machine, Instant deadline);
  Task<Result<void>> migrate(RsConfig rs, std::optional<Pool> pool, Instant deadline);
  Task<Result<void>> leave_group(std::size_t machine, Instant deadline);
  Task<Result<void>> add(std::size_t machine, Instant deadline);
  Task<Result<void>> give_share(std::size_t machine, Instant deadline);
  Task<Result<void>> outage(std::size_t machine, Instant deadline);
  Task<Result<void>> renew(std::size_t machine, std::size_t added, Instant deadline);
  Task<Result<void>> lose_disk(std::size_t machine, Instant deadline);
  Task<Result<void>> drain(std::size_t machine, Instant deadline);
  Task<Result<void>> lose(std::vector<std::size_t> machines, Instant deadline);
  Task<Result<void>> replace(std::size_t before, std::size_t after, Instant deadline);

  bool all_know(std::size_t machine);
  Instant soon() const { return scheduler_.now() + 10s; }
  void say(const std::string& line) const {
    if (on_event) on_event(line);
  }

  Scheduler& scheduler_;
  Cluster& cluster_;
  FaultInjector* faults_;
  Clock& clock_;
  std::string bucket_;
  std::size_t next_ = 0;
  std::uint64_t items_done_ = 0;
};

}  // namespace predastore::sim
