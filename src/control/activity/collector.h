#pragma once

#include <map>
#include <set>
#include <vector>

#include "activity/messages.h"
#include "env/environment.h"
#include "env/sync.h"
#include "rpc/rpc.h"

namespace predastore::activity {

// The slots from `first` to `first + kSlotCount`, summed over the nodes.
struct ClusterActivity {
  SlotNumber first = 0;
  const SlotRing* slots = nullptr;  // valid until the caller suspends
  std::vector<NodeId> missing_nodes{};
};

struct ClusterTrace {
  TraceCursor cursor{};
  std::map<NodeId, Result<TraceBatch>> batches{};
  // Their queue has expired or the node has restarted, so an unknown number of requests is lost.
  std::set<NodeId> interrupted_nodes{};
};

// Gathers the activity of the cluster on demand, and reports this node's to its peers. While no
// client polls, it sends nothing. Used on one loop, except for recorder() and tracer().
class Collector {
 public:
  // Fetches outlive their callers in `tasks`, which the owner joins before it destroys this.
  Collector(Environment env, NodeId self, rpc::Client& client, TaskGroup& tasks);

  Recorder& recorder() { return recorder_; }
  Tracer& tracer() { return tracer_; }

  // Queries each node once per slot, however many callers there are. Waits briefly for nodes that
  // responded last time, and not at all for the others. Late slots appear in a later result.
  Task<ClusterActivity> fetch_activity(std::vector<NodeId> nodes);
  Task<ClusterTrace> fetch_trace(std::vector<NodeId> nodes, TraceFilter filter, TraceCursor cursor);

  Task<void> answer(rpc::Call call);

 private:
  struct Source {
    SlotNumber summed_end = 0;  // the slots before this one are in the sum
    SlotNumber queried_for = -1;
    Instant awaited_until{};
    bool is_fetching = false;
    bool has_failed = false;
  };

  Task<Result<Buffer>> call_node(NodeId node, rpc::MessageType type, std::string body,
                                 Duration timeout);
  Result<std::string> execute(rpc::MessageType type, ByteSpan request);
  Task<void> fetch_slots(NodeId node);
  void add_to_sum(Source& source, const SlotReport& report);
  Task<void> read_trace(NodeId node, TraceRead request, ClusterTrace* trace);

  Environment env_;
  NodeId self_;
  rpc::Client& client_;
  TaskGroup& tasks_;
  Recorder recorder_;
  Tracer tracer_;
  SlotRing sum_;
  SlotNumber sum_end_ = 0;
  std::map<NodeId, Source> sources_;
  Signal fetched_;
  std::set<NodeId> unreachable_;  // at the last trace read
};

}  // namespace predastore::activity
