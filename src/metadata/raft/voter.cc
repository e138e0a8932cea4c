#include "raft/voter.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/overload.h"
#include "raft/copies/copies.h"
#include "raft/identity.h"
#include "raft/message_codec.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::raft {
namespace {

constexpr std::size_t kPendingBytesMax = 64u << 20;

constexpr std::size_t kHeardFromMax = 64;
constexpr std::uint64_t kLastIndex = ~std::uint64_t{0};

CoreOptions core_options(const ReplicaOptions& options, Random& random) {
  CoreOptions core;
  core.self = options.id;
  core.election_timeout = options.election_timeout;
  core.heartbeat_interval = options.heartbeat_interval;
  core.seed = random.next_u64();
  core.append_entries_max = 128;
  core.measures_when_idle = true;
  core.is_cold_start = options.is_cold_start;
  return core;
}

StoredState stored_state(const VoterParts& parts, std::uint64_t applied_index) {
  std::vector<StoredConfiguration> configurations = parts.log->configurations();
  // Until the log has one.
  if (configurations.front().configuration.members.empty()) {
    std::vector<Member> members;
    for (const NodeId node : parts.options.voters)
      members.push_back({first_id_of(node), node, true});
    configurations.front().configuration = configuration_of(std::move(members));
  }
  return {parts.vote->state(), parts.log->terms(), applied_index, std::move(configurations)};
}

std::string_view name_of(ReplicaRole role) {
  switch (role) {
    case ReplicaRole::leader: return "leader";
    case ReplicaRole::candidate: return "candidate";
    case ReplicaRole::follower: break;
  }
  return "follower";
}

// Not Corruption, because a damaged replica is discarded, and this one may be the newest.
Error rollback_error(std::optional<NodeId> leader) {
  return make_error(ErrorCode::Conflict,
                    "its committed entries conflict with those of the leader " +
                        telemetry::node_name(leader.value_or(NodeId{})) +
                        ", so metadata was rolled back. Stop this node, and run `predastore "
                        "recover` there");
}

Error damaged_state_error() {
  return make_error(ErrorCode::Unavailable, "the state of this replica is damaged");
}

}  // namespace

Voter::Voter(Environment env, VoterParts parts, rpc::Client& client, StateMachine& state_machine)
    : env_(env),
      options_(parts.options),
      state_machine_(state_machine),
      core_(core_options(parts.options, env.random),
            stored_state(parts, state_machine.applied_index()), env.clock.now()),
      cache_(parts.options.cache_bytes_max),
      client_(client),
      source_(env, checkpoint_directory_of(parts.options), parts.options.group, state_machine,
              [this](StatePoint point) { return describe(point); }),
      fetch_(env, parts.options, fetched_directory_of(parts.options), client,
             [this](const SnapshotManifest& manifest) { begin_log_need(manifest); }),
      log_need_(env, options_, client,
                [this] {
                  return LogNeed::Progress{is_fetching_, fetch_.fetched_bytes(),
                                           core_.durable_index()};
                }),
      apply_target_(state_machine.applied_index()),
      applied_(state_machine.applied_index()),
      reads_(env, options_, core_, client,
             {[this] { pump(); }, [this](VoterId id) { return node_of(id); }}),
      tick_changed_(env.clock),
      stopping_(env.clock),
      idle_(env.clock),
      save_queued_(env.clock),
      apply_wanted_(env.clock),
      applied_changed_(env.clock),
      role_changed_(env.clock),
      proposal_queued_(env.clock),
      vote_turn_(env.clock, 1),
      tasks_(env.executor, env.clock) {
  log_ = std::move(parts.log);
  vote_ = std::move(parts.vote);
  core_.note_applied(applied_);
}

Voter::~Voter() { PREDA_ASSERT(!is_running_ && calls_ == 0); }

Task<void> Voter::run() {
  PREDA_ASSERT(!is_running_);
  if (is_stopping_) co_return;
  ++calls_;
  co_await source_.load();
  if (--calls_ == 0) idle_.notify_all();
  if (is_stopping_) co_return;
  is_running_ = true;
  tasks_.spawn(tick_loop());
  tasks_.spawn(propose_loop());
  tasks_.spawn(write_loop());
  tasks_.spawn(apply_loop());
  tasks_.spawn(reads_.run());
  tasks_.spawn(log_need_.run());
  if (options_.copies != nullptr) tasks_.spawn(keep_copies());
  for (auto& [peer, link] : links_) tasks_.spawn(link->run());
  (void)co_await tasks_.join();
  if (has_lost_entries_) {
    // A restart must not take it for what it was: perhaps nobody can tell it then.
    Buffer text = Buffer::copy_of(failure_->to_string());
    (void)co_await write_file_durably(env_.files, loss_file_of(options_.directory),
                                      std::move(text));
  }
  bool has_left = false;
  if (options_.copies != nullptr) has_left = co_await leave_to_copies();
  // A full file system is temporary, and an I/O error may be: opening verifies the log and the
  // vote, and rewrites what a failed sync has left in doubt. Decided last: a replica that has
  // failed over to a copy must never be reopened.
  if (has_io_error_ || (failure_ && failure_->code == ErrorCode::NoSpace))
    can_be_reopened_ = !has_left;
  is_running_ = false;
  idle_.notify_all();
}

// Where three or more vote the metadata survives this node, and copies here would only cost. An
// empty replica has no configuration, and nothing to copy.
Task<void> Voter::keep_copies() {
  constexpr std::size_t kVotersEnough = 3;
  Copies::Source source{state_machine_, [this](StatePoint point) { return describe(point); },
                        [this] {
                          const std::size_t voters = core_.configuration().voter_count();
                          return voters > 0 && voters < kVotersEnough;
                        },
                        [this] {
                          trim_at_ = env_.clock.now();
                          save_queued_.notify_all();
                        }};
  co_await options_.copies->run(std::move(source));
}

// What is wrong with the files here need not be wrong with those of a copy. Want of memory or
// descriptors passes, and an entry that cannot be applied here cannot be applied there either.
Task<bool> Voter::leave_to_copies() {
  if (!failure_.has_value() || can_be_reopened_) co_return false;
  const ErrorCode code = failure_->code;
  if (code == ErrorCode::Io || code == ErrorCode::NoSpace || code == ErrorCode::Corruption)
    co_return co_await options_.copies->leave(failure_->to_string());
  co_return false;
}

Task<void> Voter::stop() {
  if (!is_stopping_) {
    is_stopping_ = true;
    resolve_all(ErrorCode::TimedOut, "the replica is stopping: the outcome is unknown");
  }
  while (is_running_ || calls_ > 0) co_await idle_.wait();
}

// Nothing is sent, stored or answered any more: what was promised before still holds after a
// restart from what is on disk.
void Voter::fail(Error error) {
  if (failure_.has_value()) return;
  if (!is_stopping_) {
    telemetry::log_error(
        "failed to run the Raft replica; stopped it",
        {{"node", telemetry::node_name(options_.self)}, {"error", error.to_string()}});
  }
  failure_ = std::move(error);
  is_stopping_ = true;
  resolve_all(ErrorCode::TimedOut, "the replica has failed: the outcome is unknown");
}

void Voter::report_loss(std::uint64_t index) {
  has_lost_entries_ = true;
  fail(make_error(ErrorCode::Corruption,
                  options_.directory + ": the log ends at " +
                      std::to_string(core_.log().last_index()) +
                      ", but this replica acknowledged " + std::to_string(index) +
                      " entries: its disk was rolled back or has lost writes"));
}

void Voter::resolve_all(ErrorCode unknown_code, const char* detail) {
  for (QueuedProposal& queued : queued_proposals_)
    queued.pending->resolve(make_error(ErrorCode::Unavailable, "the replica is stopping"));
  queued_proposals_.clear();
  queued_bytes_ = 0;
  for (auto& [index, proposal] : proposals_)
    proposal.pending->resolve(make_error(unknown_code, detail));
  proposals_.clear();
  proposed_bytes_ = 0;
  reads_.stop();
  fetch_.stop();
  log_need_.stop();
  if (options_.copies != nullptr) options_.copies->halt();
  for (auto& [peer, link] : links_) link->stop();
  for (const Inbound& inbound : inbound_) inbound.stream->reset();
  for (Signal* signal : {&tick_changed_, &stopping_, &role_changed_, &save_queued_, &apply_wanted_,
                         &applied_changed_, &proposal_queued_, &idle_})
    signal->notify_all();
}

// By the configuration; who is in none that is known here is where it was heard from.
std::optional<NodeId> Voter::node_of(VoterId id) const {
  if (id == options_.id) return options_.self;
  const Member* member = core_.configuration().find(id);
  if (member != nullptr) return member->node;
  const auto heard = heard_from_.find(id);
  if (heard != heard_from_.end()) return heard->second;
  return std::nullopt;
}

// Nobody speaks for another: a replica is on one node for all its life. Whoever leads, or wants to,
// may be a member of a configuration that is not known here yet; answers come only from members.
bool Voter::speaks_for(NodeId peer, const Message& message) {
  const VoterId from = message.from;
  const auto known = node_of(from);
  if (known.has_value() && *known != peer) return false;
  if (core_.configuration().find(from) != nullptr) return true;
  switch (message.kind) {
    case MessageKind::pre_vote_answer:
    case MessageKind::vote_answer:
    case MessageKind::append_answer:
    case MessageKind::heartbeat_answer: return false;
    default: break;
  }
  if (heard_from_.size() >= kHeardFromMax) heard_from_.clear();
  heard_from_[from] = peer;
  return true;
}

PeerLink& Voter::link_to(NodeId node) {
  auto found = links_.find(node);
  if (found == links_.end()) {
    LinkOptions link;
    link.peer = node;
    link.group = options_.group;
    link.timeout = options_.election_timeout;
    link.retry_interval = options_.heartbeat_interval / 2;
    found = links_.emplace(node, std::make_unique<PeerLink>(env_, client_, *this, link)).first;
    if (is_running_) tasks_.spawn(found->second->run());
  }
  return *found->second;
}

// Takes what the core has to say until it has nothing more. Called after every event.
void Voter::pump() {
  if (is_pumping_ || is_stopping_) return;
  is_pumping_ = true;
  do {
    for (const NodeId peer : std::exchange(lost_, {})) {
      for (const Member& member : core_.configuration().members)
        if (member.node == peer) core_.unreachable(member.id);
    }
    handle(core_.take_output());
  } while (!is_stopping_ && (core_.has_output() || !lost_.empty()));
  is_pumping_ = false;
  if (core_.next_tick() < tick_at_) tick_changed_.notify_all();
  note_role();
}

void Voter::handle(Output output) {
  if (output.lost_index.has_value()) return report_loss(*output.lost_index);
  if (output.conflicting_leader) return fail(rollback_error(node_of(*output.conflicting_leader)));
  if (output.reset.has_value()) {
    cache_.clear();
    give_up_proposals(0, kLastIndex);
  }
  std::vector<SharedEntry> entries = share_entries(std::move(output.entries));
  if (!entries.empty()) {
    // A leader's own only add to its log.
    if (core_.role() != ReplicaRole::leader) give_up_proposals(entries.front()->index, kLastIndex);
    cache_.put(entries);
  }
  if (output.save_number != 0) {
    Save save{output.save_number, output.hard_state, {}, std::move(entries), 0};
    if (output.reset.has_value())
      save.reset = Snapshot{output.reset->index, output.reset->term,
                            core_.configuration_at(output.reset->index)};
    for (const auto& entry : save.entries) save.size_bytes += sizeof(Entry) + entry->command.size();
    unsaved_bytes_ += save.size_bytes;
    saves_.push_back(std::move(save));
    save_queued_.notify_all();
  }
  for (Message& message : output.messages) {
    const auto node = node_of(message.to);
    if (node.has_value() && *node != options_.self) link_to(*node).send(std::move(message));
  }
  if (output.needed_snapshot.has_value()) start_fetch(output.needed_snapshot->index);
  if (output.slow_handover.has_value()) {
    const auto delay_ms = static_cast<std::uint64_t>(*output.slow_handover / 1ms);
    telemetry::log_warn("started to transfer the Raft leadership to a faster voter",
                        {{"node", telemetry::node_name(options_.self)}, {"delay_ms", delay_ms}});
  }
  if (output.apply_index > apply_target_) {
    apply_target_ = output.apply_index;
    apply_wanted_.notify_all();
  }
  reads_.resolve(output.reads, output.refused_reads);
  cache_.trim(core_.durable_index());
}

// Entries that will not be applied here: another leader's take their place, and somebody may still
// hold ours and win with them; or a snapshot covers them, which does not tell the answers.
void Voter::give_up_proposals(std::uint64_t first_index, std::uint64_t last_index) {
  const auto end = proposals_.upper_bound(last_index);
  for (auto at = proposals_.lower_bound(first_index); at != end;) {
    proposed_bytes_ -= at->second.size_bytes;
    at->second.pending->resolve(
        make_error(ErrorCode::TimedOut, "the leader has changed: the outcome is unknown"));
    at = proposals_.erase(at);
  }
}

void Voter::note_role() {
  const ReplicaStatus now = status();
  if (now.role == noted_.role && now.term == noted_.term && now.leader == noted_.leader) return;
  telemetry::log_info("changed the Raft role",
                      {{"node", telemetry::node_name(options_.self)},
                       {"role", name_of(now.role)},
                       {"term", now.term},
                       {"leader", telemetry::node_name(now.leader.value_or(NodeId{}))}});
  noted_ = now;
  role_changed_.notify_all();
  reads_.note_role_change();
}

// Whether it was the wish or an accident that made the other one leader is all the same.
Task<Result<void>> Voter::transfer_leadership(NodeId to, Instant deadline) {
  if (is_stopping_) co_return make_error(ErrorCode::Unavailable, "the replica is stopped");
  if (core_.role() != ReplicaRole::leader) co_return make_error(ErrorCode::NotLeader);
  if (to == options_.self) co_return Result<void>{};  // who asks again may not know that it is done
  VoterId target;
  for (const Member& member : core_.configuration().members) {
    if (member.node != to || !member.is_voter) continue;
    const bool is_heard = core_.progress_of(member.id, env_.clock.now()).is_heard;
    if (target == VoterId{} || is_heard) target = member.id;
  }
  if (core_.progress_of(target, env_.clock.now()).is_damaged)
    co_return make_error(ErrorCode::Unavailable, "the state of the target voter is damaged");
  if (target == VoterId{} || !core_.transfer(target, env_.clock.now()))
    co_return make_error(ErrorCode::InvalidArgument, "the target node must be another voter");
  ++calls_;
  pump();
  while (!is_stopping_ && core_.leader() != target && env_.clock.now() < deadline &&
         (core_.is_transferring() || core_.role() != ReplicaRole::leader)) {
    const Instant look_at = std::min(deadline, env_.clock.now() + options_.heartbeat_interval);
    (void)co_await role_changed_.wait_until(look_at);
  }
  const bool is_done = core_.leader() == target;
  if (--calls_ == 0) idle_.notify_all();
  if (!is_done)
    co_return make_error(ErrorCode::Unavailable, "the target voter did not become leader");
  co_return Result<void>{};
}

// Before an orderly stop. What was proposed here is answered when the next leader has committed it.
Task<void> Voter::hand_over(Instant deadline) {
  if (is_stopping_ || core_.role() != ReplicaRole::leader) co_return;
  const Member* best = nullptr;
  std::uint64_t best_match = 0;
  for (const Member& member : core_.configuration().members) {
    const auto progress = core_.progress_of(member.id, env_.clock.now());
    if (!member.is_voter || member.id == options_.id || !progress.is_heard) continue;
    if (progress.is_damaged || (best != nullptr && progress.match <= best_match)) continue;
    best = &member;
    best_match = progress.match;
  }
  if (best == nullptr) co_return;
  ++calls_;
  const NodeId successor = best->node;
  const auto done = co_await transfer_leadership(successor, deadline);
  bool is_in_time = done.has_value();
  while (!is_stopping_ && !proposals_.empty() && is_in_time)
    is_in_time = co_await applied_changed_.wait_until(deadline);
  if (--calls_ == 0) idle_.notify_all();
}

// A voter that died a moment ago still counts as heard, so all are asked once more. What speaks
// against the change now may be over when they have answered.
Task<Result<std::uint64_t>> Voter::append_change(MemberChange change, Instant deadline) {
  const std::uint64_t asked = core_.ask_members(env_.clock.now());
  pump();
  const Instant answered_by = std::min(deadline, env_.clock.now() + options_.election_timeout);
  for (;;) {
    // An uncommitted configuration would keep the next leader from serving reads.
    if (space_wait_) co_return make_error(ErrorCode::NoSpace, space_wait_->error.detail);
    auto index = core_.change_members(change, env_.clock.now(), asked);
    if (index.has_value() || index.error().code != ErrorCode::Unavailable || is_stopping_ ||
        env_.clock.now() >= answered_by)
      co_return index;
    (void)co_await stopping_.wait_until(env_.clock.now() + options_.heartbeat_interval / 10);
  }
}

// Committed is committed, whoever leads then; what another leader has replaced is not.
Task<Result<void>> Voter::change_members(MemberChange change, Instant deadline) {
  if (is_stopping_) co_return make_error(ErrorCode::Unavailable, "the replica is stopped");
  ++calls_;
  const auto appended = co_await append_change(change, deadline);
  if (!appended.has_value()) {
    if (--calls_ == 0) idle_.notify_all();
    co_return appended.error();
  }
  const std::uint64_t index = *appended;
  const std::uint64_t term = core_.term();
  pump();
  // Where a snapshot took the place of the log nobody can tell here.
  const auto is_there = [&] { return core_.log().term_at(index) == term; };
  while (!is_stopping_ && is_there() && core_.commit_index() < index &&
         env_.clock.now() < deadline) {
    const Instant look_at = std::min(deadline, env_.clock.now() + options_.heartbeat_interval);
    (void)co_await applied_changed_.wait_until(look_at);
  }
  const bool is_done = is_there() && core_.commit_index() >= index;
  if (--calls_ == 0) idle_.notify_all();
  if (!is_done)
    co_return make_error(
        ErrorCode::TimedOut,
        "the outcome of the membership change is unknown; check `predastore meta ls`");
  telemetry::log_info("changed the Raft membership",
                      {{"node", telemetry::node_name(options_.self)}, {"index", index}});
  co_return Result<void>{};
}

Result<void> Voter::admit(std::size_t command_bytes) const {
  if (is_stopping_) return make_error(ErrorCode::Unavailable, "the replica is stopped");
  if (core_.role() != ReplicaRole::leader || damage_) return make_error(ErrorCode::NotLeader);
  if (command_bytes == 0 || command_bytes > kCommandMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "the command is empty or exceeds the size limit");
  if (is_log_blocked()) {
    // If the others have space, one of them leads before this time has passed.
    const bool is_lasting = env_.clock.now() - space_wait_->since >= options_.election_timeout;
    return make_error(is_lasting ? ErrorCode::NoSpace : ErrorCode::Unavailable,
                      "the file system of the metadata is full");
  }
  // What is in the log and not applied counts too, whether or not its proposer still waits.
  const std::uint64_t unapplied = core_.log().last_index() - applied_;
  if (queued_proposals_.size() + unapplied >= options_.pending_max ||
      queued_bytes_ + proposed_bytes_ + command_bytes > kPendingBytesMax)
    return make_overload_error("too many proposals are waiting");
  return {};
}

Task<Result<std::string>> Voter::propose(std::string command, Instant deadline) {
  PREDA_CO_CHECK(admit(command.size()));
  const auto pending = std::make_shared<Pending<std::string>>(env_.clock);
  queued_bytes_ += command.size();
  queued_proposals_.push_back({std::move(command), pending});
  proposal_queued_.notify_all();
  ++calls_;
  while (!pending->result.has_value()) {
    const bool is_notified = co_await pending->changed.wait_until(deadline);
    if (!is_notified && !pending->result.has_value()) break;
  }
  if (!pending->result.has_value()) {
    const auto queued = std::ranges::find(queued_proposals_, pending, &QueuedProposal::pending);
    if (queued != queued_proposals_.end()) {
      queued_bytes_ -= queued->command.size();
      queued_proposals_.erase(queued);
      pending->resolve(
          make_error(ErrorCode::Unavailable, "timed out before the command was proposed"));
    } else {
      pending->resolve(make_error(ErrorCode::TimedOut, "timed out waiting for the commit"));
    }
  }
  if (--calls_ == 0) idle_.notify_all();
  co_return std::move(*pending->result);
}

// Everything that waits goes in together: one append to each peer, one write of the own log.
void Voter::propose_queued() {
  std::vector<QueuedProposal> batch;
  std::vector<std::string> commands;
  for (QueuedProposal& queued : queued_proposals_) {
    commands.push_back(std::move(queued.command));
    batch.push_back(std::move(queued));
    batch.back().command.clear();
  }
  queued_proposals_.clear();
  queued_bytes_ = 0;
  if (batch.empty()) return;
  std::vector<std::size_t> sizes;
  for (const std::string& command : commands) sizes.push_back(command.size());
  const auto first_index = core_.propose(std::move(commands), env_.clock.now());
  if (!first_index.has_value()) {
    for (QueuedProposal& queued : batch) queued.pending->resolve(make_error(ErrorCode::NotLeader));
    return;
  }
  for (std::size_t i = 0; i < batch.size(); ++i) {
    proposed_bytes_ += sizes[i];
    proposals_[*first_index + i] = {core_.term(), sizes[i], std::move(batch[i].pending)};
  }
}

Task<Result<std::uint64_t>> Voter::read_barrier(Instant deadline) {
  if (is_stopping_) co_return make_error(ErrorCode::Unavailable, "the replica is stopped");
  if (damage_) co_return damaged_state_error();
  if (read_count_ >= options_.pending_max || reads_.is_full())
    co_return make_overload_error("too many reads are waiting");
  ++calls_;
  ++read_count_;
  const Result<std::uint64_t> index = co_await reads_.find_index(deadline);
  // A replica applies only what it has stored. If it has no space, the caller queries another one.
  const bool is_blocked = index.has_value() && space_wait_ && *index > core_.durable_index();
  // The same if it is a slow follower.
  const bool is_slow = core_.role() != ReplicaRole::leader && core_.is_slow(env_.clock.now());
  bool is_in_time = !is_blocked && !is_slow;
  while (index.has_value() && applied_ < *index && !is_stopping_ && !damage_ && is_in_time)
    is_in_time = co_await applied_changed_.wait_until(deadline);
  --read_count_;
  if (--calls_ == 0) idle_.notify_all();
  if (is_blocked)
    co_return make_error(ErrorCode::Unavailable, "the file system of this replica is full");
  if (damage_) co_return damaged_state_error();
  if (is_slow && index.has_value() && applied_ < *index)
    co_return make_error(ErrorCode::Unavailable, "this replica is behind the leader");
  if (index.has_value() && applied_ < *index)
    co_return make_error(is_stopping_ ? ErrorCode::Unavailable : ErrorCode::TimedOut,
                         "timed out applying the log");
  co_return index;
}

Task<void> Voter::answer_read_point(rpc::Call call) {
  if (is_stopping_) co_return;
  ++calls_;
  co_await reads_.answer(std::move(call));
  if (--calls_ == 0) idle_.notify_all();
}

SharedEntry Voter::cached(std::uint64_t index) const {
  return cache_.holds(index) ? cache_.at(index) : nullptr;
}

Task<Result<std::vector<Entry>>> Voter::load(std::uint64_t first_index, std::uint64_t last_index,
                                             std::size_t bytes_max) {
  std::vector<Entry> entries;
  std::size_t bytes = 0;
  for (std::uint64_t index = first_index; index <= last_index && bytes < bytes_max; ++index) {
    if (!cache_.holds(index)) break;
    entries.push_back(*cache_.at(index));
    bytes += sizeof(Entry) + entries.back().command.size();
  }
  if (!entries.empty()) co_return entries;
  // What is not in memory is stored; what follows it may not be.
  co_return co_await log_->read(first_index, last_index, bytes_max);
}

bool Voter::leads(std::uint64_t term) const {
  return !is_stopping_ && core_.role() == ReplicaRole::leader && core_.term() == term;
}

void Voter::on_lost(NodeId peer) {
  lost_.insert(peer);
  pump();
}

void Voter::on_damage(Error error) { fail_on_log(std::move(error)); }

}  // namespace predastore::raft
