// The part of MemberReplica that carries out the reactions to a failed, damaged or outdated
// replica.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "cluster/members/member_replica.h"
#include "meta/state/entry_summary.h"
#include "raft/copies/copies.h"
#include "raft/log/entry_log.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr int kLostTimeouts = 5;  // election timeouts
constexpr Duration kQuorumCheckTimeout = 2s;
constexpr Duration kReopenDelayMin = 1s;
// The leader moves the vote of a replica that has been stopped for 15 s.
constexpr Duration kReopenDelayMax = 25s;
constexpr Duration kReopenDelayReset = 1min;  // without a failure
constexpr std::size_t kDivergenceMaxBytes = 64U << 10;

const char* event_of_finding(raft::Finding finding) {
  switch (finding) {
    case raft::Finding::damaged_state:
    case raft::Finding::damaged_replica: return "found the local metadata replica damaged";
    case raft::Finding::maybe_abandoned:
    case raft::Finding::missing: return "found no usable metadata copy";
    default: return "rejected an outdated metadata replica";
  }
}

// Reads the identity, the vote and the log, and verifies their checksums.
Task<Result<void>> verify_replica_files(Environment env, std::string meta_directory) {
  const auto copy = std::make_shared<raft::InspectedCopy>();
  copy->directory = meta_directory.substr(0, meta_directory.rfind('/'));
  copy->drive = std::make_shared<raft::CopyDrive>(env, copy->directory, nullptr);
  const raft::LogLocator locate_log = raft_directory_of;
  const Result<void> read = co_await raft::inspect_copy(copy, locate_log);
  co_await copy->drive->close();
  co_return read;
}

Task<bool> has_log_read_error(Environment env, std::string meta_directory) {
  const Result<void> read = co_await verify_replica_files(env, std::move(meta_directory));
  co_return !read && read.error().code == ErrorCode::Io;
}

// True also if the log is trimmed or unreadable.
Task<bool> may_have_client_writes(FileSystem* files, raft::EntryLogOptions options) {
  constexpr std::size_t kScanBytes = 1U << 20;
  const auto log = co_await raft::EntryLog::open(*files, std::move(options));
  if (!log || (*log)->terms().base_index() > 0) co_return true;
  const std::uint64_t last = (*log)->terms().last_index();
  for (std::uint64_t next = 1; next <= last;) {
    const auto entries = co_await (*log)->read(next, last, kScanBytes);
    if (!entries) co_return true;
    for (const raft::Entry& entry : *entries) {
      if (entry.command.empty() || entry.is_configuration) continue;
      if (meta::summarize_entry(entry.command).is_client_write) co_return true;
    }
    next += entries->size();
  }
  co_return false;
}

}  // namespace

std::string divergence_file_of(const std::string& log_directory) {
  return log_directory + "/diverged";
}

// Logs each change of the finding or the reaction.
raft::Reaction MemberReplica::react_to(const raft::Diagnosis& found, raft::Sources sources) {
  const raft::Reaction reaction = raft::react(found.finding, sources);
  const std::pair selected{found.finding, reaction};
  if (std::exchange(selected_, selected) != selected && reaction != raft::Reaction::serve)
    telemetry::log_error(event_of_finding(found.finding),
                         {{"node", telemetry::node_name(options_.self)},
                          {"error", found.reason},
                          {"advice", raft::advice_for(found.finding, reaction)}});
  return reaction;
}

raft::Sources MemberReplica::known_sources() const {
  return {.quorum = peers_().empty() ? raft::Quorum::impossible : raft::Quorum::unconfirmed};
}

// Opens the stored replica, or retires it.
Task<Result<void>> MemberReplica::open_stored(raft::ReplicaIdentity identity) {
  const std::string directory = raft_directory_of(options_.directory, identity);
  const auto divergence =
      co_await read_file(env_.files, divergence_file_of(directory), kDivergenceMaxBytes);
  if (divergence) {
    co_await retire(raft::Finding::diverged, std::string{divergence->text()});
    co_return Result<void>{};
  }
  if (divergence.error().code != ErrorCode::NotFound) co_return divergence.error();
  // A lost directory looks like an interrupted creation. A new id is safe in both cases, except
  // while the cluster is being founded.
  if (state_machine_.applied_index() == 0 && (identity.first.empty() || options_.is_founded)) {
    const auto names = co_await env_.files.list(directory);
    if (names ? names->empty() : names.error().code == ErrorCode::NotFound) {
      co_await retire(raft::Finding::missing, directory + ": the log is missing");
      co_return Result<void>{};
    }
  }
  Result<void> opened = co_await prepare_state(directory);
  if (opened) opened = co_await open_inner(std::move(identity));
  if (!opened) {
    const bool is_damaged = co_await is_log_damaged(opened.error().code);
    if (!is_damaged) co_return opened;
    co_await retire(raft::Finding::damaged_replica, opened.error().to_string());
  } else if (predates_growth(group(), options_.growth)) {
    co_await retire(raft::Finding::rolled_back,
                    options_.directory + " was rolled back to before the other voters joined");
  }
  if (is_retired()) co_await check_for_fork();
  co_return Result<void>{};
}

// A damaged state that the log cannot rebuild stays, and the replica fetches another one.
Task<Result<void>> MemberReplica::prepare_state(std::string log_directory) {
  const std::optional<meta::MetadataDamage> damage = state_machine_.damage_record().damage();
  if (!damage && state_machine_.applied_index() > 0) co_return Result<void>{};
  raft::EntryLogOptions options;
  options.directory = log_directory;
  options.file_size_bytes = options_.replica.log_file_bytes;
  PREDA_CO_TRY(const auto log, co_await raft::EntryLog::open(env_.files, std::move(options)));
  const raft::TermLog& terms = log->terms();
  // Without a state to compare it with, a lost log would pass as that of a new replica.
  const bool has_run = damage || (options_.holds_shards && !identity_->first.empty());
  if (has_run && terms.last_index() == 0)
    co_return make_error(ErrorCode::Corruption, log_directory + ": the log is missing or empty");
  if (!damage) {
    if (terms.base_index() > 0)
      co_await state_machine_.mark_damaged(options_.directory + "/state is missing or empty");
    co_return Result<void>{};
  }
  const raft::Sources sources{.has_complete_log =
                                  terms.base_index() == 0 &&
                                  terms.last_index() >= state_machine_.applied_index()};
  if (raft::react(raft::Finding::damaged_state, sources) != raft::Reaction::replay_log)
    co_return Result<void>{};
  telemetry::log_warn("found the metadata state damaged; rebuilding it from the log",
                      {{"error", damage->detail}});
  co_return co_await state_machine_.clear();
}

// A read error that repeats while the disk accepts writes is a bad sector, and not an outage.
Task<bool> MemberReplica::is_log_damaged(ErrorCode open_error) {
  if (open_error != ErrorCode::Io) co_return open_error == ErrorCode::Corruption;
  const bool is_unreadable = co_await has_log_read_error(env_, options_.directory);
  if (!is_unreadable) co_return false;
  const std::string probe = raft_directory_of(options_.directory, *identity_) + ".probe";
  Buffer bytes = Buffer::copy_of(probe);
  const auto written = co_await write_file_durably(env_.files, probe, std::move(bytes));
  (void)co_await env_.files.remove(probe);
  if (!written) co_return false;
  co_return co_await has_log_read_error(env_, options_.directory);
}

// The replica's files stay until a quorum serves, so that `recover` can still use them.
Task<void> MemberReplica::retire(raft::Finding finding, std::string reason) {
  PREDA_ASSERT(!raft::may_vote(finding));
  const auto inner = inner_;
  if (inner != nullptr) co_await inner->stop();
  if (stopping_.is_stopping()) co_return;
  inner_.reset();
  lost_at_.reset();
  retired_ = {finding, reason};
  if (finding == raft::Finding::damaged_replica && !state_machine_.damage()) {
    // A replica that was rolled back lacks entries, but its files are intact, and so is its disk.
    const Result<void> verified = co_await verify_replica_files(env_, options_.directory);
    if (!verified) state_machine_.damage_record().note_fault({.detail = reason});
  }
  raft::Copies* const copies = options_.replica.copies;
  // A copy has the same history, so it helps only against damage.
  const raft::Sources sources{.has_intact_copy = finding == raft::Finding::damaged_replica &&
                                                 copies != nullptr && copies->has_standby()};
  if (raft::react(finding, sources) == raft::Reaction::fail_over)
    (void)co_await copies->leave(std::move(reason));
}

Task<void> MemberReplica::check_replica() {
  PREDA_ASSERT(!is_retired());
  const raft::ReplicaStatus status = inner_->status();
  const Instant now = env_.clock.now();
  // A sole voter keeps its stopped replica, so that `recover` on a learner sees its position.
  if (status.is_damaged && state_machine_.damage() && status.is_voter &&
      count_voters(group()) == 1) {
    (void)react_to({raft::Finding::damaged_state, status.failure}, {});
    co_return;
  }
  if (status.is_damaged && !state_machine_.is_refusing()) {
    if (!lost_at_) lost_at_ = now;
    // If a command fails on all replicas, none of them leads after this time.
    if (now - *lost_at_ >= kLostTimeouts * options_.replica.election_timeout)
      co_await retire(raft::Finding::damaged_replica, status.failure);
    co_return;
  }
  if (status.can_be_reopened) {
    co_await reopen(status.failure_code);
    co_return;
  }
  if (now - reopened_at_ >= kReopenDelayReset) reopen_delay_ = {};

  // The Raft replica fetches a state itself. After a conflict it stays stopped, and is not retired,
  // so that the leader and `recover` still see its position.
  raft::Diagnosis found;
  if (!status.state_damage.empty()) found = {raft::Finding::damaged_state, status.state_damage};
  if (status.failure_code == ErrorCode::Conflict) found = {raft::Finding::diverged, status.failure};
  raft::Sources sources = known_sources();
  sources.has_intact_peer = !status.is_repair_blocked;
  (void)react_to(found, sources);
}

// Continues from the files, as after a restart. A shortage causes no delay, because a replica on a
// full file system is reopened for each election.
Task<void> MemberReplica::reopen(ErrorCode cause) {
  if (cause == ErrorCode::Io) {
    if (env_.clock.now() < reopened_at_ + reopen_delay_) co_return;
    reopen_delay_ = std::clamp<Duration>(3 * reopen_delay_, kReopenDelayMin, kReopenDelayMax);
  }
  reopened_at_ = env_.clock.now();
  const auto failed = inner_;
  co_await failed->stop();
  if (stopping_.is_stopping()) co_return;
  raft::ReplicaIdentity identity = *identity_;
  const auto opened = co_await open_inner(std::move(identity));
  if (opened) {
    telemetry::log_info("reopened the metadata replica",
                        {{"node", telemetry::node_name(options_.self)}});
    co_return;
  }
  // A single node keeps trying after read errors, because nothing can replace its log.
  bool is_damaged = opened.error().code == ErrorCode::Corruption;
  if (!peers_().empty()) is_damaged = co_await is_log_damaged(opened.error().code);
  if (is_damaged) {
    co_await retire(raft::Finding::damaged_replica, opened.error().to_string());
  } else {
    telemetry::log_error(
        "failed to reopen the metadata replica",
        {{"node", telemetry::node_name(options_.self)}, {"error", opened.error().to_string()}});
  }
}

// The leader lists its members only after a read that a majority has confirmed.
Task<void> MemberReplica::rejoin_if_safe() {
  PREDA_ASSERT(inner_ == nullptr);
  raft::Sources sources = known_sources();
  const auto listed = co_await list(env_.clock.now() + kQuorumCheckTimeout);
  if (listed) {
    sources.quorum = raft::Quorum::serving;
    // Another group results from a recovery, in which an operator has chosen the history.
    sources.has_unique_entries = identity_ && identity_->group == listed->group &&
                                 state_machine_.applied_index() > listed->last_index;
  }
  // The leader's log grows, and would hide the difference.
  if (sources.has_unique_entries && retired_.finding != raft::Finding::diverged) {
    retired_.finding = raft::Finding::diverged;
    retired_.reason += "; it has committed entries that the leader lacks";
    co_await record_divergence(retired_.reason);
  }
  if (react_to(retired_, sources) != raft::Reaction::rejoin) co_return;
  raft::ReplicaIdentity another = new_identity(listed->group);
  const auto became = co_await become(std::move(another));
  if (!became && !stopping_.is_stopping())
    telemetry::log_error("failed to create a metadata replica",
                         {{"error", became.error().to_string()}});
}

// The highest growth mark means that a sole voter has run after its rollback. Its files do not show
// where the snapshot ended, so any client write in them may be one that the other nodes lack.
Task<void> MemberReplica::check_for_fork() {
  if (options_.growth.group != identity_->group ||
      options_.growth.index != std::numeric_limits<std::uint64_t>::max())
    co_return;
  if (retired_.finding == raft::Finding::rolled_back) {
    raft::EntryLogOptions options;
    options.directory = raft_directory_of(options_.directory, *identity_);
    options.file_size_bytes = options_.replica.log_file_bytes;
    const bool has_writes = co_await may_have_client_writes(&env_.files, std::move(options));
    if (!has_writes) co_return;
  }
  retired_.finding = raft::Finding::diverged;
  retired_.reason += "; it may have accepted writes that the other nodes lack";
  co_await record_divergence(retired_.reason);
}

Task<void> MemberReplica::record_divergence(std::string reason) {
  const std::string path = divergence_file_of(raft_directory_of(options_.directory, *identity_));
  Buffer text = Buffer::take(std::move(reason));
  const auto written = co_await write_file_durably(env_.files, path, std::move(text));
  if (!written)
    telemetry::log_error("failed to record that the metadata has diverged",
                         {{"file", path}, {"error", written.error().to_string()}});
}

// Saves the identity and the state of the retired replica. Its log follows in dispose_of_logs().
Task<Result<void>> MemberReplica::prepare_aside() {
  const bool has_state = state_machine_.applied_index() > 0;
  if (retired_.finding == raft::Finding::missing && !identity_ && !has_state)
    co_return Result<void>{};
  if (aside_.empty())
    aside_ = fmt::format("{}/retired-{}", options_.directory,
                         env_.clock.wall_now().time_since_epoch().count());
  PREDA_CO_CHECK(co_await env_.files.create_directories(aside_));
  if (identity_) {
    PREDA_CO_CHECK(co_await raft::store_identity(env_.files, aside_ + "/replica", *identity_));
  }
  if (!has_state) co_return Result<void>{};
  // A damaged state has no checkpoint, and must not prevent the repair.
  const auto saved = co_await state_machine_.checkpoint(aside_ + "/state");
  if (!saved)
    telemetry::log_warn("failed to save the state of a retired metadata replica",
                        {{"directory", aside_}, {"error", saved.error().to_string()}});
  co_return Result<void>{};
}

// Moves the log of a retired replica aside. That of a removed member is deleted.
Task<Result<void>> MemberReplica::dispose_of_logs(std::string kept) {
  PREDA_CO_TRY(const std::vector<std::string> names, co_await env_.files.list(options_.directory));
  for (const std::string& name : names) {
    const std::string path = options_.directory + "/" + name;
    if (!name.starts_with("raft") || path == kept) continue;
    const bool is_snapshot = name.find('.') != std::string::npos;
    if (aside_.empty() || is_snapshot) {
      PREDA_CO_CHECK(co_await env_.files.remove_tree(path));
    } else {
      PREDA_CO_CHECK(co_await env_.files.rename(path, aside_ + "/" + name));
    }
  }
  if (!aside_.empty()) {
    PREDA_CO_CHECK(co_await env_.files.sync_directory(aside_));
    telemetry::log_warn("moved a metadata replica aside; delete it when the cluster is healthy",
                        {{"directory", std::exchange(aside_, {})}});
  }
  // A further attempt has nothing to save.
  if (is_retired()) retired_.finding = raft::Finding::missing;
  identity_.reset();
  co_return co_await env_.files.sync_directory(options_.directory);
}

}  // namespace predastore::cluster
