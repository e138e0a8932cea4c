#include "raft/reads.h"

#include <algorithm>
#include <utility>

#include "base/overload.h"

namespace predastore::raft {

void Reads::stop() {
  is_stopping_ = true;
  const Error error = make_error(ErrorCode::Unavailable, "the replica is stopping");
  for (auto& [id, read] : in_core_) read->resolve(error);
  in_core_.clear();
  for (auto* waiting : {&to_ask_, &asked_}) {
    for (const Read& read : *waiting) read->resolve(error);
    waiting->clear();
  }
  if (question_ != nullptr) question_->reset();
  queued_.notify_all();
  role_changed_.notify_all();
}

void Reads::resolve(const std::vector<ReleasedRead>& released,
                    const std::vector<std::uint64_t>& refused) {
  for (const ReleasedRead& each : released) {
    const auto read = in_core_.extract(each.id);
    if (!read.empty()) read.mapped()->resolve(each.index);
  }
  for (const std::uint64_t id : refused) {
    const auto read = in_core_.extract(id);
    if (!read.empty()) read.mapped()->resolve(make_error(ErrorCode::NotLeader));
  }
}

// Null when this replica does not lead.
Reads::Read Reads::begin_in_core(const std::optional<Asker>& asker) {
  const std::uint64_t id = ++last_id_;
  if (!core_.read(id, env_.clock.now(), asker)) return nullptr;
  const Read read = std::make_shared<Pending<std::uint64_t>>(env_.clock);
  in_core_[id] = read;
  access_.pump();
  return read;
}

Task<Result<std::uint64_t>> Reads::find_index(Instant deadline) {
  Read read = begin_in_core({});
  if (read == nullptr) {
    read = std::make_shared<Pending<std::uint64_t>>(env_.clock);
    to_ask_.push_back(read);
    queued_.notify_all();
  }
  if (!co_await read->wait_until(deadline))
    read->resolve(make_error(ErrorCode::TimedOut, "timed out confirming the leader"));
  co_return *read->result;
}

// Asks the leader one question at a time. Its answer serves all reads that waited when the question
// was sent; reads that come later wait for the next question.
Task<void> Reads::run() {
  while (!is_stopping_) {
    std::erase_if(to_ask_, [](const Read& read) { return read->result.has_value(); });
    if (to_ask_.empty()) {
      co_await queued_.wait();
      continue;
    }
    asked_ = std::exchange(to_ask_, {});
    const Instant ask_until = env_.clock.now() + options_.election_timeout;
    const auto point = co_await find_point(ask_until);
    if (is_stopping_) break;
    if (point.has_value()) {
      core_.learn_commit(point->term, point->index);
      access_.pump();
      for (const Read& read : asked_) read->resolve(point->index);
      asked_.clear();
      continue;
    }
    // They may as well be asked for later, and by another leader.
    to_ask_.insert(to_ask_.begin(), asked_.begin(), asked_.end());
    asked_.clear();
    const Instant again_at = env_.clock.now() + options_.heartbeat_interval / 2;
    (void)co_await role_changed_.wait_until(again_at);
  }
}

Task<Result<ReadPoint>> Reads::find_point(Instant deadline) {
  if (core_.role() == ReplicaRole::leader) co_return co_await own_point({}, deadline);
  const std::optional<VoterId> leader = core_.leader();
  const std::optional<NodeId> node = leader ? access_.node_of(*leader) : std::nullopt;
  if (!node.has_value()) co_return make_error(ErrorCode::Unavailable, "no leader is known");
  co_return co_await ask(*node, deadline);
}

// NotLeader when it does not lead, or ceases to before a majority has confirmed that it does.
Task<Result<ReadPoint>> Reads::own_point(std::optional<Asker> asker, Instant deadline) {
  const std::uint64_t term = core_.term();
  const Read read = begin_in_core(asker);
  if (read == nullptr) co_return make_error(ErrorCode::NotLeader);
  if (!co_await read->wait_until(deadline))
    co_return make_error(ErrorCode::TimedOut, "timed out confirming the leader");
  if (!read->result->has_value()) co_return read->result->error();
  co_return ReadPoint{term, read->result->value()};
}

Task<Result<ReadPoint>> Reads::ask(NodeId leader, Instant deadline) {
  // The reads have begun by now, so that the term counts for them.
  const ReadQuestion question{options_.group, {options_.id, core_.term()}};
  BufferChain body{Buffer::take(encode_read_question(question))};
  PREDA_CO_TRY(auto stream, co_await client_.begin(leader, rpc::MessageType::read_index,
                                                   std::move(body), deadline, net::Lane::raft));
  if (is_stopping_) co_return make_error(ErrorCode::Cancelled);
  question_ = stream.get();
  (void)co_await stream->finish();  // as in rpc::Client::call
  Result<Buffer> answer = co_await rpc::read_answer(*stream, deadline);
  question_ = nullptr;
  if (!answer.has_value()) co_return std::move(answer).error();
  co_return decode_read_point(*answer);
}

Task<void> Reads::answer(rpc::Call call) {
  const Instant until = std::min(call.deadline(), env_.clock.now() + options_.election_timeout);
  const auto question = decode_read_question(call.body());
  Result<ReadPoint> point = make_overload_error("too many reads are waiting");
  if (!question || question->group != options_.group) {
    // A node may have been given to another group since; what it knows is no point of this one.
    point = make_error(ErrorCode::Conflict, "the read request is for another Raft group");
  } else if (!is_full()) {
    // Nobody speaks for another.
    const bool is_itself = access_.node_of(question->asker.id) == call.peer();
    const auto asker = is_itself ? std::optional{question->asker} : std::nullopt;
    point = co_await own_point(asker, until);
  }
  if (!point.has_value()) {
    co_await call.answer(std::move(point).error());
    co_return;
  }
  BufferChain body{Buffer::take(encode_read_point(*point))};
  call.set_deadline(until);
  co_await call.answer(std::move(body));
}

}  // namespace predastore::raft
