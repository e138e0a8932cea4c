#include "replication/push/sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "base/utf8.h"
#include "meta/client/requests.h"
#include "replication/push/destination.h"
#include "replication/push/messages.h"
#include "telemetry/log.h"

namespace predastore::push {
namespace {

constexpr std::size_t kWindowItemsMax = 4096;
constexpr std::size_t kWindowItemsMin = 64;  // once all windows together have kAllWindowsItems
constexpr std::size_t kAllWindowsItems = 65'536;
constexpr std::size_t kSuspectKeysMax = 32'768;
constexpr std::uint32_t kRetryPageItems = 500;
constexpr Duration kStepIntervalMin = 10ms;
constexpr Duration kBusyStepInterval = 1s;
constexpr Duration kProbeInterval = 10s;      // while there is work
constexpr Duration kPositionProbeDelay = 1s;  // after the last result
constexpr Duration kIdleProbeInterval = 1min;

// Keeps the end, which has the cause and the remedy.
std::string fit_error(const std::string& text) {
  constexpr std::size_t kHeadBytes = 120;
  constexpr std::size_t kTailBytes = meta::kReplicationErrorMaxBytes - kHeadBytes - 20;
  if (text.size() <= meta::kReplicationErrorMaxBytes) return text;
  return to_valid_utf8(text.substr(0, kHeadBytes) + "..." + text.substr(text.size() - kTailBytes));
}

meta::pb::ReplicationResult result_of(Outcome outcome, const ItemReport& report) {
  meta::ItemOutcome stored = meta::ItemOutcome::failed;
  if (outcome == Outcome::sent) stored = meta::ItemOutcome::sent;
  if (outcome == Outcome::obsolete) stored = meta::ItemOutcome::obsolete;
  if (outcome == Outcome::skipped) stored = meta::ItemOutcome::skipped;
  meta::pb::ReplicationResult result;
  if (!report.mark.empty() &&
      !result.mutable_mark()->ParseFromString(from_base64(report.mark).value_or("")))
    stored = meta::ItemOutcome::failed;
  result.set_outcome(static_cast<std::uint32_t>(stored));
  result.set_error(fit_error(report.error));
  result.set_sent_bytes(report.sent_bytes);
  result.set_omissions(report.omissions);
  return result;
}

void log_state(const std::string& bucket, const std::string& target, const std::string& error) {
  if (error.empty())
    return telemetry::log_info("resumed replication", {{"bucket", bucket}, {"target", target}});
  telemetry::log_warn("failed to replicate",
                      {{"bucket", bucket}, {"target", target}, {"error", error}});
}

bool has_failed_item(const EndedOrder& order) {
  return std::ranges::any_of(order.results,
                             [](const auto& result) { return result.outcome == Outcome::failed; });
}

}  // namespace

Sender::Sender(SenderContext& context, const meta::pb::Replication& replication,
               const meta::pb::ReplicationDestination& destination)
    : context_(context),
      incarnation_(replication.incarnation()),
      bucket_(replication.bucket()),
      account_id_(replication.owner()),
      origins_(meta::origins_of(replication)),
      promoted_ms_(replication.promoted_ms()),
      stored_(destination),
      changed_(context.env.clock),
      flights_(context.env, context.workers, window_, changed_, destination.target()),
      inherited_end_(destination.is_checked() ? destination.next() : 0),
      error_(destination.last_error()) {}

Task<void> Sender::run() {
  while (!is_stopped()) {
    const Instant started = now();
    is_woken_ = false;
    const Result<void> stepped = co_await step();
    context_.item_count += window_.size() - std::exchange(counted_items_, window_.size());
    if (!stepped) flights_.hold();
    const Instant earliest = stepped ? started + kStepIntervalMin : now() + kBusyStepInterval;
    const Instant latest = stepped ? next_step() : earliest;
    while (!is_stopped()) {
      const bool has_news = is_woken_ || !flights_.ended().empty();
      const Instant due = has_news ? earliest : std::max(earliest, latest);
      if (now() >= due) break;
      (void)co_await changed_.wait_until(due);
    }
  }
  co_await flights_.join();
  context_.item_count -= counted_items_;
}

void Sender::stop() {
  state_ = SenderState::stopped;
  cancel_orders();
  changed_.notify_all();
}

void Sender::wake() {
  if (!std::exchange(is_woken_, true)) changed_.notify_all();
}

// Returns only metadata errors. A failure of the destination starts an outage instead.
Task<Result<void>> Sender::step() {
  if (is_active() && has_work() && now() >= next_probe_) {
    PREDA_CO_CHECK(co_await probe());
  } else if (is_active() && !has_work() && now() >= next_idle_probe_) {
    PREDA_CO_CHECK(co_await probe());
    if (may_send(state_)) next_probe_ = now();  // the next change checks the lineage again
  }
  PREDA_CO_CHECK(co_await collect());
  PREDA_CO_CHECK(co_await store());
  PREDA_CO_CHECK(co_await read_failed());
  PREDA_CO_CHECK(co_await read_queue());
  if (is_sending()) late_writes_.start_due(window_, now());
  if (!window_.is_empty()) {
    PREDA_CO_CHECK(co_await load_service());
    PREDA_CO_CHECK(co_await context_.workers.refresh());
    if (is_sending()) flights_.send(order_context());
  }
  co_return co_await scan();
}

Instant Sender::next_step() const {
  if (!window_.results().empty() || current_error() != stored_.last_error()) return now();
  if (!is_active()) return kNever;
  if (has_work())
    return may_send(state_) ? std::min(next_probe_, now() + kBusyStepInterval) : next_probe_;
  return std::min({late_writes_.next_due(), next_idle_probe_,
                   stored_.failed_count() > 0 ? next_retry_ : kNever});
}

bool Sender::is_active() const {
  return !is_stopped() && !stored_.is_removed() && stored_.pause_reason().empty();
}

bool Sender::is_sending() const { return is_active() && may_send(state_) && now() < next_probe_; }

bool Sender::has_work() const {
  return !stored_.is_checked() || !error_.empty() || stored_.queued_count() > 0 ||
         !window_.is_empty() || now() >= late_writes_.next_due() ||
         (stored_.failed_count() > 0 && now() >= next_retry_);
}

// A failure belongs to its key only if the destination passes a probe after it. Otherwise the item
// stays in the queue.
Task<Result<void>> Sender::collect() {
  const std::vector<EndedOrder> orders = flights_.take_ended();
  Result<void> probed;
  if (is_active() && may_send(state_) && std::ranges::any_of(orders, has_failed_item))
    probed = co_await probe();
  for (const EndedOrder& order : orders) {
    if (!order.abort_reason.empty()) begin_outage(order.abort_reason, SenderEvent::write_failed);
    std::vector<WindowItem> unfinished;
    for (std::size_t i = 0; i < order.items.size(); ++i) {
      const WindowItem& item = order.items[i];
      const bool has_result = i < order.results.size();
      if (!has_result || order.was_resent) late_writes_.suspect(item.stored.key(), now());
      if (!has_result || !record(item, order.results[i])) unfinished.push_back(item);
    }
    window_.abandon(unfinished);
  }
  co_return probed;
}

// False if the item has no result.
bool Sender::record(const WindowItem& item, const copy::TaskResult& ended) {
  const std::string& key = item.stored.key();
  ItemReport report;
  if (!decode_json(ended.detail, report)) return false;
  if (report.may_arrive_late) late_writes_.suspect(key, now());
  if (ended.outcome == Outcome::unsafe) {
    pause_reason_ = fit_error(report.error);
    cancel_orders();
    return false;
  }
  if (ended.outcome == Outcome::full) begin_outage(report.error, SenderEvent::write_failed);
  const bool has_failed = ended.outcome == Outcome::failed || ended.outcome == Outcome::full;
  if (has_failed && !may_send(state_)) return false;
  if (ended.outcome == Outcome::sent) late_writes_.on_sent(item);
  if (report.sent_bytes > 0 && may_send(state_)) end_outage();
  if (ended.outcome == Outcome::displaced) displaced_keys_.insert(key);
  if (item.kind == WindowItem::Kind::recheck) late_writes_.on_rechecked(key, !has_failed);
  // The first retry comes soon, and so do the items that waited behind a successful one.
  if (item.kind == (has_failed ? WindowItem::Kind::queued : WindowItem::Kind::retry)) {
    retry_backoff_.reset();
    const Instant soon = now() + retry_backoff_.first;
    next_retry_ = stored_.failed_count() == 0 ? soon : std::min(next_retry_, soon);
  }
  window_.finish(item, result_of(ended.outcome, report), report.added_etag);
  return true;
}

Task<Result<void>> Sender::store() {
  while (!window_.results().empty() || current_error() != stored_.last_error()) {
    const std::size_t count = std::min(window_.results().size(), meta::kReplicationStepItems);
    meta::pb::AdvanceReplication command;
    for (std::size_t i = 0; i < count; ++i) *command.add_results() = window_.results()[i];
    PREDA_CO_CHECK(co_await advance(std::move(command)));
    window_.on_stored(count);
    if (count == 0) continue;
    is_position_stale_ = true;
    if (!stored_.timeline_position().empty()) next_idle_probe_ = now() + kPositionProbeDelay;
  }
  if (!pause_reason_.empty()) {
    meta::pb::AdvanceReplication command;
    command.set_pause_reason(pause_reason_);
    PREDA_CO_CHECK(co_await advance(std::move(command)));
    pause_reason_.clear();
  }
  for (; !displaced_keys_.empty(); displaced_keys_.erase(displaced_keys_.begin())) {
    meta::pb::ControlReplication command;
    command.set_action(static_cast<std::uint32_t>(meta::ReplicationAction::resend_key));
    command.set_key(*displaced_keys_.begin());
    PREDA_CO_CHECK(co_await submit(std::move(command)));
  }
  co_return Result<void>{};
}

Task<Result<void>> Sender::advance(meta::pb::AdvanceReplication command) {
  const std::string error = current_error();
  command.set_generation(stored_.generation());
  command.set_last_error(error);
  PREDA_CO_CHECK(co_await submit(std::move(command)));
  if (error.empty() != stored_.last_error().empty()) log_state(bucket_, stored_.target(), error);
  stored_.set_last_error(error);
  co_return Result<void>{};
}

// A command whose destination or key is gone has nothing left to do.
template <class Command>
Task<Result<void>> Sender::submit(Command command) {
  if (is_stopped() || !context_.is_leader()) co_return ErrorCode::NotLeader;
  command.set_incarnation(incarnation_.value());
  command.set_destination(stored_.id());
  const meta::WriteDeadline deadline{now() + kMetadataTimeout, context_.is_leader};
  const auto applied = co_await context_.meta.submit(std::move(command), deadline);
  if (!applied && applied.error().code != ErrorCode::NotFound) co_return applied.error();
  co_return Result<void>{};
}

Task<Result<void>> Sender::scan() {
  if (!meta::needs_scan_step(stored_)) co_return Result<void>{};
  is_woken_ = true;
  const meta::pb::ScanReplication command;
  co_return co_await submit(command);
}

Task<Result<void>> Sender::probe() {
  Result<BucketRecord> source =
      co_await context_.meta.get_bucket(bucket_, now() + kMetadataTimeout);
  if (!source && source.error().code != ErrorCode::NotFound) co_return source.error();
  if (!source || source->incarnation != incarnation_) {
    source = BucketRecord{};  // it was deleted, and only its deletes are left
    source->name = bucket_;
  }
  PREDA_CO_TRY(const bool is_allowed, co_await load_service());
  if (!is_allowed) co_return Result<void>{};
  const Result<std::string> objection = co_await examine(*source);
  if (!objection) {
    begin_outage(objection.error().detail, SenderEvent::probe_failed);
    co_return Result<void>{};
  }
  PREDA_CO_TRY(const bool has_responded, co_await check_lineage());
  if (!has_responded) co_return Result<void>{};
  if (!awaits_write(state_) || stored_.queued_count() == 0) end_outage();
  if (!stored_.is_checked()) {
    meta::pb::AdvanceReplication command;
    command.set_pause_reason(*objection);
    command.set_is_checked(objection->empty());
    PREDA_CO_CHECK(co_await advance(std::move(command)));
  }
  state_ = next_state(state_,
                      objection->empty() ? SenderEvent::probe_passed : SenderEvent::probe_objected);
  PREDA_ASSERT(state_ != SenderState::sending || error_.empty());
  next_probe_ = now() + kProbeInterval;
  co_return Result<void>{};
}

// As find_objection(), which runs only once for a destination.
Task<Result<std::string>> Sender::examine(const BucketRecord& source) {
  // The HeadBucket that follows suffices for an idle destination, and costs less than a listing.
  if (permits_head_ && !has_work() && error_.empty() && stored_.is_checked())
    co_return std::string{};
  PREDA_CO_TRY(const RemoteBucket remote, context_.services.open(service_.spec, stored_.bucket()));
  PREDA_CO_CHECK(co_await remote.ping());
  if (source.was_versioned()) {
    PREDA_CO_CHECK(co_await check_versioning(remote));
  }
  if (stored_.is_checked() || stored_.accepts_other_data()) co_return std::string{};
  co_return co_await find_objection(remote, source, origins_);
}

// False if an outage has started. Storing a changed lineage pauses the destination.
Task<Result<bool>> Sender::check_lineage() {
  const Result<RemoteBucket> remote = context_.services.open(service_.spec, stored_.bucket());
  if (!remote) {
    begin_outage(remote.error().detail, SenderEvent::probe_failed);
    co_return false;
  }
  const auto lineage = co_await remote->fetch_lineage(stored_.timeline_position());
  // Other services need not permit HeadBucket.
  const bool is_expected =
      std::exchange(permits_head_, lineage.has_value()) || !stored_.lineage().empty();
  if (!lineage && (lineage.error().code == ErrorCode::Unavailable || is_expected)) {
    begin_outage(lineage.error().detail, SenderEvent::probe_failed);
    co_return false;
  }
  is_predastore_ = lineage && !lineage->id.empty();
  if (is_predastore_) {
    PREDA_CO_CHECK(co_await store_lineage(*lineage));
  }
  next_idle_probe_ = now() + kIdleProbeInterval;
  co_return true;
}

// An idle sender stores nothing, although other clients advance the destination's position.
Task<Result<void>> Sender::store_lineage(RemoteBucket::Lineage lineage) {
  const bool has_advanced = lineage.position != stored_.timeline_position() &&
                            (is_position_stale_ || stored_.timeline_position().empty());
  if (has_advanced || lineage.is_rolled_back || lineage.id != stored_.lineage()) {
    meta::pb::AdvanceReplication command;
    command.set_lineage(lineage.id);
    command.set_timeline_position(lineage.position);
    command.set_is_rolled_back(lineage.is_rolled_back);
    PREDA_CO_CHECK(co_await advance(std::move(command)));
    stored_.set_lineage(lineage.id);
    stored_.set_timeline_position(lineage.position);
  }
  is_position_stale_ = false;
  co_return Result<void>{};
}

// False if the target does not allow the destination.
Task<Result<bool>> Sender::load_service() {
  auto service =
      co_await fetch_service(context_.meta, stored_, account_id_, now() + kMetadataTimeout);
  if (service) {
    service_ = *std::move(service);
    co_return true;
  }
  if (service.error().code != ErrorCode::Unauthorized) co_return service.error();
  cancel_orders();
  begin_outage(service.error().detail, SenderEvent::probe_failed);
  co_return false;
}

// A large upload continues, because it may outlast the outage.
void Sender::begin_outage(const std::string& error, SenderEvent cause) {
  if (cause == SenderEvent::probe_failed) flights_.cancel(SizeClass::small);
  if (!may_send(state_) && now() < next_probe_) return;
  error_ = fit_error(error);
  state_ = next_state(state_, cause);
  PREDA_ASSERT(!may_send(state_));
  next_probe_ = now() + probe_backoff_.next(context_.env.random);
  flights_.hold();
  window_.rewind();
}

void Sender::end_outage() {
  state_ = next_state(state_, SenderEvent::outage_ended);
  error_.clear();
  probe_backoff_.reset();
}

void Sender::cancel_orders() {
  flights_.hold();
  flights_.cancel(SizeClass::small);
  flights_.cancel(SizeClass::large);
}

// A key with more failed items than a page holds continues in the next round.
Task<Result<void>> Sender::read_failed() {
  if (stored_.failed_count() == 0 || now() < next_retry_ || room() == 0) co_return Result<void>{};
  meta::pb::ReadReplication query;
  query.set_list(static_cast<std::uint32_t>(meta::ItemList::failed));
  query.set_from_key(retry_key_);
  query.set_items_max(std::min(room(), kRetryPageItems));
  PREDA_CO_TRY(const meta::pb::ReplicationPage page, co_await read(std::move(query)));
  if (!is_sending()) co_return Result<void>{};
  window_.add_failed(page);
  for (const meta::pb::ReplicationItem& item : page.items()) {
    if (!has_retried_all_ && item.sequence() < inherited_end_)
      late_writes_.suspect(item.key(), now());
  }
  const bool has_more = page.is_truncated() && !page.items().empty();
  retry_key_ = has_more ? page.items().rbegin()->key() + '\0' : std::string{};
  next_retry_ = now() + (has_more ? kBusyStepInterval : retry_backoff_.next());
  if (!has_more) has_retried_all_ = true;
  co_return Result<void>{};
}

// Takes no more items than the failed list could hold, so that every failure can be stored.
Task<Result<void>> Sender::read_queue() {
  meta::pb::ReadReplication query;
  query.set_from_sequence(window_.read_position());
  if (late_writes_.size() < kSuspectKeysMax && stored_.failed_count() < meta::kFailedItemsMax)
    query.set_items_max(room());
  PREDA_CO_TRY(meta::pb::ReplicationPage page, co_await read(std::move(query)));
  for (meta::pb::ReplicationItem& item : *page.mutable_items()) {
    if (!is_sending() || stored_.failed_count() + window_.size() >= meta::kFailedItemsMax)
      co_return Result<void>{};
    if (item.sequence() < inherited_end_ && item.sequence() >= inherited_next_ &&
        inherited_count_++ < kWindowItemsMax) {
      inherited_next_ = item.sequence() + 1;
      late_writes_.suspect(item.key(), now());
    }
    // Without versions, a change can make the failed ones of its key obsolete.
    if (item.is_behind_failure() && item.version_id() == kNullVersionId)
      next_retry_ = std::min(next_retry_, now() + retry_backoff_.first);
    window_.add_queued(std::move(item));
    if (page.is_truncated()) is_woken_ = true;
  }
  co_return Result<void>{};
}

Task<Result<meta::pb::ReplicationPage>> Sender::read(meta::pb::ReadReplication query) {
  if (is_stopped()) co_return ErrorCode::Cancelled;
  query.set_incarnation(incarnation_.value());
  query.set_destination(stored_.id());
  PREDA_CO_TRY(meta::pb::ReplicationPage page,
               co_await context_.meta.fetch(std::move(query), now() + kMetadataTimeout));
  if (!page.has_destination()) {
    stop();
    co_return ErrorCode::Cancelled;
  }
  // No item is sent under a definition of the target that was replaced before its change.
  if (!page.items().empty()) flights_.hold();
  const bool was_changed = page.destination().generation() != stored_.generation();
  stored_ = page.destination();
  window_.observe(stored_);
  if (!is_active()) cancel_orders();
  if (was_changed || !is_active()) {
    window_.rewind();
    next_probe_ = next_retry_ = next_idle_probe_ = Instant{};
    probe_backoff_.reset();
    retry_backoff_.reset();
  }
  co_return page;
}

std::uint32_t Sender::room() const {
  const std::size_t limit =
      context_.item_count < kAllWindowsItems ? kWindowItemsMax : kWindowItemsMin;
  if (!is_sending() || window_.size() >= limit) return 0;
  return static_cast<std::uint32_t>(std::min(limit - window_.size(), meta::kReplicationStepItems));
}

std::string Sender::current_error() const {
  if (stored_.is_removed()) return stored_.last_error();
  if (!error_.empty() || stored_.failed_count() < meta::kFailedItemsMax) return error_;
  return fmt::format(
      "{} changes have failed, and further ones wait. `predastore replication status {}` lists "
      "their errors",
      meta::kFailedItemsMax, bucket_);
}

copy::OrderContext Sender::order_context() const {
  const DestinationArgument argument{
      .id = stored_.id(),
      .accepts_other_data = stored_.accepts_other_data(),
      .enforces_conditions = is_predastore_,
      .accepts_plaintext = service_.accepts_plaintext,
      .needs_equal_parts = has_omitted(stored_, meta::Omission::part_sizes),
      .origins = origins_,
      .promoted_ms = promoted_ms_};
  return {.bucket = bucket_,
          .incarnation = incarnation_.value(),
          .source = service_.spec,
          .source_bucket = {stored_.bucket()},
          .argument = encode_json(argument)};
}

}  // namespace predastore::push
