#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "http/server.h"
#include "node/gateway/shared_query.h"

namespace predastore::node {

// Unauthenticated checks on the S3 port, answered with 200 or 503. No bucket name starts with "-".
enum class Probe : std::uint8_t {
  live,    // /-/live: the process responds, with or without a cluster
  health,  // /-/health: this node serves requests
  // /-/ready: it serves, and it has caught up since it started. Later failures of other nodes do
  // not revoke this, or one failure would take every node out of service.
  ready,
  // /-/ready?fallback: it is ready, or it serves and takes the clients while no node is ready.
  ready_or_fallback,
  // MinIO's ?maintenance=true: the cluster can do without this node. It fails with 412.
  maintenance,
  writable,  // /-/writable: it serves, and its cluster is neither a standby nor demoted
};
// Why the probe fails; empty if it succeeds.
using ProbeCheck = std::function<Task<std::string>(Probe)>;

bool is_probe(const http::RequestHead& request);

// Responds to probes, and passes all other requests to `next`.
http::Handler answer_health(ProbeCheck problem, http::Handler next);

// The handler of the S3 port until the S3 service opens: only /-/live succeeds.
Task<void> answer_starting(http::Exchange& exchange);

// Whether this node serves: it can read the metadata, its clock agrees with those of most nodes
// (signatures carry a time), and it is not about to stop. The answer tells no details, which
// anybody could read; the log has the reason of each change. Used on one loop; outlives its
// handlers.
class Health {
 public:
  struct Sources {
    std::function<Task<Result<void>>(Instant deadline)> read_metadata;
    // How far the clocks of other nodes are ahead of this one's, of those that answered in time.
    std::function<Task<std::vector<Duration>>(Instant deadline)> clock_offsets;
    std::function<std::size_t()> node_count;                              // this one included
    std::function<Task<Result<void>>(Instant deadline)> check_caught_up;  // see CatchUp
    std::function<Task<bool>()> may_stop{};
    std::function<Task<bool>(Instant deadline)> is_active_site{};  // false if unknown
    std::function<Task<bool>()> is_fallback{};
    std::function<void()> on_caught_up{};
  };

  Health(Environment env, Sources sources);

  http::Handler around(http::Handler next);  // answer_health() with problem()
  void stop() { is_stopping_ = true; }

  // What is wrong; empty when this node serves. However often it is asked, it looks twice a second
  // at most.
  Task<std::string> problem(Probe probe = Probe::health);

 private:
  Task<void> look();
  Task<void> check_caught_up();
  Task<std::string> maintenance_problem();

  Environment env_;
  Sources sources_;
  bool is_stopping_ = false;
  bool is_looking_ = false;
  Instant looked_at_{};
  std::string problem_;
  Instant catch_up_check_at_{};
  std::string catch_up_problem_ = "not checked yet";  // stays empty once the node has caught up
  Signal looked_;
  SharedQuery<bool> may_stop_;
  SharedQuery<bool> is_active_site_;
  SharedQuery<bool> is_fallback_;
};

}  // namespace predastore::node
