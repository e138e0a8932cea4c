#include "journal/compare/replica_position.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/identity/group_memory.h"
#include "cluster/members/member_replica.h"
#include "journal/format/segment.h"
#include "kv/file_check.h"
#include "kv/overlay_store.h"
#include "meta/queries/own_nodes.h"
#include "meta/queries/queries.h"
#include "meta/service/answers.h"
#include "meta/settings.h"
#include "meta/state/entry_summary.h"
#include "raft/copies/copy_inspection.h"

namespace predastore::journal {
namespace {

constexpr std::size_t kLogReadBytes = 1U << 20;
constexpr std::size_t kReplayMaxBytes = 256U << 20;

void advance(ReplicaPosition& position, const raft::Entry& entry) {
  if (entry.command.empty() || entry.is_configuration) return;
  const std::optional<meta::StoredCutoff> stored = meta::find_cutoff(entry.command);
  if (stored) position.cutoff = stored->cutoff;
  const bool is_recovery = stored && stored->is_recovery;
  position.term = entry.term;
  position.index = is_recovery ? stored->cutoff.index : entry.index;
  position.time_ms =
      is_recovery ? stored->cutoff.time_ms : meta::summarize_entry(entry.command).time_ms;
}

raft::CommittedEntry as_journaled(const raft::Entry& entry) {
  return {entry.index, entry.term, entry.is_configuration ? "" : entry.command};
}

// `position` describes the state, and is extended by the entries that follow it.
Task<Result<ReplicaPosition>> scan_log(raft::EntryLog* log, ReplicaPosition position,
                                       JournalEnd end, backup::KeyInventory* keys) {
  const raft::TermLog& terms = log->terms();
  const std::optional<std::uint64_t> applied_term = terms.term_at(position.applied_index);
  if (!applied_term)
    co_return make_error(ErrorCode::Corruption, "the log does not match the state");
  position.index = position.applied_index;
  position.term = *applied_term;
  ReplicaPosition applied = position;
  bool has_conflict = false;
  const bool wants_tail = position.state_damage && position.finding == raft::Finding::none &&
                          position.voters.size() == 1 && position.voters.front() == position.id &&
                          end.index > position.applied_index && end.index <= terms.last_index();
  for (auto index = std::max(position.index, terms.base_index() + 1);
       index <= terms.last_index();) {
    PREDA_CO_TRY(const auto entries, co_await log->read(index, terms.last_index(), kLogReadBytes));
    for (const raft::Entry& entry : entries) {
      advance(position, entry);
      if (keys != nullptr && !entry.is_configuration) keys->follow(entry.command);
      if (entry.index == position.applied_index) applied = position;
      if (entry.index == end.index && entry.index > position.applied_index)
        has_conflict = link_of(as_journaled(entry)) != end.link;
      if (wants_tail && entry.index > end.restorable_index.value_or(end.index))
        position.tail.push_back(as_journaled(entry));
    }
    index += entries.size();
  }
  if (keys != nullptr) position.needed_keys = keys->needed_keys();
  if (has_conflict) position.tail.clear();
  // A deposed leader has entries that were never committed, and that only make it look newer.
  const bool is_cut_off = position.cutoff && position.cutoff->history >= end.history;
  if (has_conflict && !is_cut_off && position.index >= end.index) {
    position.index = applied.index;
    position.term = applied.term;
  }
  co_return position;
}

// Blocks. A scan skips the garbage in a file, which the server's check of `suspect` reads too.
Result<void> read_complete_state(kv::KeyValueStore& store, const std::string& suspect) {
  const Result<std::string> hash = meta::content_hash(store);
  if (const auto damage = store.damage()) return make_error(ErrorCode::Corruption, damage->detail);
  if (!hash) return hash.error();
  if (suspect.empty()) return {};
  const auto found = kv::find_file_damage(suspect);
  if (found && found->has_value()) return make_error(ErrorCode::Corruption, (*found)->detail);
  return {};
}

Task<Result<void>> replay_log(raft::EntryLog* log, meta::StateMachine* state) {
  const raft::TermLog& terms = log->terms();
  if (!terms.term_at(state->applied_index()))
    co_return make_error(ErrorCode::Corruption, "the log does not match the state");
  std::size_t size_bytes = 0;
  for (auto index = state->applied_index() + 1; index <= terms.last_index();) {
    PREDA_CO_TRY(const auto entries, co_await log->read(index, terms.last_index(), kLogReadBytes));
    std::vector<raft::CommittedEntry> commands;
    for (const raft::Entry& entry : entries) {
      size_bytes += entry.command.size();
      if (!entry.command.empty() && !entry.is_configuration)
        commands.push_back(as_journaled(entry));
    }
    if (size_bytes > kReplayMaxBytes)
      co_return make_error(ErrorCode::NoSpace, "the log is too long to apply in memory");
    if (!commands.empty()) {
      PREDA_CO_CHECK(co_await state->apply(std::move(commands)));
    }
    index += entries.size();
  }
  co_return Result<void>{};
}

Task<Result<std::set<Pool>>> query_used_pools(meta::StateMachine* state) {
  if (!state->is_initialised()) co_return make_error(ErrorCode::NotFound, "the state is empty");
  meta::pb::Query query;
  query.set_version(meta::kQueryVersion);
  query.mutable_topology();
  PREDA_CO_TRY(const std::string bytes, co_await state->query(query.SerializeAsString()));
  meta::pb::QueryAnswer answer;
  PREDA_CO_CHECK(meta::parse_answer(bytes, answer));
  PREDA_CO_CHECK(meta::check_code(answer));
  std::set<Pool> used;
  for (const meta::pb::SchemeCount& scheme : answer.topology().schemes()) {
    PREDA_CO_TRY(const Pool pool, Pool::from_stored(scheme.pool()));
    used.insert(pool);
  }
  co_return used;
}

class ReplicaFiles {
 public:
  ReplicaFiles(Environment env, const std::string& data_dir) : env_(env) {
    copy_->drive = std::make_shared<raft::CopyDrive>(env, data_dir, nullptr);
    copy_->directory = data_dir;
  }

  Task<Result<ReplicaPosition>> load(meta::StateMachine* state, JournalEnd end) {
    PREDA_CO_CHECK(co_await open_log());
    if (const auto damage = state->damage_record().damage())
      co_return co_await position_of_damaged(damage->detail, state->applied_index(), end);
    co_return co_await position_of(state, end);
  }

  Task<Result<ReplicaPosition>> verify(cluster::OpenKv open_kv, JournalEnd end) {
    PREDA_CO_CHECK(co_await open_log());
    kv::RocksOptions options;
    options.path = co_await find_state();
    PREDA_CO_TRY(const auto recorded, co_await meta::load_state_damage(&env_.files, options.path));
    // A read error may have been temporary.
    if (recorded && !recorded->is_read_error)
      co_return co_await position_of_damaged(recorded->detail, 0, end);
    options.families = meta::family_names();
    options.large_values = meta::kInline;
    auto open = [&open_kv, &options] { return open_kv(options); };
    auto store = co_await run_blocking(env_.blocking, open);
    if (!store) {
      const ErrorCode code = store.error().code;
      if (code != ErrorCode::NotFound && code != ErrorCode::Corruption) co_return store.error();
      // A server rebuilds the state from a log that was never trimmed.
      if (code == ErrorCode::NotFound && copy_->log->terms().base_index() == 0)
        co_return co_await position_of(nullptr, end);
      if (copy_->checkpoint) co_return make_error(ErrorCode::Corruption, store.error().detail);
      co_return co_await position_of_damaged(store.error().detail, 0, end);
    }
    const std::string suspect = recorded ? recorded->file : "";
    auto read_all = [&store, &suspect] { return read_complete_state(**store, suspect); };
    const Result<void> read = co_await run_blocking(env_.blocking, read_all);
    if (!read) {
      if (recorded) co_return co_await position_of_damaged(recorded->detail, 0, end);
      if (read.error().code != ErrorCode::Corruption || copy_->checkpoint) co_return read.error();
      PREDA_CO_TRY(ReplicaPosition position,
                   co_await position_of_damaged(read.error().detail, 0, end));
      // The server does not know this damage, so a start would not repair it.
      if (finding_ == raft::Finding::none) position.finding = raft::Finding::damaged_replica;
      co_return position;
    }
    PREDA_CO_TRY(const auto state, meta::StateMachine::open(env_, *std::move(store)));
    co_return co_await position_of(state.get(), end);
  }

  Task<Result<std::set<Pool>>> used_pools() {
    PREDA_CO_CHECK(co_await open_log());
    if (finding_ != raft::Finding::none)
      co_return make_error(ErrorCode::Corruption, "the log is damaged or has diverged");
    kv::RocksOptions options;
    options.path = co_await find_state();
    options.families = meta::family_names();
    options.large_values = meta::kInline;
    auto open = [&options] { return kv::open_rocks_read_only(options); };
    auto stored = co_await run_blocking(env_.blocking, open);
    // Without a state, replay_log() requires a log that was never trimmed.
    if (!stored && stored.error().code != ErrorCode::NotFound) co_return stored.error();
    auto overlay = kv::open_overlay(stored ? *std::move(stored) : nullptr);
    PREDA_CO_TRY(const auto state, meta::StateMachine::open(env_, std::move(overlay)));
    PREDA_CO_CHECK(co_await replay_log(copy_->log.get(), state.get()));
    co_return co_await query_used_pools(state.get());
  }

  // Damage must not hide that the replica has entries which its group lacks.
  Result<ReplicaPosition> position_after(const Error& error) const {
    if (error.code != ErrorCode::Corruption || finding_ != raft::Finding::diverged) return error;
    return ReplicaPosition{
        .group = identity_.group, .state_damage = error.detail, .finding = finding_};
  }

  Task<void> close() { return copy_->drive->close(); }

 private:
  Task<Result<void>> open_log() {
    const std::string path = copy_->directory + raft::kReplicaFile;
    PREDA_CO_TRY(const auto identity, co_await raft::load_identity(env_.files, path));
    if (!identity) co_return make_error(ErrorCode::NotFound, "found no replica");
    identity_ = *identity;
    const raft::LogLocator locate_log = cluster::raft_directory_of;
    const std::string log = locate_log(copy_->directory + "/meta", identity_);
    const FileMode read_only;
    const auto loss = co_await env_.files.open(raft::loss_file_of(log), read_only);
    if (loss) finding_ = raft::Finding::damaged_replica;
    const auto divergence = co_await env_.files.open(cluster::divergence_file_of(log), read_only);
    if (divergence) finding_ = raft::Finding::diverged;
    co_return co_await raft::inspect_copy(copy_, locate_log);
  }

  Task<std::string> find_state() {
    const std::string ready = copy_->directory + raft::kReadyStateDirectory;
    const auto names = co_await env_.files.list(ready);
    if (names && !names->empty()) co_return ready;
    if (!copy_->checkpoint) co_return copy_->directory + "/meta/state";
    co_return raft::checkpoint_directory_in(copy_->directory, *copy_->checkpoint);
  }

  ReplicaPosition describe_log() const {
    ReplicaPosition position{.group = identity_.group, .id = identity_.id.value()};
    const raft::Configuration configuration = copy_->log->configurations().back().configuration;
    for (const raft::Member& member : configuration.members) {
      if (member.is_voter) position.voters.push_back(member.id.value());
    }
    if (configuration.members.empty()) {
      for (const NodeId node : identity_.first)
        position.voters.push_back(raft::first_id_of(node).value());
    }
    position.has_complete_log =
        copy_->log->terms().base_index() == 0 && copy_->log->terms().last_index() > 0;
    position.finding = finding_;
    return position;
  }

  Task<Result<ReplicaPosition>> position_of_damaged(std::string damage, std::uint64_t applied_index,
                                                    JournalEnd end) {
    ReplicaPosition position = describe_log();
    position.applied_index = std::max(applied_index, copy_->log->terms().base_index());
    position.state_damage = std::move(damage);
    co_return co_await scan_log(copy_->log.get(), std::move(position), end, nullptr);
  }

  Task<Result<ReplicaPosition>> position_of(meta::StateMachine* state, JournalEnd end) {
    ReplicaPosition position = describe_log();
    Result<backup::KeyInventory> keys = backup::KeyInventory{};
    if (state != nullptr) {
      position.applied_index = state->applied_index();
      PREDA_CO_TRY(position.cutoff, co_await load_cutoff(state));
      keys = co_await backup::KeyInventory::load(state);
    }
    backup::KeyInventory* const known_keys = keys ? &*keys : nullptr;
    co_return co_await scan_log(copy_->log.get(), std::move(position), end, known_keys);
  }

  Environment env_;
  std::shared_ptr<raft::InspectedCopy> copy_ = std::make_shared<raft::InspectedCopy>();
  raft::ReplicaIdentity identity_;
  raft::Finding finding_ = raft::Finding::none;
};

}  // namespace

Task<Result<Cutoff>> load_cutoff(meta::StateMachine* state) {
  PREDA_CO_TRY(const auto text,
               co_await meta::setting_known_to(*state, meta::settings::kJournalCutoffName));
  Cutoff cutoff = meta::JournalCutoff::decode(text);
  if (!cutoff || cutoff->is_loss_accepted) co_return cutoff;
  // An operator who turns the sweep on has accepted the result of the recovery.
  PREDA_CO_TRY(const auto unconfirmed,
               co_await meta::setting_known_to(*state, meta::settings::kIsRecovered.name));
  cutoff->is_loss_accepted = unconfirmed.empty();
  co_return cutoff;
}

Task<Result<ReplicaPosition>> load_position(Environment env, std::string data_dir,
                                            meta::StateMachine* state, JournalEnd end) {
  ReplicaFiles files{env, data_dir};
  auto position = co_await files.load(state, end);
  co_await files.close();
  co_return position;
}

Task<Result<ReplicaPosition>> verify_replica(Environment env, std::string data_dir,
                                             cluster::OpenKv open_kv, JournalEnd end) {
  ReplicaFiles files{env, data_dir};
  auto position = co_await files.verify(std::move(open_kv), end);
  co_await files.close();
  if (!position) co_return files.position_after(position.error());
  co_return position;
}

Task<Result<std::set<Pool>>> load_used_pools(Environment env, std::string data_dir) {
  ReplicaFiles files{env, data_dir};
  auto used = co_await files.used_pools();
  co_await files.close();
  co_return used;
}

Task<void> load_replaced_groups(FileSystem* files, std::string data_dir, ClusterId cluster,
                                MetadataReport* report) {
  const std::string path = cluster::group_memory_file(data_dir);
  auto memory = co_await cluster::load_group_memory(*files, path, cluster);
  if (!memory) co_return;
  if (report->replica) cluster::settle(*memory, report->replica->group);
  report->replaced_groups = memory->replaced;
}

}  // namespace predastore::journal
