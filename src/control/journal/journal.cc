#include "journal/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "cluster/health/report.h"
#include "cluster/members/members_file.h"
#include "journal/compare/replica_position.h"
#include "journal/restore/drive_scan.h"
#include "telemetry/log.h"

namespace predastore::journal {
namespace {

constexpr Duration kStalledAfter = 15s;
constexpr Duration kOverdueAfter = 15min;
constexpr Duration kGarbagePoll = 20ms;
constexpr Duration kElectionAllowance = 3s;

std::string pool_problem(const Tenure& tenure, Instant now) {
  for (const auto& [pool, since] : tenure.incomplete_pools) {
    if (now - since <= kStalledAfter) continue;
    const auto error = tenure.pool_errors.find(pool);
    return fmt::format(
        "the drives of pool {} cannot restore the metadata without another pool: {}", pool.name(),
        error == tenure.pool_errors.end() ? "they need the checkpoint that is in progress"
                                          : error->second.detail);
  }
  for (const auto& [pool, error] : tenure.pool_errors) {
    if (error.code == ErrorCode::NoSpace)
      return fmt::format(
          "the last metadata checkpoint failed in pool {}, so its journal keeps growing until an "
          "hourly retry succeeds: {}",
          pool.name(), error.detail);
  }
  return {};
}

}  // namespace

Journal::Journal(Environment env, Parts parts)
    : env_(env),
      parts_(std::move(parts)),
      client_(env, parts_.self, parts_.store, &parts_.client),
      survey_(env.clock, {parts_.meta, client_, parts_.default_scheme,
                          [this] { return parts_.state.is_initialised() && is_leader(); }}),
      writer_(env, {parts_.cluster, parts_.meta, parts_.keys, client_, survey_}),
      appender_(env, {parts_.replica, parts_.state, client_, survey_, writer_,
                      [this] { checkpointer_.wake(); }}),
      checkpointer_(env, {parts_.meta, parts_.replica, parts_.backups, client_, survey_, writer_,
                          appender_, std::bind_front(&RollbackGuard::check_branches, &guard_),
                          parts_.has_clients, parts_.checkpoint_interval}),
      guard_(env.clock, {parts_.self, parts_.meta, parts_.state, parts_.replica, client_, survey_,
                         appender_}) {}

void Journal::start(TaskList& tasks) {
  tasks.start(survey_);
  tasks.start(appender_);
  tasks.start(checkpointer_);
}

Task<void> Journal::close() { return client_.close(); }

bool Journal::is_leader() const {
  return parts_.replica.status().role == raft::ReplicaRole::leader;
}

std::uint64_t Journal::retained_after() const { return appender_.retained_after(); }

Task<void> Journal::answer(rpc::Call call) {
  const Result<Response> response =
      co_await execute(call.peer(), call.type(), call.body(), call.deadline());
  if (!response) {
    co_await call.answer(response.error());
    co_return;
  }
  BufferChain body = encode_message(*response);
  co_await call.answer(std::move(body));
}

Task<Result<Response>> Journal::execute(NodeId peer, rpc::MessageType type, Buffer body,
                                        Instant deadline) {
  PREDA_CO_TRY(Request request, decode_message<Request>(body));
  if (request.retained_after && !is_leader()) appender_.set_retained_after(*request.retained_after);
  const bool is_survey = type == rpc::MessageType::survey_drives;
  if (is_survey && !is_leader() && parts_.replica.status().leader == peer) {
    cluster::LeaderGate& gate = parts_.replica.gate();
    if (request.objection) guard_.object(*request.objection);
    // The leader writes the journal again.
    if (request.retained_after && !request.objection && !gate.objection().empty()) gate.close({});
  }
  // The journal of an old leader must count this node as down: it would store no fragment.
  // The first level has no journal, and also stands for an unknown one.
  const FeatureLevel level = std::max(parts_.state.feature_level(), parts_.meta.known_level());
  if (request.retained_after && level > feature::kBase && level < kLowestServedLevel)
    co_return make_error(ErrorCode::Unavailable, "the node waits for the upgrade of the cluster");
  const std::optional<JournalEnd> end = request.journal_end;
  Response response;
  if (request.flush.has_value() || request.leaving_node) {
    PREDA_CO_CHECK(co_await departure_.serve(std::move(request), deadline));
  } else if (request.master_key_id && request.wrapped_key) {
    PREDA_CO_TRY(response.unwrapped_key,
                 co_await unwrap_for(peer, *request.master_key_id, *request.wrapped_key));
  } else if (request.next_piece) {
    PREDA_CO_TRY(const FragmentName fragment, parse_file_name(*request.next_piece));
    PREDA_CO_CHECK(checkpointer_.admit_piece(fragment.piece));
    response.may_continue = true;
  } else if (type == rpc::MessageType::journal_health) {
    PREDA_CO_TRY(response.health, health());
  } else {
    PREDA_CO_TRY(response, co_await client_.call(parts_.self, type, std::move(request), deadline));
  }
  if (end) response.metadata = co_await report_metadata(*end);
  if (is_survey && parts_.replica.group_id() != 0) {
    response.group = parts_.replica.group_id();
    response.applied_index = parts_.state.applied_index();
  }
  if (departure_.needs_flush()) response.needs_flush = true;
  response.has_metadata = parts_.has_metadata();
  co_return response;
}

// The metadata may be lost, so the members file decides. The master key stays on this node.
Task<Result<std::string>> Journal::unwrap_for(NodeId peer, std::string key_id,
                                              std::string wrapped) {
  cluster::MembersFile file{env_.files, parts_.cluster, parts_.config_path};
  const std::vector<cluster::NodeEntry> members = co_await file.load();
  if (std::ranges::count(members, peer, &cluster::NodeEntry::id) == 0)
    co_return make_error(ErrorCode::Unauthorized, "only members of the cluster read the journal");
  const WrappedJournalKey stored{.reference = std::move(key_id),
                                 .wrapped = from_base64(wrapped).value_or("")};
  PREDA_CO_TRY(const crypto::Secret key, unwrap_journal_key(parts_.keys.present_keys(), stored));
  co_return to_base64(as_bytes(key.reveal()));
}

Task<MetadataReport> Journal::report_metadata(JournalEnd end) {
  MetadataReport report{.is_blocked = !parts_.replica.gate().objection().empty()};
  if (parts_.has_metadata() && !report.is_blocked) {
    const auto state = co_await parts_.meta.cluster_state(env_.clock.now() + kElectionAllowance);
    report.is_serving = state.has_value();
  }
  const std::uint64_t group = parts_.replica.group_id();
  const std::uint64_t index = parts_.state.applied_index();
  if (group != 0 && report.is_serving) {  // its log is being written
    const auto inventory = co_await backup::KeyInventory::load(&parts_.state);
    report.replica = ReplicaPosition{.group = group,
                                     .applied_index = index,
                                     .index = index,
                                     .term = parts_.replica.status().term};
    if (inventory) report.replica->needed_keys = inventory->needed_keys();
  } else if (group != 0) {
    const auto position = co_await load_position(env_, parts_.data_dir, &parts_.state, end);
    if (position)
      report.replica = *position;
    else
      report.failure = position.error().detail;
  } else if (std::string failure = parts_.replica.status().failure; !failure.empty()) {
    report.failure = std::move(failure);
  }
  if (report.failure) report.failed_index = index;
  const kms::Keyring keys = parts_.keys.present_keys();
  std::vector<std::string>& key_ids = report.key_ids.emplace();
  for (const kms::KeyringEntry& entry : keys.entries) key_ids.push_back(entry.id);
  co_await load_replaced_groups(&env_.files, parts_.data_dir, parts_.cluster, &report);
  co_return report;
}

// Why the recovery point does not advance.
std::optional<Error> Journal::obstacle() const {
  const std::shared_ptr<Tenure> tenure = appender_.tenure();
  if (appender_.failure() || !tenure || tenure->is_restorable) return appender_.failure();
  return tenure->checkpoint_error;
}

bool Journal::is_stalled() const {
  return appender_.lag() > kStalledAfter + (obstacle() ? Duration{} : writer_.spin_up_allowance());
}

bool Journal::needs_space() const {
  const std::optional<Error> error = obstacle();
  if (error && error->code == ErrorCode::NoSpace) return true;
  return survey_.view().has_full_drive && is_stalled();
}

Task<Result<void>> Journal::wait_for_garbage(WriteEpoch newest, Instant deadline) {
  // Another replica may have returned the garbage, so this one has to catch up first.
  PREDA_CO_CHECK(co_await parts_.replica.read_barrier(deadline));
  const WriteEpoch epoch{parts_.state.write_epoch()};
  const std::uint64_t index = parts_.state.applied_index();
  for (bool is_first = true; is_leader() && env_.clock.now() < deadline; is_first = false) {
    const std::shared_ptr<Tenure> tenure = appender_.tenure();
    const bool is_recorded = tenure && (newest < tenure->write_epoch || index <= tenure->index);
    if (is_recorded && tenure->is_restorable) co_return Result<void>{};
    if (is_first && !is_recorded) appender_.flush_through(index);
    if (tenure && needs_space()) {
      if (newest < tenure->overrun_epoch) co_return Result<void>{};
      telemetry::log_warn(
          "collected garbage ahead of the metadata journal, because the drives are full",
          {{"index", index}});
      const PieceName mark{.history = tenure->history, .last = index, .kind = PieceKind::overrun};
      const bool is_marked = co_await writer_.write_mark(mark);
      if (is_marked) tenure->overrun_epoch = epoch;
      co_return Result<void>{};
    }
    if (obstacle()) break;
    const bool is_running = co_await appender_.sleep_for(kGarbagePoll);
    if (!is_running) break;
  }
  co_return make_error(ErrorCode::Unavailable, "the metadata journal is behind");
}

Task<Result<cluster::JournalHealth>> Journal::fetch_health(Instant deadline) {
  if (is_leader()) co_return health();
  const std::optional<NodeId> leader = parts_.replica.status().leader;
  if (!leader || leader == parts_.self) co_return health();
  const Request request;
  PREDA_CO_TRY(const Response response,
               co_await client_.call(*leader, rpc::MessageType::journal_health, request, deadline));
  if (!response.health)
    co_return make_error(ErrorCode::NotFound, "the leader has not reported the journal");
  co_return *response.health;
}

Result<cluster::JournalHealth> Journal::health() const {
  if (!is_leader()) return make_error(ErrorCode::NotLeader, "only the leader writes the journal");
  cluster::JournalHealth report;
  report.lag_seconds = static_cast<std::uint64_t>(appender_.lag() / 1s);
  report.problem = problem();
  report.is_overdue = obstacle() && appender_.lag() > kOverdueAfter;
  const std::shared_ptr<Tenure> tenure = appender_.tenure();
  if (!tenure || !tenure->is_audited) {
    if (!report.problem.empty()) return report;
    return make_error(ErrorCode::NotFound, "the leader is listing the journal");
  }
  report.is_overdue = report.is_overdue || tenure->has_damage;
  report.stored_bytes = tenure->stored_bytes;
  for (const std::uint32_t version : tenure->key_versions) {
    if (version != 0) report.key_versions.push_back(version);
  }
  if (tenure->is_restorable) {
    report.recovery_point_ms = std::max(tenure->complete_ms, tenure->checkpoint_ms);
    report.index = tenure->index;
    report.checkpoint_ms = tenure->checkpoint_ms;
  }
  return report;
}

std::string Journal::problem() const {
  const std::shared_ptr<Tenure> tenure = appender_.tenure();
  if (is_stalled()) {
    std::string cause = tenure && !tenure->is_restorable
                            ? "it needs the checkpoint that is in progress"
                            : "the drives are slow";
    if (const std::optional<Error> error = obstacle()) cause = error->detail;
    return fmt::format("the metadata journal has stalled for {}: {}. {}",
                       cluster::duration_text(appender_.lag()), cause,
                       needs_space() ? "Deleting objects still frees space, so a restore from the "
                                       "drives could list deleted objects without their data"
                                     : "A restore from the drives would lose the changes since "
                                       "then, and deleted objects keep their space");
  }
  if (tenure && tenure->is_restorable && tenure->checkpoint_error)
    return "the last metadata checkpoint failed, so the journal keeps growing: " +
           tenure->checkpoint_error->detail;
  if (tenure && tenure->has_damage)
    return "the metadata journal has damaged files, which new checkpoints are replacing";
  if (std::string text = tenure ? pool_problem(*tenure, env_.clock.now()) : ""; !text.empty())
    return text;
  const std::string failure = survey_.persistent_failure();
  return failure.empty() ? failure : "the metadata journal uses fewer drives: " + failure;
}

}  // namespace predastore::journal
