#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "meta/topology_service.h"
#include "sim/clients.h"
#include "sim/cluster.h"
#include "sim/shape_model.h"

namespace predastore::sim {

struct ShapeOptions {
  std::size_t node_count = 3;     // machines that the cluster begins with; the rest may join
  std::size_t command_count = 0;  // of the operators
  std::size_t kept_count = 12;    // objects that are written first, and never again
  std::size_t tolerated = 1;      // failures that the bucket's scheme survives
};

// Operators in a hurry: they add, drain, activate, replace, remove and weigh nodes in drawn order
// through the requests of the administration port, while machines fail, come back, or are lost for
// good. They consent to the loss of data only for machines that come back later, as new nodes with
// the old drives. All the while everything is read and written that ShapeModel says must be
// possible.
class ShapeChanges {
 public:
  struct Counts {
    std::uint64_t done = 0, refused = 0, unknown = 0, failures = 0, losses = 0;
    std::string to_string() const;
  };

  // All outlive this.
  ShapeChanges(Scheduler& scheduler, Cluster& cluster, Clients& clients, std::uint64_t seed,
               ShapeOptions options);

  // All commands, and then what it takes until the cluster says that it is healthy. An error says
  // what went wrong.
  Task<Result<void>> run(Instant deadline);
  const Counts& counts() const { return counts_; }
  std::function<void(const std::string& line)> on_event;

 private:
  struct Look {
    meta::Topology topology;
    std::vector<JobRecord> jobs;
    std::vector<std::size_t> current;  // machines whose nodes have not departed
    const JobRecord* last_job() const { return jobs.empty() ? nullptr : &jobs.back(); }
  };

  // These run beside the commands.
  Task<void> fail_machines();
  Task<void> read_everything();
  Task<void> insist(std::string key, bool writes);

  Task<void> act();
  Task<void> change_node(Look now);
  Task<void> change_ring(Look now);
  Task<void> change_job(Look now);
  Task<void> set_job_state(JobId id, JobState state);
  Task<void> apply();
  Task<void> join(std::size_t machine);
  Task<void> give_place(std::size_t machine, std::string details);
  Task<Result<void>> settle(Instant deadline);
  Task<void> settle_nodes(Look now);
  Task<void> bring_back(std::size_t machine);

  Task<Result<Look>> look();
  void dismiss(const meta::Topology& topology);
  Task<Result<void>> ask_health();
  // POST; the path is COLLECTION/NAME/ACTION.
  Task<Result<std::string>> send(std::string path, std::string body);
  template <class T>
  Task<Result<T>> call_on(std::shared_ptr<Life> life, Task<Result<T>> call);
  std::optional<std::size_t> spare(std::size_t reserved) const;
  std::string name_of(std::size_t machine) const;
  bool restart_one();
  void say(const std::string& line);

  Scheduler& scheduler_;
  Cluster& cluster_;
  Clients& clients_;
  Clock& clock_;
  ShapeOptions options_;
  SimRandom random_;    // of the operators
  SimRandom failures_;  // of the machines
  ShapeModel model_;
  Counts counts_;
  std::vector<std::string> keys_;
  std::string sum_;                  // of what was staged last
  std::optional<std::size_t> lost_;  // for good, and the cluster still counts on it
  std::set<std::size_t> given_up_;   // machines that may go with what only they have
  std::vector<std::size_t> away_;    // of these, who has gone, and comes back at the end
  std::size_t joined_ = 0;           // of the spare machines
  std::size_t next_ = 0;
  bool are_machines_calm_ = false;  // none fails any more
  bool is_over_ = false;
  std::optional<std::string> problem_;
};

}  // namespace predastore::sim
