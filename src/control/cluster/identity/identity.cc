#include "cluster/identity/identity.h"

#include <fmt/format.h>

#include <algorithm>

#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kInterval = 1s;
constexpr Duration kIntervalUntilClear = 250ms;
constexpr Duration kTimeout = 1s;
constexpr Duration kShownFor = 600s;
// All runs of one identity ask the same nodes, as long as they know the same cluster.
constexpr std::size_t kWitnessesMax = 5;

}  // namespace

Identity::Identity(Environment env, rpc::Client& client, std::optional<Presence> presence,
                   Access access)
    : PeriodicTask(env.clock,
                   {.name = "clone-detection", .interval = kInterval, .runs_at_start = true}),
      env_(env),
      client_(client),
      presence_(std::move(presence)),
      access_(std::move(access)),
      is_clear_(!presence_.has_value()),
      cleared_(env.clock) {}

Task<void> Identity::wait_until_clear() {
  while (!is_clear_ && !is_stopping()) co_await cleared_.wait();
}

void Identity::stop() {
  PeriodicTask::stop();
  cleared_.notify_all();
}

Task<Result<void>> Identity::run_once() {
  const PresenceRound round = co_await ask_all();
  if (is_stopping()) co_return Result<void>{};
  if (round.is_refused()) {
    access_.refuse(
        fmt::format("another process with the identity of this node has been running for {} s, at "
                    "{}. If this machine is a clone, join it as a new node with an empty data "
                    "directory; if it replaces the other machine, stop that machine first",
                    round.other_held_ms() / 1000, round.other()));
    is_clone_ = true;
    co_return Result<void>{};
  }
  note(round);
  const bool is_refused = access_.groups != nullptr && access_.groups->is_refused();
  if (!is_clear_ && round.is_clear() && !is_refused) {
    is_clear_ = true;
    cleared_.notify_all();
  }
  co_return Result<void>{};
}

Instant Identity::next_run(Instant now) {
  return is_clear_ ? PeriodicTask::next_run(now) : now + kIntervalUntilClear;
}

Task<PresenceRound> Identity::ask_all() {
  std::vector<NodeId> nodes = access_.nodes();
  std::erase(nodes, access_.self);
  std::ranges::sort(nodes);
  const std::vector<NodeId> others = others_to_ask(nodes);
  if (nodes.size() > kWitnessesMax) nodes.resize(kWitnessesMax);
  PresenceRound round;
  PresenceRound unused;
  TaskGroup questions{env_.executor, env_.clock};
  const Instant deadline = env_.clock.now() + kTimeout;
  for (const NodeId node : nodes) questions.spawn(ask(node, deadline, &round));
  for (const NodeId node : others) questions.spawn(ask(node, deadline, &unused));
  (void)co_await questions.join();
  co_return round;
}

// Beyond the witnesses, to exchange the news of groups: one after the other, or all of them before
// this node takes part in anything where a group was replaced.
std::vector<NodeId> Identity::others_to_ask(std::vector<NodeId> nodes) {
  if (access_.groups == nullptr || nodes.size() <= kWitnessesMax) return {};
  nodes.erase(nodes.begin(), nodes.begin() + kWitnessesMax);
  if (!is_clear_ && access_.groups->is_strict()) return nodes;
  return {nodes[next_other_++ % nodes.size()]};
}

std::optional<GroupNews> Identity::news() const {
  if (access_.groups == nullptr) return std::nullopt;
  return access_.groups->news();
}

// `round` is the caller's, which waits for this.
Task<void> Identity::ask(NodeId node, Instant deadline, PresenceRound* round) {
  Presence own = *presence_;
  own.groups = news();
  BufferChain body{Buffer::take(encode_presence(own))};
  const auto bytes =
      co_await client_.call(node, rpc::MessageType::presence, std::move(body), deadline);
  if (!bytes) co_return;
  const auto answer = decode_presence_answer(*bytes);
  if (!answer) co_return;
  round->add(*answer);
  if (access_.groups != nullptr && answer->groups) access_.groups->hear(node, *answer->groups);
}

void Identity::note(const PresenceRound& round) {
  if (round.other().empty()) return;
  if (own_clone_ != round.other())
    telemetry::log_warn("rejected another process with the identity of this node",
                        {{"where", round.other()}});
  own_clone_ = round.other();
  own_clone_heard_ = env_.clock.now();
}

Task<void> Identity::answer(rpc::Call call) {
  const auto presence = decode_presence(call.body());
  if (!presence) {
    Error error = presence.error();
    co_await call.answer(std::move(error));
    co_return;
  }
  const std::size_t known = book_.clones(env_.clock.now()).size();
  PresenceAnswer answer = book_.hear(call.peer(), *presence, env_.clock.now());
  if (book_.clones(env_.clock.now()).size() > known)
    telemetry::log_warn("rejected a second process with the identity of a node",
                        {{"node", telemetry::node_name(call.peer())},
                         {"first", presence->where},
                         {"second", answer.other}});
  if (access_.groups != nullptr && presence->groups)
    access_.groups->hear(call.peer(), *presence->groups);
  answer.groups = news();
  BufferChain body{Buffer::take(encode_presence_answer(answer))};
  co_await call.answer(std::move(body));
}

std::vector<CloneSighting> Identity::clones() const {
  const Instant now = env_.clock.now();
  std::vector<CloneSighting> found = book_.clones(now);
  if (!own_clone_.empty() && now - own_clone_heard_ <= kShownFor)
    found.push_back({access_.self, own_clone_});
  return found;
}

}  // namespace predastore::cluster
