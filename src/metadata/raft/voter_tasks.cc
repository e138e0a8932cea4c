#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/codec.h"
#include "raft/copies/copies.h"
#include "raft/message_codec.h"
#include "raft/voter.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::raft {
namespace {

constexpr std::size_t kGroupBytesGoal = 4u << 20;  // of one durable write
constexpr std::size_t kApplyBytesGoal = 1u << 20;
constexpr std::size_t kApplyEntriesMax = 1024;
constexpr std::size_t kUnsavedBytesMax = 128u << 20;
constexpr std::size_t kStreamsPerPeerMax = 8;
constexpr Duration kTickMin = 1ms;
// A start reads the complete log, which a hard disk must manage within kLogScanTimeout.
constexpr std::uint64_t kRetainedLogMaxBytes = std::uint64_t{8} << 30;
// Appends wait while files are deleted.
constexpr std::uint64_t kTrimStepBytes = 512U << 20;

}  // namespace

Task<void> Voter::tick_loop() {
  while (!is_stopping_) {
    check_state();
    core_.tick(env_.clock.now());
    pump();
    if (is_stopping_) break;
    tick_at_ = std::max(core_.next_tick(), env_.clock.now() + kTickMin);
    co_await tick_changed_.wait_until(tick_at_);
  }
}

Task<void> Voter::propose_loop() {
  while (!is_stopping_) {
    if (queued_proposals_.empty()) {
      co_await proposal_queued_.wait();
      continue;
    }
    propose_queued();
    pump();
  }
}

// Whatever has gathered while the last write was under way goes in one write and one sync. A later
// save may replace entries of an earlier one; those are then not written at all.
Voter::Save Voter::take_saves() {
  Save all;
  while (!saves_.empty() && (all.number == 0 || all.size_bytes < kGroupBytesGoal)) {
    Save save = std::move(saves_.front());
    saves_.pop_front();
    all.number = save.number;
    all.size_bytes += save.size_bytes;
    if (save.hard_state.has_value()) all.hard_state = save.hard_state;
    if (save.reset.has_value()) {
      all.reset = save.reset;
      all.entries.clear();
    }
    if (save.entries.empty()) continue;
    const std::uint64_t first_index = save.entries.front()->index;
    while (!all.entries.empty() && all.entries.back()->index >= first_index) all.entries.pop_back();
    all.entries.insert(all.entries.end(), std::make_move_iterator(save.entries.begin()),
                       std::make_move_iterator(save.entries.end()));
  }
  return all;
}

Task<void> Voter::write_loop() {
  while (!is_stopping_) {
    if (saves_.empty()) {
      const Instant wake_at = std::min(settle_at_, trim_at_);
      const bool is_queued = co_await save_queued_.wait_until(wake_at);
      if (is_queued) continue;
    }
    if (is_stopping_) break;
    const bool is_time_to_trim = env_.clock.now() >= trim_at_;
    if (saves_.empty() || is_time_to_trim) {
      auto tidied = co_await tidy_log();
      if (!tidied.has_value()) fail_on_log(std::move(tidied).error());
    } else {
      auto written = co_await write_saves();
      if (!written.has_value()) fail_on_log(std::move(written).error());
    }
  }
}

// Up to the size of the state, replaying the log transfers less than a snapshot.
std::uint64_t Voter::retained_log_bytes() const {
  const std::uint64_t affordable_bytes = free_bytes_ / 4 + log_->size_bytes() / 4;
  return std::max(options_.log_bytes_max, std::min({state_machine_.stored_bytes(), affordable_bytes,
                                                    kRetainedLogMaxBytes}));
}

// Nothing that the own state machine has not made durable; of the rest what every voter has stored,
// and more than that when it is much: a member that was away for so long fetches a snapshot. The
// log that it needs after that is kept for as long as there is room.
std::uint64_t Voter::index_to_trim() const {
  std::uint64_t index = core_.stored_everywhere();
  const std::uint64_t bytes = log_->size_bytes();
  const std::uint64_t retained_bytes = retained_log_bytes();
  if (bytes > retained_bytes) {
    std::uint64_t beyond = log_->index_before_last(retained_bytes);
    const auto needed = source_.needed_log();
    if (needed.has_value() && (free_bytes_ > bytes || bytes < 4 * options_.log_bytes_max))
      beyond = std::min(beyond, *needed);
    index = std::max(index, beyond);
  }
  if (options_.copies != nullptr)
    index = std::min(index, options_.copies->needed_log().value_or(index));
  if (options_.retained_after) {
    const std::uint64_t oldest = log_->index_before_last(retained_bytes);
    index = std::min(index, std::max(options_.retained_after(), oldest));
  }
  if (bytes > kTrimStepBytes)
    index = std::min(index, log_->index_before_last(bytes - kTrimStepBytes));
  return std::min({index, state_machine_.durable_index(), applied_});
}

// What can wait until nothing else is to be written: the mark of the last group, and letting go of
// what is not needed any more.
Task<Result<void>> Voter::tidy_log() {
  const Instant now = env_.clock.now();
  if (now >= settle_at_) {
    settle_at_ = kNever;
    if (options_.copies != nullptr) options_.copies->begin_settle();
    const std::function settle = [this] { return log_->settle(); };
    PREDA_CO_CHECK(co_await store(settle));
    PREDA_CO_CHECK(co_await finish_copies());
  }
  if (now < trim_at_ || is_stopping_) co_return Result<void>{};
  trim_at_ = now + 10 * options_.heartbeat_interval;
  co_await source_.tidy();
  if (options_.copies != nullptr) {
    const std::function tidy = [this] { return options_.copies->tidy(vote_->state()); };
    PREDA_CO_CHECK(co_await store(tidy));
  }
  if (log_->size_bytes() > options_.log_bytes_max) {
    const auto space = co_await env_.files.space(options_.directory);
    if (space) free_bytes_ = space->free_bytes;
  }
  // After a reset of the core the log follows with the next save.
  const std::uint64_t index = index_to_trim();
  if (index <= core_.log().base_index() || is_install_pending_) co_return Result<void>{};
  PREDA_CO_CHECK(co_await log_->trim_to(index));
  const std::uint64_t base_index = log_->terms().base_index();
  if (base_index > core_.log().base_index()) core_.trim_to(base_index);
  co_return Result<void>{};
}

// Order of writes: the term before entries of that term, so that a restart never finds entries of a
// term it does not know; and the core hears of both only when both are durable, in every copy.
Task<Result<void>> Voter::write_saves() {
  Copies* const copies = options_.copies;
  Save save = take_saves();
  if (save.hard_state.has_value()) {
    PREDA_CO_CHECK(co_await vote_turn_.acquire(1, kNever));
    const SemaphoreHold turn{vote_turn_, 1};
    if (copies != nullptr) copies->begin_vote(*save.hard_state);
    PREDA_CO_CHECK(co_await vote_->write(*save.hard_state));
    PREDA_CO_CHECK(co_await finish_copies());
  }
  if (save.reset.has_value()) {
    const Snapshot& reset = *save.reset;
    if (copies != nullptr) {
      PREDA_CO_CHECK(co_await copies->drop_all("a snapshot from another node was installed"));
    }
    PREDA_CO_CHECK(co_await log_->reset_to(reset.index, reset.term, reset.configuration));
  }
  if (!save.entries.empty()) {
    if (copies != nullptr) copies->begin_append(copy_entries(save.entries));
    const std::function append = [this, &save] { return log_->append(copy_entries(save.entries)); };
    PREDA_CO_CHECK(co_await store(append));
    settle_at_ = env_.clock.now() + options_.heartbeat_interval;
    if (log_->wants_spare()) tasks_.spawn(log_->prepare_spare());
    PREDA_CO_CHECK(co_await finish_copies());
  }
  unsaved_bytes_ -= save.size_bytes;
  if (is_stopping_) co_return Result<void>{};
  core_.saved(save.number, env_.clock.now());
  pump();
  co_return Result<void>{};
}

Task<Result<void>> Voter::finish_copies() {
  if (options_.copies == nullptr) co_return Result<void>{};
  const std::function finish = [this] { return options_.copies->finish(); };
  co_return co_await store(finish);
}

// Repeats a write until the file system has space. To the core this is a slow disk: it acknowledges
// nothing that is not durable, and it still sends and confirms heartbeats, so reads continue. Each
// attempt writes and syncs the same bytes again, so nothing depends on what a failed one has left.
Task<Result<void>> Voter::store(const std::function<Task<Result<void>>()>& write) {
  Result<void> written = co_await write();
  while (!written && written.error().code == ErrorCode::NoSpace) {
    const bool may_retry = co_await wait_for_space(written.error());
    if (!may_retry) break;
    written = co_await write();
  }
  if (written && space_wait_)
    telemetry::log_info("resumed writing the Raft log",
                        {{"node", telemetry::node_name(options_.self)}});
  space_wait_.reset();
  co_return written;
}

// False: the replica must stop instead. A standby copy with space takes over. An election needs the
// term and vote stored, and they are queued behind the blocked write; reopening the replica drops
// that write.
Task<bool> Voter::wait_for_space(Error error) {
  if (options_.copies != nullptr) {
    // Drives that fill up together do so within moments, and a start on a full one fails.
    bool can_fail_over = false;
    if (space_wait_ && env_.clock.now() - space_wait_->since >= options_.election_timeout)
      can_fail_over = co_await options_.copies->has_standby_with_space();
    const auto finished = co_await options_.copies->finish();
    if (!finished && finished.error().code != ErrorCode::NoSpace) co_return false;
    if (finished && can_fail_over && options_.copies->has_standby()) co_return false;
  }
  if (is_stopping_) co_return false;
  if (!space_wait_) {
    telemetry::log_error(
        "failed to write the Raft log; serving reads until space is freed",
        {{"node", telemetry::node_name(options_.self)}, {"error", error.to_string()}});
    space_wait_ = SpaceWait{std::move(error), env_.clock.now()};
  }
  core_.resign_if_behind(env_.clock.now());
  pump();
  if (is_stopping_) co_return false;
  (void)co_await stopping_.wait_until(env_.clock.now() + options_.heartbeat_interval);
  co_return !is_stopping_ && core_.leader().has_value() && core_.term() == vote_->state().term;
}

// A leader learns from its unstored entries whether the others have space, so it needs at least
// one.
bool Voter::is_log_blocked() const {
  return space_wait_.has_value() && core_.log().last_index() > core_.durable_index();
}

Task<void> Voter::apply_loop() {
  check_state();
  while (!is_stopping_) {
    if ((damage_ || applied_ >= apply_target_) && !fetched_.has_value()) {
      co_await apply_wanted_.wait();
      continue;
    }
    if (fetched_.has_value()) {
      auto installed = co_await install_fetched();
      if (!installed.has_value()) fail_to_install(std::move(installed).error());
    } else {
      auto applied = co_await apply_some();
      if (!applied.has_value()) fail(std::move(applied).error());
    }
  }
}

Task<Result<void>> Voter::apply_some() {
  const std::uint64_t last = std::min<std::uint64_t>(apply_target_, applied_ + kApplyEntriesMax);
  auto loaded = co_await load(applied_ + 1, last, kApplyBytesGoal);
  if (!loaded) fail_on_log(loaded.error());
  PREDA_CO_TRY(std::vector<Entry> entries, std::move(loaded));
  PREDA_ASSERT(!entries.empty() && entries.front().index == applied_ + 1);
  const std::uint64_t last_index = entries.back().index;
  std::vector<CommittedEntry> commands;
  std::vector<CommittedEntry> names;  // without the commands
  for (Entry& entry : entries) {
    if (entry.command.empty() || entry.is_configuration) continue;
    names.push_back({entry.index, entry.term, {}});
    commands.push_back({entry.index, entry.term, std::move(entry.command)});
  }
  std::vector<std::string> answers;
  if (!commands.empty()) {
    auto applied = co_await state_machine_.apply(std::move(commands));
    if (!applied) check_state();
    if (!applied && damage_) co_return Result<void>{};
    PREDA_CO_TRY(answers, std::move(applied));
  }
  if (answers.size() != names.size())
    co_return make_error(ErrorCode::Internal,
                         "the state machine returned the wrong number of results");
  answer_applied(std::move(names), std::move(answers), last_index);
  co_return Result<void>{};
}

Task<Result<std::vector<CommittedEntry>>> Voter::read_applied(std::uint64_t first_index,
                                                              std::size_t bytes_max) {
  if (is_stopping_ || failure_)
    co_return make_error(ErrorCode::Unavailable, "the replica is stopped");
  // The state machine publishes its index before `applied_` follows.
  const std::uint64_t last_index = std::max(applied_, state_machine_.applied_index());
  if (first_index == 0 || first_index > last_index)
    co_return make_error(ErrorCode::NotFound, "the log entry is not applied");
  ++calls_;
  auto loaded = co_await load(first_index, last_index, bytes_max);
  if (--calls_ == 0) idle_.notify_all();
  if (!loaded) co_return std::move(loaded).error();
  std::vector<CommittedEntry> entries;
  for (Entry& entry : *loaded) {
    if (entry.is_configuration) entry.command.clear();
    entries.push_back({entry.index, entry.term, std::move(entry.command)});
  }
  co_return entries;
}

void Voter::answer_applied(std::vector<CommittedEntry> entries, std::vector<std::string> answers,
                           std::uint64_t last_index) {
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto found = proposals_.find(entries[i].index);
    if (found == proposals_.end()) continue;
    const bool is_same = found->second.term == entries[i].term;
    // Had another leader's entry come here it would have replaced ours in the log before.
    PREDA_ASSERT(is_same);
    proposed_bytes_ -= found->second.size_bytes;
    found->second.pending->resolve(std::move(answers[i]));
    proposals_.erase(found);
  }
  set_applied(last_index);
}

void Voter::set_applied(std::uint64_t index) {
  applied_ = index;
  core_.note_applied(index);
  applied_changed_.notify_all();
}

Task<Result<Message>> Voter::read_message(net::Stream& stream) {
  const Instant head_by = env_.clock.now() + kLinkIdleTimeout;
  PREDA_CO_TRY(const Buffer head, co_await rpc::read_exactly(stream, 4, head_by));
  Decoder decoder(head);
  const auto size_bytes = decoder.le<std::uint32_t>();
  if (size_bytes > kMessageMaxBytes)
    co_return make_error(ErrorCode::Corruption, "the Raft message exceeds the size limit");
  const Instant body_by = env_.clock.now() + transfer_timeout(size_bytes);
  PREDA_CO_TRY(const Buffer body, co_await rpc::read_exactly(stream, size_bytes, body_by));
  co_return decode_message(body);
}

Task<void> Voter::receive(rpc::Call call) {
  net::Stream* stream = &call.stream();
  const NodeId peer = call.peer();
  if (is_stopping_ || stream->lane() != net::Lane::raft || peer == options_.self) co_return;
  const auto group = decode_stream_head(call.body());
  if (!group.has_value() || *group != options_.group) co_return;
  // A peer that opens a stream has given up its older ones, whether or not we have heard of it.
  if (std::ranges::count(inbound_, peer, &Inbound::peer) >=
      static_cast<std::ptrdiff_t>(kStreamsPerPeerMax))
    std::ranges::find(inbound_, peer, &Inbound::peer)->stream->reset();
  inbound_.push_back({peer, stream});
  ++calls_;
  while (!is_stopping_) {
    auto message = co_await read_message(*stream);
    if (!message.has_value()) {
      if (message.error().code == ErrorCode::Corruption ||
          message.error().code == ErrorCode::Unsupported)
        telemetry::log_warn("rejected a Raft message", {{"peer", telemetry::node_name(peer)},
                                                        {"error", message.error().to_string()}});
      break;
    }
    if (message->to == options_.id && speaks_for(peer, *message)) accept(std::move(*message));
  }
  std::erase_if(inbound_, [&](const Inbound& inbound) { return inbound.stream == stream; });
  if (--calls_ == 0) idle_.notify_all();
}

void Voter::accept(Message message) {
  if (message.kind == MessageKind::heartbeat || message.kind == MessageKind::timeout_now)
    check_state();
  if (is_stopping_) return;
  // A disk that does not keep up: what is not taken now is sent again.
  if (message.kind == MessageKind::append && !message.entries.empty() &&
      unsaved_bytes_ > kUnsavedBytesMax)
    return;
  if (message.kind == MessageKind::append) log_need_.set_leader_commit(message.commit);
  core_.receive(std::move(message), env_.clock.now());
  pump();
}

}  // namespace predastore::raft
