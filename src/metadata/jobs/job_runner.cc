#include "jobs/job_runner.h"

#include <algorithm>

#include "env/backoff.h"
#include "meta/settings.h"
#include "telemetry/log.h"

namespace predastore::jobs {
namespace {

// Another try, a little later, may do.
bool is_passing(ErrorCode code) {
  return code == ErrorCode::Unavailable || code == ErrorCode::TimedOut ||
         code == ErrorCode::StaleEpoch || code == ErrorCode::Conflict ||
         code == ErrorCode::NotLeader;
}

constexpr std::size_t kDetailMaxBytes = 500;
// Passes in a row that only met concurrent changes, before the job slows down.
constexpr std::uint32_t kQuickPassesMax = 8;
constexpr Duration kOvertakenDelay = 1s;

}  // namespace

// ---- one claim

bool JobControl::is_stopped() const {
  return is_lost_ || runner_.is_stopping() || !runner_.is_active_();
}

bool JobControl::has_clients() const { return runner_.throttle_.has_clients(); }

Task<Result<void>> JobControl::step(std::uint64_t bytes) {
  if (!is_stopped() && bytes > 0) co_await runner_.throttle_.pass(bytes);
  if (is_stopped()) co_return make_error(ErrorCode::Cancelled, "this node no longer runs the job");
  const Instant now = runner_.env_.clock.now();
  if (now - reported_ < runner_.options_.report_interval) co_return Result<void>{};
  reported_ = now;
  const auto told = co_await report(JobState::running);
  // Without a leader there is nobody to tell; what is done is done all the same.
  if (!told && !is_passing(told.error().code)) co_return told;
  if (is_stopped()) co_return make_error(ErrorCode::Cancelled, "this node no longer runs the job");
  co_return Result<void>{};
}

Task<Result<void>> JobControl::wait(Duration duration) {
  const Instant until = runner_.env_.clock.now() + duration;
  while (runner_.env_.clock.now() < until) {
    PREDA_CO_CHECK(co_await step(0));
    const Instant look =
        std::min(until, runner_.env_.clock.now() + runner_.options_.report_interval);
    (void)co_await runner_.sleep_until(look);
  }
  co_return Result<void>{};
}

Task<Result<void>> JobControl::repeat(JobPassOptions options,
                                      std::function<Task<Result<JobPass>>()> pass) {
  std::uint32_t futile = 0;
  std::uint32_t overtaken_passes = 0;
  Backoff waiting{options.delay, std::max(options.delay, options.delay_max)};
  for (;;) {
    const bool is_resumed = !progress().cursor.empty();
    if (!is_resumed) progress().items_seen = 0;
    PREDA_CO_TRY(const JobPass done, co_await pass());
    const bool is_whole = !is_resumed || !progress().clean_under.empty();
    progress().cursor.clear();
    progress().clean_under.clear();
    if (done.waiting == 0 && is_waiting(progress())) progress().detail.clear();
    if (done.changed > 0) futile = overtaken_passes = 0;
    if (done.changed > 0 || done.waiting == 0) waiting.reset();
    if (done.waiting > 0) {
      // Items that are still to do do not count as progress.
      progress().items_seen -= std::min(progress().items_seen, done.waiting);
      PREDA_CO_CHECK(co_await wait(waiting.next()));
    } else if (done.failed > 0) {
      if (done.changed == 0 && ++futile == options.futile_max)
        co_return done.summary(progress(), options.failure);
      PREDA_CO_CHECK(co_await wait(options.delay));
    } else if (done.changed == 0 && done.overtaken > 0) {
      if (++overtaken_passes <= kQuickPassesMax) continue;
      progress().detail = waiting_text(std::to_string(done.overtaken) + " items keep changing");
      PREDA_CO_CHECK(co_await wait(kOvertakenDelay));
    } else if (done.changed == 0 && is_whole) {
      if (done.damaged > 0) co_return done.summary(progress(), options.failure);
      progress().detail.clear();
      co_return Result<void>{};
    }
  }
}

Task<Result<void>> JobControl::report(JobState state) {
  JobProgress progress = job_.progress;
  if (progress.detail.size() > kDetailMaxBytes) progress.detail.resize(kDetailMaxBytes);
  auto answer = co_await runner_.meta_.report_job(job_.id, job_.claim, state, std::move(progress),
                                                  runner_.call_deadline());
  if (answer) {
    if (answer->state != JobState::running) is_lost_ = true;
    co_return Result<void>{};
  }
  if (answer.error().code == ErrorCode::Conflict || answer.error().code == ErrorCode::NotFound) {
    is_lost_ = true;
    co_return Result<void>{};
  }
  co_return answer.error();
}

// ---- the runner

JobRunner::JobRunner(Environment env, JobRunnerOptions options, meta::MetaService& meta,
                     std::function<bool()> is_active, Throttle::Load load)
    : PeriodicTask(env.clock, {"jobs", options.look_interval, true}),
      env_(env),
      options_(options),
      meta_(meta),
      is_active_(std::move(is_active)),
      throttle_(env, *this, options.bytes_per_second, std::move(load)),
      tasks_(env.executor, env.clock) {}

void JobRunner::handle(JobKind kind, Work work) {
  PREDA_ASSERT(!works_.contains(kind));
  works_[kind] = std::move(work);
}

Task<void> JobRunner::run() {
  co_await PeriodicTask::run();
  (void)co_await tasks_.join();
}

Task<Result<void>> JobRunner::run_once() {
  if (!is_active_()) {
    failed_.clear();
    co_return Result<void>{};
  }
  PREDA_CO_TRY(const auto jobs, co_await meta_.jobs(call_deadline()));
  bool is_any = false;
  for (const JobRecord& job : jobs) {
    if (job.state == JobState::failed && works_.contains(job.kind)) co_await try_again(job);
    if (job.state != JobState::running || !works_.contains(job.kind)) continue;
    is_any = true;
    if (running_.emplace(job.kind, job.argument).second) tasks_.spawn(run_job(job));
  }
  if (!is_any) co_return Result<void>{};
  PREDA_CO_TRY(const auto rate, co_await meta::settings::kJobRate.get(meta_, call_deadline()));
  throttle_.set_rate(rate.value_or(options_.bytes_per_second));
  co_return Result<void>{};
}

// Whether it may run again is decided when the command is applied.
Task<void> JobRunner::try_again(const JobRecord& job) {
  const Instant now = env_.clock.now();
  Failed& failed = failed_[job.id];
  if (failed.claim != job.claim) {
    failed.claim = job.claim;
    failed.delay = Backoff{options_.again_min, options_.again_max, failed.delay}.next();
    failed.next_try = now + failed.delay;
  }
  if (now < failed.next_try) co_return;
  failed.next_try = now + options_.again_max;
  (void)co_await meta_.set_job_state(job.id, JobState::running, call_deadline());
}

Task<Result<JobRecord>> JobRunner::claim(const JobRecord& job) {
  co_return co_await meta_.claim_job(job.id, job.claim, options_.self, call_deadline());
}

Task<void> JobRunner::run_job(JobRecord job) {
  const JobId id = job.id;
  auto claimed = co_await claim(job);
  if (!claimed) {
    running_.erase({job.kind, job.argument});
    co_return;
  }
  JobControl control{*this, std::move(*claimed)};
  control.reported_ = env_.clock.now();
  telemetry::log_info("started work on a job",
                      {{"job", id.value()}, {"claim", control.job().claim}});
  const Work& work = works_.at(control.job().kind);
  const auto result = co_await work(&control);
  if (!control.is_lost_) {
    JobState state = JobState::running;
    if (result) {
      state = JobState::done;
    } else if (result.error().code != ErrorCode::Cancelled) {
      // JobControl::repeat() reports failed items as Internal, which would mislead an operator.
      const Error& error = result.error();
      control.progress().detail =
          error.code == ErrorCode::Internal ? error.detail : error.to_string();
      if (!is_passing(result.error().code)) state = JobState::failed;
    }
    (void)co_await control.report(state);
    telemetry::log_info("stopped work on a job",
                        {{"job", id.value()},
                         {"state", static_cast<int>(state)},
                         {"items", control.progress().items_done},
                         {"bytes", control.progress().bytes_done},
                         {"detail", result ? std::string{} : result.error().to_string()}});
    if (!result && is_passing(result.error().code)) {
      (void)co_await sleep_for(options_.retry_delay);
    }
  }
  running_.erase({job.kind, job.argument});
}

}  // namespace predastore::jobs
