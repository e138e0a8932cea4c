#include "cluster/members/member_replica.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/members/metadata_contacts.h"
#include "env/beat.h"
#include "raft/copies/copies.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kLookInterval = 300ms;
constexpr Duration kAnnounceInterval = 1s;
constexpr Duration kAskTimeout = 2s;
constexpr Duration kMembershipCheckInterval = 30s;
constexpr const char* kIdentityFile = "/replica";
constexpr const char* kRaftDirectory = "raft";

// Whether the group has committed a configuration without `node`. The leader also lists an
// uncommitted configuration, which another leader can undo. So a second response must show that a
// majority has stored the log of the first.
Task<bool> is_removal_committed(MemberReplica* replica, NodeId node, Instant deadline) {
  const std::uint64_t group = replica->group_id();
  const auto first = co_await replica->list(deadline);
  if (!first || first->group != group) co_return false;
  const auto second = co_await replica->list(deadline);
  if (!second || second->self != first->self) co_return false;
  std::size_t stored = 0;
  for (const raft::MemberStatus& each : second->members) {
    if (each.member.node == node) co_return false;
    if (each.member.is_voter && each.stored_index >= first->last_index) ++stored;
  }
  co_return stored > count_voters(*second) / 2;
}

}  // namespace

MemberReplica::MemberReplica(Environment env, MemberReplicaOptions options, Parts parts,
                             RemoteReplica::Ask ask, RemoteReplica::Nodes peers)
    : env_(env),
      options_(std::move(options)),
      server_(parts.server),
      client_(parts.client),
      state_machine_(parts.state),
      peers_(std::move(peers)),
      remote_(
          env, std::move(ask),
          [this, contacts = MetadataContacts{options_.voters}]() mutable {
            return contacts.select(peers_());
          },
          [this] { return needs_remote(); }),
      led_at_(env.clock.now()),
      stopping_(env.clock),
      became_(env.clock),
      tasks_(env.executor, env.clock) {}

MemberReplica::~MemberReplica() = default;

Task<Result<std::unique_ptr<MemberReplica>>> MemberReplica::open(Environment env,
                                                                 MemberReplicaOptions options,
                                                                 Parts parts,
                                                                 RemoteReplica::Ask ask,
                                                                 RemoteReplica::Nodes peers) {
  std::unique_ptr<MemberReplica> replica{
      new MemberReplica(env, std::move(options), parts, std::move(ask), std::move(peers))};
  PREDA_CO_CHECK(co_await replica->open_what_is_there());
  MemberReplica* raw = replica.get();
  parts.server.handle(rpc::MessageType::members,
                      [raw](rpc::Call call) { return raw->serve(std::move(call)); });
  co_return std::move(replica);
}

std::string raft_directory_of(const std::string& directory, const raft::ReplicaIdentity& identity) {
  const std::string base = directory + "/" + kRaftDirectory;
  if (!identity.first.empty()) return base;
  return fmt::format("{}-{:016x}", base, identity.id.value());
}

// A log of a version that did not write down whose it is: there were only first ones then.
Task<Result<bool>> MemberReplica::has_first_log() {
  const auto names = co_await env_.files.list(options_.directory + "/" + kRaftDirectory);
  if (names) co_return !names->empty();
  if (names.error().code == ErrorCode::NotFound) co_return false;
  co_return names.error();
}

Task<Result<void>> MemberReplica::open_what_is_there() {
  PREDA_CO_CHECK(co_await env_.files.create_directories(options_.directory));
  const std::string path = options_.directory + kIdentityFile;
  auto identity = co_await raft::load_identity(env_.files, path);
  if (identity) identity_ = *identity;
  if (identity_ && identity_->cluster != options_.cluster)
    co_return make_error(ErrorCode::InvalidArgument,
                         options_.directory + ": contains the metadata of another cluster");
  const raft::Copies* const copies = options_.replica.copies;
  if (copies != nullptr && copies->suspension()) {
    retired_ = *copies->suspension();
    co_return Result<void>{};
  }
  if (!identity) {
    if (identity.error().code != ErrorCode::Corruption) co_return identity.error();
    co_await retire(raft::Finding::damaged_replica, identity.error().to_string());
    co_return Result<void>{};
  }
  if (!identity_) {
    PREDA_CO_TRY(const bool has_log, co_await has_first_log());
    if (!has_log) co_return Result<void>{};
    raft::ReplicaIdentity first;
    first.cluster = options_.cluster;
    first.group = raft::first_group_of(options_.cluster);
    first.id = raft::first_id_of(options_.self);
    first.first = options_.first_voters;
    PREDA_CO_CHECK(co_await raft::store_identity(env_.files, path, first));
    identity_ = std::move(first);
  }
  co_return co_await open_stored(*identity_);
}

Task<Result<void>> MemberReplica::open_inner(raft::ReplicaIdentity identity) {
  PREDA_ASSERT(!is_retired() || !identity_);  // a retired replica never votes again
  raft::ReplicaOptions replica = options_.replica;
  replica.directory = raft_directory_of(options_.directory, identity);
  replica.self = options_.self;
  replica.group = identity.group;
  replica.id = identity.id;
  replica.voters = identity.first;
  replica.is_cold_start = !is_running_;
  PREDA_CO_TRY(auto opened, co_await raft::open_replica(env_, std::move(replica), server_, client_,
                                                        state_machine_));
  inner_ = std::move(opened);
  identity_ = std::move(identity);
  is_settled_ = false;
  retired_ = {};
  if (is_running_ && !stopping_.is_stopping()) tasks_.spawn(inner_->run());
  co_return Result<void>{};
}

Task<void> MemberReplica::run() {
  is_running_ = true;
  tasks_.spawn(remote_.run());
  tasks_.spawn(keep());
  if (inner_ != nullptr) tasks_.spawn(inner_->run());
  (void)co_await tasks_.join();
}

Task<void> MemberReplica::stop() {
  stopping_.stop();
  gate_.stop();
  co_await remote_.stop();
  while (is_becoming_) co_await became_.wait();
  // Else the others would notice only after an election timeout that nobody leads. The wait is
  // short, because the successor may be stopping too.
  co_await hand_over(env_.clock.now() + options_.replica.election_timeout / 2);
  const auto inner = inner_;
  if (inner != nullptr) co_await inner->stop();
}

Task<Result<std::string>> MemberReplica::propose(std::string command, Instant deadline) {
  const auto inner = inner_;
  if (inner == nullptr) co_return make_error(ErrorCode::NotLeader, "this node has no replica");
  if (!gate_.is_open() && leads()) {
    PREDA_CO_CHECK(co_await gate_.wait(deadline));
  }
  co_return co_await inner->propose(std::move(command), deadline);
}

Task<Result<std::uint64_t>> MemberReplica::read_barrier(Instant deadline) {
  const auto inner = inner_;
  if (inner == nullptr || needs_remote())
    co_return make_error(ErrorCode::NotLeader, "this node has no replica connected to a leader");
  if (gate_.is_open()) co_return co_await inner->read_barrier(deadline);
  const raft::ReplicaStatus before = inner->status();
  PREDA_CO_TRY(const std::uint64_t index, co_await inner->read_barrier(deadline));
  if (leads()) {
    PREDA_CO_CHECK(co_await gate_.wait(deadline));
  } else if (before.role == raft::ReplicaRole::follower && before.term == inner->status().term) {
    // This replica has the log of a leader whose gate is open, so a failover needs no new check.
    gate_.open();
  }
  PREDA_CO_CHECK(gate_.check());
  co_return index;
}

Task<Result<void>> MemberReplica::confirm_leadership(Instant deadline) {
  const auto inner = inner_;
  if (!leads()) co_return make_error(ErrorCode::NotLeader);
  const std::uint64_t term = inner->status().term;
  PREDA_CO_CHECK(co_await inner->read_barrier(deadline));
  if (!leads() || inner->status().term != term) co_return make_error(ErrorCode::NotLeader);
  co_return Result<void>{};
}

Task<Result<void>> MemberReplica::transfer_leadership(NodeId to, Instant deadline) {
  const auto inner = inner_;
  if (inner == nullptr) co_return make_error(ErrorCode::NotLeader, "this node has no replica");
  co_return co_await inner->transfer_leadership(to, deadline);
}

Task<void> MemberReplica::hand_over(Instant deadline) {
  const auto inner = inner_;
  if (inner != nullptr) co_await inner->hand_over(deadline);
}

Task<Result<void>> MemberReplica::change_members(raft::MemberChange change, Instant deadline) {
  const auto inner = inner_;
  if (inner == nullptr) co_return make_error(ErrorCode::NotLeader, "this node has no replica");
  if (!gate_.is_open() && leads()) {
    PREDA_CO_CHECK(co_await gate_.wait(deadline));
  }
  co_return co_await inner->change_members(change, deadline);
}

Task<Result<std::vector<raft::CommittedEntry>>> MemberReplica::read_applied(
    std::uint64_t first_index, std::size_t bytes_max) {
  const auto inner = inner_;
  if (inner == nullptr) co_return make_error(ErrorCode::NotLeader, "this node has no replica");
  co_return co_await inner->read_applied(first_index, bytes_max);
}

Task<Result<raft::LogCheck>> MemberReplica::verify_log(std::uint64_t cursor) {
  const auto inner = inner_;
  if (inner == nullptr) co_return raft::LogCheck{};
  co_return co_await inner->verify_log(cursor);
}

raft::GroupStatus MemberReplica::group() const {
  return inner_ == nullptr ? raft::GroupStatus{} : inner_->group();
}

raft::ReplicaStatus MemberReplica::status() const {
  raft::ReplicaStatus status = inner_ == nullptr ? remote_.status() : inner_->status();
  // A node without a usable copy reports the same as one with an empty data directory.
  if (is_retired() && retired_.finding != raft::Finding::missing) status.failure = retired_.reason;
  if (!status.leader && needs_remote()) status.leader = remote_.status().leader;
  // It does not lead, whoever says so: this node would know.
  if (status.leader == options_.self && status.role != raft::ReplicaRole::leader)
    status.leader.reset();
  return status;
}

// A voter that has heard no leader for a while may have been taken out without hearing of it.
bool MemberReplica::needs_remote() const {
  if (inner_ == nullptr) return true;
  const raft::ReplicaStatus status = inner_->status();
  if (status.leader) return false;
  return !status.is_voter || env_.clock.now() - led_at_ > 5 * options_.replica.election_timeout;
}

// ---- what is to become of it

bool MemberReplica::is_new() const {
  return inner_ == nullptr && !is_retired() && !options_.holds_shards && !options_.is_founded &&
         state_machine_.applied_index() == 0 && !state_machine_.damage();
}

// One that does not vote yet, or whose predecessor may still be a member: the leader may have died
// between the two steps. A founder has no predecessor, but a start without its disk may have left a
// successor. That is then a second member, or has replaced the founder, which hears no leader.
// Neither does a voter that was removed.
bool MemberReplica::is_to_announce() const {
  if (!inner_->status().is_voter) return true;
  const raft::GroupStatus known = group();
  const auto is_own = [this](const raft::MemberStatus& each) {
    return each.member.node == options_.self;
  };
  if (std::ranges::count_if(known.members, is_own) > 1) return true;
  return needs_remote() || (!is_settled_ && identity_->first.empty());
}

Task<void> MemberReplica::keep() {
  while (!stopping_.is_stopping()) {
    if (inner_ != nullptr) co_await check_replica();
    const bool has_one = inner_ != nullptr;
    if (has_one && inner_->status().leader) led_at_ = env_.clock.now();
    if (is_retired()) {
      co_await rejoin_if_safe();
    } else if (!has_one) {
      co_await decide();
    } else if (inner_->status().failure.empty() && is_to_announce()) {
      co_await announce();
    }
    const Duration interval = has_one ? kAnnounceInterval : kLookInterval;
    (void)co_await stopping_.sleep_until(next_beat(env_.clock.now(), interval));
  }
}

// A node without a replica. Where a leader is, the group is, and this node's replica is a new one
// that waits to be added. A group is made only when every node that is to make it says that it has
// never heard of one; when in doubt it waits.
Task<void> MemberReplica::decide() {
  const bool is_wanted =
      std::ranges::find(options_.first_voters, options_.self) != options_.first_voters.end();
  if (!is_wanted) {
    co_await rejoin_if_member();
    co_return;
  }
  bool may_be_first = is_new();
  std::vector<NodeId> nodes = peers_();
  for (const NodeId node : options_.first_voters) {
    if (std::ranges::find(nodes, node) == nodes.end()) nodes.push_back(node);
  }
  const Instant deadline = env_.clock.now() + kAskTimeout;
  for (const NodeId node : nodes) {
    if (node == options_.self || stopping_.is_stopping()) continue;
    const bool is_first =
        std::ranges::find(options_.first_voters, node) != options_.first_voters.end();
    const auto answer = co_await ask(node, {}, deadline);
    const auto state = answer ? decode_member_state(*answer) : Result<MemberState>{answer.error()};
    if (!state) {
      if (is_first) may_be_first = false;
      continue;
    }
    if (state->is_leader) {
      const auto became = co_await become_another(state->group);
      if (!became && became.error().code != ErrorCode::Unavailable)
        telemetry::log_error("failed to create a metadata replica",
                             {{"error", became.error().to_string()}});
      co_return;
    }
    const bool knows_none =
        state->has_replica ? state->is_first && state->term == 0 : state->is_new;
    if ((is_first || state->has_replica) && !knows_none) may_be_first = false;
  }
  if (!may_be_first || stopping_.is_stopping() || !is_new()) co_return;
  raft::ReplicaIdentity first;
  first.cluster = options_.cluster;
  first.group = raft::first_group_of(options_.cluster);
  first.id = raft::first_id_of(options_.self);
  first.first = options_.first_voters;
  const auto became = co_await become(std::move(first));
  if (!became)
    telemetry::log_error("failed to create the first metadata replica",
                         {{"error", became.error().to_string()}});
}

// The configuration names only the founders. A node that received its replica later learns from the
// leader that it had one.
Task<void> MemberReplica::rejoin_if_member() {
  if (env_.clock.now() < membership_check_at_) co_return;
  const auto listed = co_await list(env_.clock.now() + kAskTimeout);
  if (!listed) co_return;
  const bool is_member = std::ranges::any_of(
      listed->members,
      [this](const raft::MemberStatus& each) { return each.member.node == options_.self; });
  if (!is_member) {
    membership_check_at_ = env_.clock.now() + kMembershipCheckInterval;
    co_return;
  }
  const auto became = co_await become_another(listed->group);
  if (!became && became.error().code != ErrorCode::Unavailable)
    telemetry::log_error("failed to replace the lost metadata replica",
                         {{"error", became.error().to_string()}});
}

raft::ReplicaIdentity MemberReplica::new_identity(std::uint64_t group) {
  raft::ReplicaIdentity another;
  another.cluster = options_.cluster;
  another.group = group;
  while (another.id == raft::VoterId{}) another.id = raft::VoterId{env_.random.next_u64()};
  return another;
}

Task<Result<void>> MemberReplica::become_another(std::uint64_t group) {
  if (is_retired())
    co_return make_error(ErrorCode::Unavailable,
                         "the node has not replaced its previous replica: " + retired_.reason);
  raft::ReplicaIdentity another = new_identity(group);
  co_return co_await become(std::move(another));
}

Task<Result<void>> MemberReplica::become(raft::ReplicaIdentity identity) {
  if (is_becoming_ || stopping_.is_stopping() || inner_ != nullptr)
    co_return make_error(ErrorCode::Unavailable,
                         "the replica is already open, opening or stopping");
  is_becoming_ = true;
  Result<void> done = co_await replace_files(identity);
  if (done) {
    telemetry::log_info("created a metadata replica",
                        {{"node", telemetry::node_name(options_.self)},
                         {"replica", identity.id.value()},
                         {"first", !identity.first.empty()}});
    done = co_await open_inner(std::move(identity));
  }
  is_becoming_ = false;
  became_.notify_all();
  co_return done;
}

// Order of writes: the state is cleared; the new identity; the old logs go; the records of the
// copies. A retired replica first loses its identity, because its state may be the only evidence
// against its log.
Task<Result<void>> MemberReplica::replace_files(raft::ReplicaIdentity identity) {
  const std::string path = options_.directory + kIdentityFile;
  if (is_retired()) {
    PREDA_ASSERT(selected_.second == raft::Reaction::rejoin);
    PREDA_ASSERT(identity.first.empty());
    PREDA_CO_CHECK(co_await prepare_aside());
    PREDA_CO_CHECK(co_await raft::store_identity(env_.files, path, identity));
  }
  if (state_machine_.applied_index() > 0 || state_machine_.damage()) {
    PREDA_CO_CHECK(co_await state_machine_.clear());
  }
  if (!is_retired()) {
    PREDA_CO_CHECK(co_await raft::store_identity(env_.files, path, identity));
  }
  PREDA_CO_CHECK(co_await dispose_of_logs(raft_directory_of(options_.directory, identity)));
  raft::Copies* const copies = options_.replica.copies;
  if (copies == nullptr || !copies->suspension()) co_return Result<void>{};
  co_return co_await copies->resume();
}

// The leader decides what comes of it: a new replica of a node that is a member takes the place of
// the old one; one that was removed, or never added, stays out.
//
// A removed replica is replaced by an empty one, which has no configuration and starts no
// elections. Its identity file keeps a founder from ever using its first replica id again.
Task<void> MemberReplica::announce() {
  MemberRequest request;
  request.kind = MemberRequestKind::join;
  request.group = identity_->group;
  request.replica = identity_->id;
  const bool is_voter = inner_->status().is_voter;
  const auto answer = co_await ask_leader(request, env_.clock.now() + 10s);
  is_settled_ = is_voter && answer && answer->text() == std::string_view{&kSettled, 1};
  if (answer || answer.error().code != ErrorCode::NotFound || group().members.empty()) co_return;
  const bool is_removed =
      co_await is_removal_committed(this, options_.self, env_.clock.now() + kAskTimeout);
  const auto removed = inner_;
  if (!is_removed || removed->status().leader || stopping_.is_stopping()) co_return;
  co_await removed->stop();
  if (stopping_.is_stopping()) co_return;
  inner_.reset();
  identity_.reset();
  const auto became = co_await become_another(request.group);
  if (became) {
    telemetry::log_info("discarded a metadata replica that was removed from its Raft group",
                        {{"node", telemetry::node_name(options_.self)}});
  } else if (!stopping_.is_stopping()) {
    retired_ = {raft::Finding::damaged_replica, became.error().to_string()};
    telemetry::log_error(
        "failed to discard a removed metadata replica",
        {{"node", telemetry::node_name(options_.self)}, {"error", retired_.reason}});
  }
}

}  // namespace predastore::cluster
