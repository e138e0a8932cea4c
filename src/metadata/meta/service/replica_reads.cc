#include "meta/service/replica_reads.h"

#include <algorithm>
#include <utility>

#include "meta/queries/queries.h"

namespace predastore::meta {
namespace {

constexpr Duration kReplicaProbeInterval = 1s;
constexpr Duration kReplicaTimeout = 1s;

}  // namespace

ReplicaReads::ReplicaReads(Environment env, rpc::Client* client, FindReplicas find_replicas)
    : PeriodicTask(env.clock, {.name = "replica-reads", .interval = kReplicaProbeInterval}),
      env_(env),
      client_(client),
      find_replicas_(std::move(find_replicas)) {}

Task<std::optional<Buffer>> ReplicaReads::query(Buffer request, Instant deadline) {
  const std::optional<NodeId> node = next_replica();
  if (!node) co_return std::nullopt;
  const Instant until = std::min(deadline, env_.clock.now() + kReplicaTimeout);
  BufferChain body{std::move(request)};
  auto response = co_await client_->call(*node, rpc::MessageType::query, std::move(body), until);
  if (response) co_return *std::move(response);
  failed_.insert(*node);
  co_return std::nullopt;
}

std::optional<NodeId> ReplicaReads::next_replica() {
  for (std::size_t i = 0; i < replicas_.size(); ++i) {
    const NodeId node = replicas_[turn_++ % replicas_.size()];
    if (!failed_.contains(node)) return node;
  }
  return std::nullopt;
}

Task<Result<void>> ReplicaReads::run_once() {
  std::vector<NodeId> found = co_await find_replicas_(env_.clock.now() + kReplicaTimeout);
  replicas_ = std::move(found);
  std::erase_if(failed_, [this](NodeId node) { return std::ranges::count(replicas_, node) == 0; });
  TaskGroup probes{env_.executor, env_.clock};
  for (const NodeId node : replicas_) {
    if (failed_.contains(node)) probes.spawn(probe(node));
  }
  (void)co_await probes.join();
  co_return Result<void>{};
}

Task<void> ReplicaReads::probe(NodeId node) {
  pb::Query request;
  request.set_version(kQueryVersion);
  request.mutable_cluster_state();
  BufferChain body{Buffer::take(request.SerializeAsString())};
  const Instant until = env_.clock.now() + kReplicaTimeout;
  const auto response =
      co_await client_->call(node, rpc::MessageType::query, std::move(body), until);
  if (response) failed_.erase(node);
}

}  // namespace predastore::meta
