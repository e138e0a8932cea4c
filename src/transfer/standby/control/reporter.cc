#include "standby/control/reporter.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "standby/mirror/revoked_keys.h"

namespace predastore::standby {
namespace {

constexpr Duration kReportTimeout = 20s;
constexpr Duration kEndReportTimeout = 2s;
constexpr copy::SourceOptions kReportOptions{.connections_max = 1, .retry_timeout = 1s};

// The start reports to a Predastore source before the follower has stored the kind of the source.
bool may_be_listed(const Snapshot& snapshot) {
  return snapshot.state.has_feed || snapshot.state.generation == 0;
}

Task<Result<void>> send_report(Clock& clock, meta::MetaService& meta, Origin& origin,
                               const Snapshot& snapshot, Condition condition) {
  const Instant deadline =
      clock.now() + (condition == Condition::ended ? kEndReportTimeout : kReportTimeout);
  PREDA_CO_TRY(const auto cluster, co_await meta.cluster_state(deadline));
  PREDA_CO_TRY(const auto notes, co_await fetch_mirror_notes(&meta, deadline, "access/identities"));
  const Report report{to_hex(cluster.cluster_id.bytes),
                      snapshot.spec->started_ms,
                      condition,
                      snapshot.complete_until_ms(),
                      snapshot.spec->is_paused_by_rollback(),
                      has_revocation_note(notes)};
  const Clock::TimerId timer = clock.call_at(deadline, [&origin] { origin.stop(); });
  const Result<void> sent = co_await origin.send_report(encode_json(report));
  clock.cancel(timer);
  co_return sent;
}

}  // namespace

Reporter::Reporter(Environment env, copy::OrderSender::Parts workers,
                   std::function<bool()> is_leader)
    : PeriodicTask(env.clock, {.name = "standby-contact", .interval = SilenceDetector::kInterval}),
      env_(env),
      meta_(workers.meta),
      sender_(env, workers),
      is_leader_(std::move(is_leader)) {}

void Reporter::stop() {
  PeriodicTask::stop();
  if (origin_ != nullptr) origin_->stop();
}

Task<Result<void>> Reporter::run_once() {
  const Instant deadline = env_.clock.now() + SilenceDetector::kInterval;
  PREDA_CO_CHECK(co_await detector_.check(&meta_, deadline));
  PREDA_CO_TRY(const auto spec, co_await kSpecDocument.get(meta_, deadline));
  if (!spec) {
    reported_ = Condition::ended;
    co_return Result<void>{};
  }
  PREDA_CO_TRY(const Snapshot snapshot, co_await fetch_snapshot(&meta_, &env_.clock, deadline));
  const Condition condition = snapshot.condition();
  const std::uint64_t rollback = snapshot.spec ? snapshot.spec->rollback_generation : 0;
  const bool is_due =
      condition != reported_ || rollback != reported_rollback_ || env_.clock.now() >= due_;
  if (!snapshot.spec || !may_be_listed(snapshot) || !is_due || is_stopping())
    co_return Result<void>{};
  // An orderly end has its own report.
  const OperationKind pending = snapshot.spec->operation.value_or(Operation{}).kind;
  const bool is_ending = pending == OperationKind::promote || pending == OperationKind::stop;
  if (is_ending && condition != Condition::failing) co_return Result<void>{};
  PREDA_CO_CHECK(co_await sender_.refresh());
  if (is_stopping()) co_return Result<void>{};
  copy::SourceOptions options = kReportOptions;
  options.relay = sender_.relay();
  PREDA_CO_TRY(origin_, make_origin(env_, snapshot.spec->source, options));
  // The follower reports an unreachable source.
  const Result<void> sent = co_await send_report(env_.clock, meta_, *origin_, snapshot, condition);
  origin_.reset();
  reported_ = condition;
  reported_rollback_ = rollback;
  if (sent) backoff_.reset();
  due_ = env_.clock.now() + (sent ? kReportInterval : backoff_.next());
  co_return Result<void>{};
}

Task<Result<void>> report_end(Environment env, meta::MetaService* meta, const Snapshot* snapshot) {
  if (!may_be_listed(*snapshot)) co_return Result<void>{};
  PREDA_CO_TRY(const auto origin, make_origin(env, snapshot->spec->source, kReportOptions));
  co_return co_await send_report(env.clock, *meta, *origin, *snapshot, Condition::ended);
}

}  // namespace predastore::standby
