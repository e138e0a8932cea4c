#include "repair/maintenance/audit.h"

#include <algorithm>
#include <utility>

#include "env/disk_rest.h"
#include "meta/settings.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

constexpr Duration kAuditPollInterval = 2s;  // also the delay before a failed page is repeated
constexpr Duration kAuditQueryTimeout = 10s;
constexpr Duration kAuditSaveInterval = 10s;
// Scheduled passes leave a node that has just started to its clients and to repair.
constexpr Duration kAuditStartDelay = 10min;
constexpr Duration kDriveWaitMax = 5min;  // since progress was last stored
constexpr Duration kAuditBurstLength = 25min;
constexpr Duration kRestingIntervalMin = 1h;
constexpr Duration kRecentReconcileAge = 1h;  // sweeps do not report its findings again
constexpr std::uint32_t kRepeatLayoutsPerSecond = 20'000;
constexpr std::size_t kAuditStateMaxBytes = 65'536;
constexpr std::uint32_t kRequestCountersMax = 4096;
constexpr const char* kRequestCounterPrefix = "upkeep/";

// Counters. A node starts a pass when one changes.
constexpr meta::Setting<std::uint64_t> kReconcileRequests{meta::settings::kReconcileRequestName};
constexpr meta::Setting<std::uint64_t> kSweepRequests{meta::settings::kSweepRequestName};

constexpr auto kIncrement = [](std::optional<std::uint64_t> count) {
  return std::optional{count.value_or(0) + 1};
};

// A wall clock that was set back cannot make this longer than the interval.
Duration time_until_due(std::int64_t elapsed_ms, Duration interval) {
  const std::chrono::milliseconds elapsed{std::clamp<std::int64_t>(elapsed_ms, 0, interval / 1ms)};
  return std::max<Duration>(interval - elapsed, std::min(interval, kAuditStartDelay));
}

}  // namespace

Audit::Audit(Environment env, AuditOptions options, meta::MetaService& meta, OwnShards& shards)
    : PeriodicTask(env.clock, {"reconcile", kAuditPollInterval, true}),
      env_(env),
      options_(std::move(options)),
      meta_(meta),
      shards_(shards),
      scan_(env.clock, options_.self, options_.page_size, meta, shards, status_),
      next_repeat_(options_.again_after.size()) {
  PREDA_ASSERT(options_.page_size > 0 && options_.layouts_per_second_min > 0);
}

void Audit::request(std::string reason, std::string token, bool is_repeated) {
  telemetry::log_info("reconcile", {{"reason", reason}});
  if (!token.empty()) {
    for (const DriveId& id : shards_.drive_ids()) token += as_text(id.span());
  }
  requests_.push_back(std::move(token));
  if (is_repeated) next_repeat_ = 0;
  wake();
}

bool Audit::is_requested() const { return !requests_.empty() || state_.requested.is_urgent; }

UpkeepStatus Audit::status() const {
  UpkeepStatus status = status_;
  status.sweep.is_running = state_.scheduled.deletes_orphans;
  const AuditPass& pass = state_.requested.is_active() ? state_.requested : state_.scheduled;
  ReconcileStatus& reconcile = status.reconcile;
  reconcile.is_running = pass.finds_missing;
  if (!pass.finds_missing) return status;
  reconcile.chunks_compared = pass.chunks_compared;
  reconcile.shards_missing = pass.shards_missing;
  if (pass.layouts_scanned > 0 && layout_count_ > 0) {
    const double scale =
        static_cast<double>(layout_count_) / static_cast<double>(pass.layouts_scanned);
    reconcile.chunks_expected =
        std::max(pass.chunks_compared + 1,
                 static_cast<std::uint64_t>(static_cast<double>(pass.chunks_compared) * scale));
  }
  return status;
}

// Between passes, only the poll for requests can fail, which counts for the reconcile.
std::vector<PeriodicTask::Duty> Audit::duties() const {
  const bool is_sweeping = state_.scheduled.deletes_orphans;
  const bool is_reconciling = state_.requested.is_active() || state_.scheduled.finds_missing;
  Duty sweep{"sweep", options_.sweep_interval, std::nullopt};
  Duty reconcile{task_schedule().name, task_schedule().interval, std::nullopt};
  if (is_sweeping) sweep.last_error = last_error();
  if (is_reconciling || !is_sweeping) reconcile.last_error = last_error();
  return {sweep, reconcile};
}

// Each run handles at most one page.
Task<Result<void>> Audit::run_once() {
  if (!is_loaded_) co_await load();
  if (env_.clock.now() >= poll_at_) {
    PREDA_CO_CHECK(co_await poll_requests());
  }
  start_requested();
  start_scheduled();
  const Instant now = env_.clock.now();
  AuditPass* pass = nullptr;
  if (state_.scheduled.is_active() && now >= resume_at_ &&
      (state_.scheduled.is_urgent || current_window() != AuditWindow::closed))
    pass = &state_.scheduled;
  // A sweep continues while a reconcile waits for a drive.
  if (state_.requested.is_active() && (pass == nullptr || shards_.is_whole()))
    pass = &state_.requested;
  Result<void> result;
  if (pass == nullptr) {
    page_at_ = kNever;
  } else if (page_at_ == kNever || now >= page_at_) {
    page_at_ = kNever;
    result = co_await advance(pass);
  }
  if (!result && !last_error() && !is_stopping() && result.error().code != ErrorCode::Unavailable)
    telemetry::log_warn("failed to audit shards; retrying",
                        {{"error", result.error().to_string()}});
  if (is_dirty_ && (pass == nullptr || is_stopping() || env_.clock.now() >= save_at_))
    co_await save();
  co_return result;
}

Instant Audit::next_run(Instant now) {
  Instant next = PeriodicTask::next_run(now);
  if (last_error()) return next;
  for (const Instant due : {sweep_at_, reconcile_at_, repeat_at_}) {
    if (due > now) next = std::min(next, due);
  }
  return std::min(next, page_at_);
}

Task<void> Audit::load() {
  state_.swept_ms = state_.reconciled_ms = wall_ms();
  is_dirty_ = true;
  if (!options_.state_path.empty()) {
    const auto bytes = co_await read_file(env_.files, options_.state_path, kAuditStateMaxBytes);
    auto stored = bytes ? decode_audit_state(*bytes) : Result<AuditState>{bytes.error()};
    if (stored) {
      state_ = *std::move(stored);
      is_dirty_ = false;
    } else if (stored.error().code != ErrorCode::NotFound) {
      telemetry::log_warn("failed to read the audit's progress; passes restart",
                          {{"error", stored.error().to_string()}});
    }
  }
  const Instant now = env_.clock.now();
  sweep_at_ = now + time_until_due(wall_ms() - state_.swept_ms, options_.sweep_interval);
  reconcile_at_ =
      now + time_until_due(wall_ms() - state_.reconciled_ms, options_.reconcile_interval);
  if (state_.scheduled.is_active() && !state_.scheduled.is_urgent)
    resume_at_ = std::min({now + kAuditStartDelay, sweep_at_, reconcile_at_});
  save_at_ = now + kAuditSaveInterval;
  is_loaded_ = true;
}

// Order of writes: a page's reports and deletes are durable before its cursor is. A failure, as on
// a full disk, must not stop the audit.
Task<void> Audit::save() {
  is_dirty_ = false;
  save_at_ = env_.clock.now() + kAuditSaveInterval;
  if (options_.state_path.empty()) co_return;
  Buffer bytes = Buffer::take(encode_audit_state(state_));
  const auto saved = co_await write_file_durably(env_.files, options_.state_path, std::move(bytes));
  if (!saved)
    telemetry::log_warn("failed to store the audit's progress",
                        {{"error", saved.error().to_string()}});
}

Task<Result<void>> Audit::poll_requests() {
  std::string prefix = kRequestCounterPrefix;
  std::string after;
  PREDA_CO_TRY(
      const meta::SettingPage page,
      co_await meta_.list_settings(std::move(prefix), std::move(after), kRequestCountersMax,
                                   env_.clock.now() + kAuditQueryTimeout));
  poll_at_ = env_.clock.now() + kAuditPollInterval / 2;
  const auto is_new = [&page](const std::string& name, std::uint64_t& seen) {
    std::uint64_t count = 0;
    for (const auto& [each, text] : page.settings) {
      if (each == name) count = meta::SettingCodec<std::uint64_t>::decode(text).value_or(0);
    }
    return std::exchange(seen, count) != count && count != 0;
  };
  if (is_new(kReconcileRequests.key(), state_.reconcile_requests))
    request("requested by an operator");
  if (state_.scheduled.is_urgent) co_return Result<void>{};  // a further request waits for its end
  std::uint64_t sweeps = state_.sweep_requests;
  if (is_new(kSweepRequests.key(meta::settings::id_of(options_.self)), sweeps)) {
    // A scheduled reconcile keeps its cursor, and ends at full speed before the sweep starts.
    if (!state_.scheduled.finds_missing) {
      state_.scheduled = {.deletes_orphans = true};
      state_.sweep_requests = sweeps;
    }
    state_.scheduled.is_urgent = true;
    prepared_ = nullptr;
    resume_at_ = page_at_ = env_.clock.now();
    is_dirty_ = true;
  } else {
    state_.sweep_requests = sweeps;
  }
  co_return Result<void>{};
}

// A pass that restarts for another reason still covers the request of the stored token.
void Audit::start_requested() {
  for (std::string& token : std::exchange(requests_, {})) {
    page_at_ = env_.clock.now();
    if (!token.empty() && token == state_.token && state_.requested.is_urgent) continue;
    if (!token.empty()) state_.token = std::move(token);
    state_.requested = {.finds_missing = true, .is_urgent = true};
    prepared_ = nullptr;
    is_dirty_ = true;
  }
  if (env_.clock.now() >= repeat_at_) state_.requested.finds_missing = true;
}

void Audit::start_scheduled() {
  const Instant now = env_.clock.now();
  if (state_.scheduled.is_active() || now < std::min(sweep_at_, reconcile_at_)) return;
  const bool reconciles = now >= reconcile_at_ && shards_.is_whole();
  if ((!reconciles && now < sweep_at_) || current_window() == AuditWindow::closed) return;
  state_.scheduled = {.finds_missing = reconciles, .deletes_orphans = now >= sweep_at_};
}

// Idle disks are read only in the daily burst, unless an operator has chosen short intervals, or
// the bursts have not sufficed.
AuditWindow Audit::current_window() const {
  if (std::min(options_.sweep_interval, options_.reconcile_interval) <= kRestingIntervalMin ||
      !shards_.has_resting_drive())
    return AuditWindow::open;
  const Instant now = env_.clock.now();
  if (next_burst(env_.clock, now - kAuditBurstLength) <= now) return AuditWindow::burst;
  const std::int64_t due_ms = std::min(state_.swept_ms + options_.sweep_interval / 1ms,
                                       state_.reconciled_ms + options_.reconcile_interval / 1ms);
  const bool is_overdue = wall_ms() - due_ms > std::max(options_.spread, kBurstIntervalMax) / 1ms;
  return is_overdue ? AuditWindow::open : AuditWindow::closed;
}

// Reads what a pass needs when it starts or resumes.
Task<Result<void>> Audit::prepare(AuditPass* pass) {
  prepared_ = nullptr;
  scan_.reset();
  const Instant deadline = env_.clock.now() + kAuditQueryTimeout;
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline));
  layout_count_ = topology.layout_count;
  if (pass->deletes_orphans) {
    std::vector<std::string> none;
    PREDA_CO_TRY(const auto named, co_await meta_.layouts_of(std::move(none), deadline));
    status_.sweep.is_off = named.is_sweep_off;
    if (pass->after.empty()) status_.sweep.unnamed_young = 0;
  }
  prepared_ = pass;
  co_return Result<void>{};
}

Task<Result<void>> Audit::advance(AuditPass* pass) {
  if (prepared_ != pass) {
    PREDA_CO_CHECK(co_await prepare(pass));
  }
  const Instant started = env_.clock.now();
  if (pass->deletes_orphans && status_.sweep.is_off) {
    pass->deletes_orphans = false;
    state_.swept_ms = wall_ms();
    sweep_at_ = started + options_.sweep_interval;
  }
  // A long outage must not hold up the sweep. The reconcile stays due, and starts again later.
  if (pass == &state_.scheduled && !shards_.is_whole() && started >= save_at_ + kDriveWaitMax)
    pass->finds_missing = false;
  if (pass->is_active()) {
    // The marks can miss the revert of a machine with its memory. A sweep reads the same rows as a
    // reconcile, so it queues missing shards too, unless that could block it.
    const bool is_reconcile = pass->finds_missing;
    const Instant reconciled_at = reconcile_at_ - options_.reconcile_interval;
    AuditPass step = *pass;
    if (started >= reconciled_at + kRecentReconcileAge && shards_.is_whole() && !last_error())
      step.finds_missing = true;
    PREDA_CO_TRY(*pass, co_await scan_.advance(step));
    pass->finds_missing = is_reconcile;
    is_dirty_ = true;
  }
  page_at_ = env_.clock.now();
  if (pass->after.empty() || !pass->is_active()) {
    finish(*pass);
  } else {
    page_at_ += pause_after(*pass, page_at_ - started);
  }
  co_return Result<void>{};
}

void Audit::finish(AuditPass& pass) {
  const AuditPass done = std::exchange(pass, {});
  const Instant now = env_.clock.now();
  prepared_ = nullptr;
  if (done.deletes_orphans) {
    if (!status_.sweep.is_off) ++status_.sweep.passes;
    state_.swept_ms = wall_ms();
    sweep_at_ = now + options_.sweep_interval;
    const std::uint64_t count = status_.sweep.removed - removed_before_;
    removed_before_ = status_.sweep.removed;
    if (count > 0) telemetry::log_info("deleted orphaned shards", {{"count", count}});
    if (!done.finds_missing && done.shards_missing > 0)
      telemetry::log_warn("queued missing shards for repair", {{"count", done.shards_missing}});
  }
  if (!done.finds_missing) return;
  ReconcileStatus& reconcile = status_.reconcile;
  ++reconcile.passes;
  reconcile.chunks_compared = reconcile.chunks_expected = done.chunks_compared;
  reconcile.shards_missing = done.shards_missing;
  state_.reconciled_ms = wall_ms();
  reconcile_at_ = now + options_.reconcile_interval;
  telemetry::log_info("reconciled",
                      {{"chunks", done.chunks_compared}, {"missing_shards", done.shards_missing}});
  if (&pass != &state_.requested || !requests_.empty()) return;
  state_.token.clear();
  repeat_at_ = kNever;
  if (next_repeat_ < options_.again_after.size())
    repeat_at_ = now + options_.again_after[next_repeat_++];
  if (done.is_urgent && !is_stopping() && on_done) on_done();
}

// At full speed, the pause follows the page's duration, so the pass yields to busy metadata.
Duration Audit::pause_after(const AuditPass& pass, Duration page_time) const {
  const Duration one_per_second = std::chrono::seconds{options_.page_size};
  const Duration repeat_pause = one_per_second / kRepeatLayoutsPerSecond;
  if (pass.is_urgent || current_window() == AuditWindow::burst)
    return std::min(page_time / 2, repeat_pause);
  if (&pass == &state_.requested) return repeat_pause;
  const auto pages = static_cast<std::int64_t>(layout_count_ / options_.page_size + 1);
  const Duration share = std::min(std::min(options_.spread, options_.reconcile_interval) / pages,
                                  one_per_second / options_.layouts_per_second_min);
  return std::max(share - page_time, page_time / 2);
}

Task<Result<void>> request_reconcile(meta::SettingsService& meta, Instant deadline) {
  co_return co_await kReconcileRequests.update(meta, kIncrement, deadline);
}

Task<Result<void>> request_sweep(meta::SettingsService& meta, NodeId node, Instant deadline) {
  co_return co_await kSweepRequests.update(meta, kIncrement, deadline, meta::settings::id_of(node));
}

}  // namespace predastore::repair
