#include "activity/collector.h"

#include <algorithm>
#include <cstdlib>

#include "base/codec.h"
#include "rpc/respond.h"

namespace predastore::activity {
namespace {

constexpr auto kClockSkewAllowance = 250ms;  // until all nodes have finished a slot
constexpr Duration kSlotsWaitMax = 300ms;
constexpr Duration kSlotsTimeout = 1500ms;
constexpr Duration kTraceTimeout = 1s;
constexpr Duration kUnreachableTraceTimeout = 250ms;
// Of all nodes together. The response stays below 4 MiB even if JSON escapes every byte.
constexpr std::uint32_t kPageRecordsMax = 2000;
constexpr std::uint32_t kPageTextBytesMax = 256 * 1024;

}  // namespace

Collector::Collector(Environment env, NodeId self, rpc::Client& client, TaskGroup& tasks)
    : env_(env),
      self_(self),
      client_(client),
      tasks_(tasks),
      recorder_(env.clock),
      // The start time separates the queue ids of this process from those of earlier ones.
      tracer_(
          env.clock,
          static_cast<std::uint64_t>(env.clock.wall_now().time_since_epoch().count()) << 20 | 1U),
      fetched_(env.clock) {}

Task<ClusterActivity> Collector::fetch_activity(std::vector<NodeId> nodes) {
  const SlotNumber end = slot_at(env_.clock.wall_now() - kClockSkewAllowance);
  if (end < sum_end_) {  // the clock was set back
    sum_ = {};
    for (auto& [node, source] : sources_) source.summed_end = 0;
  }
  sum_end_ = end;
  for (const NodeId node : nodes) {
    Source& source = sources_[node];
    if (source.is_fetching || source.queried_for == end) continue;
    source.is_fetching = true;
    source.queried_for = end;
    source.awaited_until = env_.clock.now() + (source.has_failed ? 0s : kSlotsWaitMax);
    tasks_.spawn(fetch_slots(node));
  }
  for (const NodeId node : nodes) {
    const Source& source = sources_[node];
    const Instant deadline = source.awaited_until;
    while (source.is_fetching && env_.clock.now() < deadline)
      (void)co_await fetched_.wait_until(deadline);
  }
  ClusterActivity activity{end - static_cast<SlotNumber>(kSlotCount), &sum_};
  for (const NodeId node : nodes) {
    const Source& source = sources_[node];
    if (source.has_failed || source.is_fetching) activity.missing_nodes.push_back(node);
  }
  co_return activity;
}

Task<void> Collector::fetch_slots(NodeId node) {
  Source& source = sources_[node];
  // One more than is missing, in case the node's clock is already in the next slot.
  const SlotNumber count = slot_at(env_.clock.wall_now()) - source.summed_end + 1;
  Encoder request;
  request.le(static_cast<std::uint16_t>(std::clamp<SlotNumber>(count, 1, kSlotCount)));
  std::string body = std::move(request).take();
  const Result<Buffer> response =
      co_await call_node(node, rpc::MessageType::fetch_activity, std::move(body), kSlotsTimeout);
  source.has_failed = true;
  if (response) {
    const Result<SlotReport> report = decode_slot_report(response->bytes());
    source.has_failed = !report;
    if (report) add_to_sum(source, *report);
  }
  source.is_fetching = false;
  fetched_.notify_all();
}

void Collector::add_to_sum(Source& source, const SlotReport& report) {
  // The slots of a node with a wrong clock are moved to this node's time.
  const SlotNumber lag = slot_at(env_.clock.wall_now()) - report.current;
  const SlotNumber shift = std::abs(lag) > 1 ? lag : 0;
  for (const Slot& slot : report.slots) {
    if (slot.number + shift < source.summed_end) continue;
    Slot& sum = sum_.at(slot.number + shift);
    for (std::size_t i = 0; i < kRequestClassCount; ++i) sum.classes[i].add(slot.classes[i]);
  }
  source.summed_end = std::max(source.summed_end, report.current + shift);
}

Task<ClusterTrace> Collector::fetch_trace(std::vector<NodeId> nodes, TraceFilter filter,
                                          TraceCursor cursor) {
  ClusterTrace trace;
  const auto shares = static_cast<std::uint32_t>(std::max<std::size_t>(1, nodes.size()));
  TaskGroup reads{env_.executor, env_.clock};
  for (const NodeId node : nodes) {
    trace.cursor[node] = cursor[node];
    TraceRead request{filter, cursor[node], kPageRecordsMax / shares + 1,
                      kPageTextBytesMax / shares + 1};
    reads.spawn(read_trace(node, std::move(request), &trace));
  }
  (void)co_await reads.join();
  co_return trace;
}

// After a failure the position stays, so the next read returns what the node has queued meanwhile.
Task<void> Collector::read_trace(NodeId node, TraceRead request, ClusterTrace* trace) {
  const Duration timeout = unreachable_.contains(node) ? kUnreachableTraceTimeout : kTraceTimeout;
  std::string body = encode_trace_read(request);
  const Result<Buffer> response =
      co_await call_node(node, rpc::MessageType::read_trace, std::move(body), timeout);
  if (!response) {
    unreachable_.insert(node);
    trace->batches.emplace(node, response.error());
    co_return;
  }
  unreachable_.erase(node);
  Result<TraceBatch> batch = decode_trace_batch(response->bytes());
  if (batch) {
    if (request.position.queue != 0 && request.position.queue != batch->next.queue)
      trace->interrupted_nodes.insert(node);
    trace->cursor[node] = batch->next;
  }
  trace->batches.emplace(node, std::move(batch));
}

Task<Result<Buffer>> Collector::call_node(NodeId node, rpc::MessageType type, std::string body,
                                          Duration timeout) {
  if (node == self_) {
    PREDA_CO_TRY(std::string response, execute(type, as_bytes(body)));
    co_return Buffer::take(std::move(response));
  }
  BufferChain request{Buffer::take(std::move(body))};
  co_return co_await client_.call(node, type, std::move(request), env_.clock.now() + timeout);
}

Result<std::string> Collector::execute(rpc::MessageType type, ByteSpan request) {
  if (type == rpc::MessageType::fetch_activity)
    return encode_slot_report(recorder_.report(Decoder{request}.le<std::uint16_t>()));
  PREDA_TRY(const TraceRead read, decode_trace_read(request));
  PREDA_TRY(const TraceBatch batch, tracer_.read(read));
  return encode_trace_batch(batch);
}

Task<void> Collector::answer(rpc::Call call) {
  Result<std::string> response = execute(call.type(), call.body().bytes());
  co_await rpc::respond(call, std::move(response));
}

}  // namespace predastore::activity
