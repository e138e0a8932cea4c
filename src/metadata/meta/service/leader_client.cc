#include "meta/service/leader_client.h"

#include <algorithm>
#include <optional>

#include "meta/state/records.h"

namespace predastore::meta {
namespace {

constexpr Duration kQueryPatience = 1s;  // with one node, while there are others to ask
constexpr Duration kProposePatience = 2s;
constexpr Duration kAvoidance = 5s;
constexpr Duration kPassMax = 30s;  // for a proposal that came without a deadline

// The node was reached, and what it says would be said by any other.
bool is_answer(const Result<Buffer>& answer) {
  if (answer) return true;
  const ErrorCode code = answer.error().code;
  return code != ErrorCode::NotLeader && code != ErrorCode::Unavailable &&
         code != ErrorCode::TimedOut && code != ErrorCode::Cancelled &&
         code != ErrorCode::Unsupported;
}

// Such a response says nothing about a copy of the proposal that went to another node.
bool denies_execution(const Buffer& response) {
  pb::ProposeAnswer answer;
  return answer.ParseFromArray(response.data(), static_cast<int>(response.size())) &&
         (answer.was_refused() || answer.answer().session_lost());
}

}  // namespace

LeaderClient::LeaderClient(Environment env, NodeId self, raft::Replica& replica,
                           rpc::Client* client, Nodes others)
    : env_(env), self_(self), replica_(replica), client_(client), others_(std::move(others)) {}

Task<Result<Buffer>> LeaderClient::query(Buffer body, Instant deadline) {
  return call(std::move(body), true, deadline);
}

Task<Result<Buffer>> LeaderClient::propose(Buffer body, Instant deadline) {
  return call(std::move(body), false, deadline);
}

// The leader first, those that did not answer a moment ago last.
std::vector<LeaderClient::Way> LeaderClient::ways() const {
  std::vector<Way> result;
  const std::optional<NodeId> leader = replica_.status().leader;
  if (leader && *leader != self_) result.push_back({*leader, true});
  if (others_) {
    for (const NodeId node : others_()) {
      if (node != self_ && node != leader) result.push_back({node, false});
    }
  }
  std::ranges::stable_partition(result, [this, now = env_.clock.now()](const Way& way) {
    const auto found = avoided_until_.find(way.node);
    return found == avoided_until_.end() || found->second <= now;
  });
  return result;
}

Task<Result<Buffer>> LeaderClient::call(Buffer body, bool is_query, Instant deadline) {
  Error last = make_error(ErrorCode::NotLeader, "no leader is known");
  if (client_ == nullptr) co_return last;
  std::optional<Error> unknown_outcome;  // of an earlier node, which may execute the proposal
  const std::vector<Way> all = ways();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Way way = all[i];
    const Instant now = env_.clock.now();
    if (now >= deadline) break;
    const Duration patience = is_query ? kQueryPatience : kProposePatience;
    const Instant until = i + 1 == all.size() ? deadline : std::min(deadline, now + patience);
    const rpc::MessageType type = is_query        ? rpc::MessageType::query
                                  : way.is_direct ? rpc::MessageType::propose
                                                  : rpc::MessageType::pass_proposal;
    BufferChain chain{body};
    auto answer = co_await client_->call(way.node, type, std::move(chain), until);
    if (is_answer(answer)) {
      avoided_until_.erase(way.node);
      if (unknown_outcome && answer && denies_execution(*answer)) break;
      co_return answer;
    }
    avoided_until_[way.node] = env_.clock.now() + kAvoidance;
    // A node of an older version passes no proposal on.
    if (!is_query && answer.error().code == ErrorCode::Unsupported) continue;
    last = std::move(answer).error();
    if (!is_query && last.code != ErrorCode::NotLeader) unknown_outcome = last;
  }
  co_return unknown_outcome.value_or(last);
}

void LeaderClient::avoid_leader() {
  const std::optional<NodeId> leader = replica_.status().leader;
  if (leader) avoided_until_[*leader] = env_.clock.now() + kAvoidance;
}

void LeaderClient::serve(rpc::Server& server, rpc::Handler here) {
  server.handle(rpc::MessageType::propose, here);
  server.handle(rpc::MessageType::pass_proposal, [this, here](rpc::Call call) {
    const bool is_leader = replica_.status().role == raft::ReplicaRole::leader;
    return is_leader ? here(std::move(call)) : pass_proposal(std::move(call));
  });
}

// Another node does not reach the leader. This one goes to it directly or not at all, so that
// nothing goes round in a circle.
Task<void> LeaderClient::pass_proposal(rpc::Call call) {
  const std::optional<NodeId> leader = replica_.status().leader;
  if (client_ == nullptr || !leader || *leader == self_ || *leader == call.peer()) {
    pb::ProposeAnswer refusal;
    refusal.set_was_refused(true);
    set_error(*refusal.mutable_answer(), make_error(ErrorCode::Unavailable, "no leader is known"));
    BufferChain bytes{Buffer::take(refusal.SerializeAsString())};
    co_await call.answer(std::move(bytes));
    co_return;
  }
  const Instant deadline = std::min(call.deadline(), env_.clock.now() + kPassMax);
  BufferChain body{call.body()};
  auto answer =
      co_await client_->call(*leader, rpc::MessageType::propose, std::move(body), deadline);
  if (!answer) {
    co_await call.answer(std::move(answer).error());
    co_return;
  }
  BufferChain bytes{*std::move(answer)};
  co_await call.answer(std::move(bytes));
}

}  // namespace predastore::meta
