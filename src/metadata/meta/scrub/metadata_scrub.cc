#include "meta/scrub/metadata_scrub.h"

#include <algorithm>
#include <utility>

#include "telemetry/log.h"

namespace predastore::meta {
namespace {

constexpr const char* kScrubFile = "/scrub";
constexpr std::size_t kScrubFileMaxBytes = 64u << 10;
constexpr Duration kFirstPassDelay = 1h;  // a node has more urgent work after its start
constexpr Duration kScrubRetryDelay = 1min;
constexpr Duration kScrubSaveInterval = 1min;
// The scrub works for one part in 32 of the time. Unlike a rate, a share suits any disk.
constexpr int kPausesPerStep = 31;
constexpr int kPausesWithClients = 99;    // a write waits for several voters, which all scrub
constexpr Duration kScrubPauseMax = 30s;  // a step may have been suspended with its process
constexpr Duration kRecheckInterval = 10s;
constexpr Duration kBusyAfterClient = 3s;

}  // namespace

MetadataScrub::MetadataScrub(Environment env, Options options, StateComparison::Parts parts)
    : PeriodicTask(env.clock, {.name = "metadata scrub", .interval = 1s, .runs_at_start = true}),
      env_(env),
      options_(std::move(options)),
      state_(parts.state),
      replica_(parts.replica),
      comparison_(env, parts, *this),
      started_at_(env.clock.now()) {
  // The node reads its state before this task runs.
  state_.damage_record().set_irreplaceable(is_irreplaceable());
}

void MetadataScrub::request_pass() {
  is_requested_ = !progress_.has_priority;
  if (comparison_.is_coordinator() && !std::exchange(has_comparison_priority_, true)) {
    comparison_.request_pass();
    compare_at_ = {};
  }
  wake();
}

std::optional<MetadataIntegrity> MetadataScrub::status() const {
  MetadataIntegrity status{.damage = state_.damage_record().damage(),
                           .fault = state_.damage_record().recent_fault()};
  if (!has_replica()) return status.fault ? std::optional{status} : std::nullopt;
  status.has_priority = is_requested_ || progress_.has_priority || has_comparison_priority_;
  status.is_scrubbing = status.has_priority || progress_.is_running || is_comparing_;
  status.has_failed = failure_.has_value();
  status.problem = failure_ ? failure_ : comparison_problem_;
  status.last_findings = progress_.last_findings;
  std::chrono::seconds age = pass_age(env_.clock, progress_.completed_ms);
  if (progress_.completed_ms) status.age_seconds = static_cast<std::uint64_t>(age.count());
  if (comparison_.is_coordinator()) {
    const ComparisonRecord& compared = comparison_.progress();
    status.difference = compared.difference ? compared.difference : compared.last_difference;
    if (comparison_problem_) age = std::max(age, pass_age(env_.clock, compared.completed_ms));
  }
  status.is_overdue = options_.period > Duration::zero() &&
                      env_.clock.now() - started_at_ > options_.period + kFirstPassDelay &&
                      age > 2 * options_.period;
  return status;
}

Task<Result<void>> MetadataScrub::run_once() {
  if (!std::exchange(is_loaded_, true)) co_await load();
  state_.damage_record().set_irreplaceable(is_irreplaceable());
  co_await state_.damage_record().save();
  co_await comparison_.release_abandoned_range();
  if (!comparison_.is_coordinator()) {
    is_comparing_ = has_comparison_priority_ = false;
    comparison_problem_.reset();
    compare_at_ = {};
  }
  if (!has_replica()) {
    is_requested_ = progress_.is_running = progress_.has_priority = false;
    failure_.reset();
    co_return Result<void>{};
  }
  co_await recheck_if_stuck();
  start_pass_if_due();
  co_await save_if_due();
  const Instant began = env_.clock.now();
  if (options_.has_clients()) busy_until_ = began + kBusyAfterClient;
  if (began < next_step(began)) co_return Result<void>{};
  if (progress_.is_running) {
    co_await verify_next_file();
  } else if (began >= compare_at_ && comparison_.is_coordinator()) {
    co_await compare();
    if (!is_comparing_) co_return Result<void>{};
  }
  stepped_at_ = env_.clock.now();
  step_duration_ = stepped_at_ - began;
  co_return Result<void>{};
}

// The current load decides, so a pause becomes shorter when the clients leave.
Instant MetadataScrub::next_step(Instant now) const {
  int pauses = progress_.has_priority || has_comparison_priority_ ? 1 : kPausesPerStep;
  if (now < busy_until_) pauses = kPausesWithClients;
  return stepped_at_ + std::min<Duration>(step_duration_ * pauses, kScrubPauseMax);
}

Instant MetadataScrub::next_run(Instant now) {
  const Instant beat = PeriodicTask::next_run(now);
  if (!progress_.is_running && !is_comparing_ && !has_comparison_priority_) return beat;
  return std::min(beat, std::max<Instant>(next_step(now), now + 1ms));
}

bool MetadataScrub::is_irreplaceable() const {
  const raft::GroupStatus group = replica_.group();
  const auto is_other_voter = [&group](const raft::MemberStatus& each) {
    return each.member.is_voter && each.member.id != group.self;
  };
  return !group.members.empty() && std::ranges::none_of(group.members, is_other_voter) &&
         !options_.has_standby_copy();
}

std::optional<std::chrono::seconds> MetadataScrub::active_period() const {
  if (options_.period == Duration::zero() || env_.clock.now() < started_at_ + kFirstPassDelay)
    return std::nullopt;
  return options_.period;
}

// An outage of shared storage gives all voters read errors. A new state is preferred if one is
// available, because a weak sector can also be readable at times.
Task<void> MetadataScrub::recheck_if_stuck() {
  const std::optional<MetadataDamage> damage = state_.damage_record().damage();
  const Instant began = env_.clock.now();
  if (!damage || began < recheck_at_) co_return;
  if (!damage->is_tolerated && !replica_.status().is_repair_blocked) co_return;
  co_await state_.recheck_read_error();
  recheck_at_ = began + kRecheckInterval + (env_.clock.now() - began) * kPausesPerStep;
}

void MetadataScrub::start_pass_if_due() {
  if (!progress_.has_priority && state_.take_suspicion()) is_requested_ = true;
  const std::optional<std::chrono::seconds> period = active_period();
  const bool is_old = period && pass_age(env_.clock, progress_.completed_ms) >= *period;
  const bool is_due = failure_ ? env_.clock.now() >= retry_at_ : is_old;
  if (!is_requested_ && (progress_.is_running || !is_due)) return;
  progress_.is_running = true;
  progress_.has_priority = std::exchange(is_requested_, false);
  progress_.last_file.clear();
  pass_ = {};
  step_duration_ = {};
  save_at_ = env_.clock.now();
}

// Later files are left to the next pass: their data is new, or compaction has just verified it.
Task<void> MetadataScrub::list_files() {
  pass_.is_listed = true;
  auto listed = co_await state_.live_files();
  if (listed)
    pass_.files = *std::move(listed);
  else if (!state_.damage())
    pass_.failure = listed.error().detail;
  std::erase_if(pass_.files,
                [this](const std::string& path) { return path <= progress_.last_file; });
  std::ranges::sort(pass_.files, std::greater{});
}

Task<void> MetadataScrub::verify_next_file() {
  if (!pass_.is_listed) co_await list_files();
  if (state_.damage()) {  // the whole state is being replaced
    pass_.files.clear();
    pass_.findings = std::max<std::uint64_t>(pass_.findings, 1);
  }
  if (pass_.files.empty()) {
    co_await verify_log();
    co_return;
  }
  const std::string path = std::move(pass_.files.back());
  pass_.files.pop_back();
  const Result<bool> is_intact = co_await state_.verify_file(path);
  if (!is_intact)
    pass_.failure = is_intact.error().detail;
  else if (!*is_intact)
    ++pass_.findings;
  if (!pass_.failure && pass_.findings == 0) progress_.last_file = path;
  save_at_ = std::min(save_at_, env_.clock.now() + kScrubSaveInterval);
}

Task<void> MetadataScrub::verify_log() {
  const Result<raft::LogCheck> step = co_await replica_.verify_log(pass_.log_cursor);
  pass_.log_cursor = step ? step->next_cursor : 0;
  if (!step && step.error().code == ErrorCode::Corruption) {
    ++pass_.findings;
    state_.damage_record().note_fault({.detail = step.error().detail});
    co_await state_.damage_record().save();
    if (is_irreplaceable())
      pass_.failure = step.error().detail + ". Stop the node and run `predastore recover`";
  } else if (!step) {
    pass_.failure = step.error().detail;
  } else if (const std::string& path = step->repaired_file; !path.empty()) {
    ++pass_.findings;
    state_.damage_record().note_fault({path, path + " was damaged, and has been rewritten"});
  }
  if (pass_.log_cursor != 0 || is_stopping()) co_return;
  end_pass();
  co_await save_if_due();
}

void MetadataScrub::end_pass() {
  progress_.is_running = progress_.has_priority = false;
  save_at_ = env_.clock.now();
  if (!pass_.failure) {
    progress_.completed_ms = env_.clock.wall_now().time_since_epoch().count();
    progress_.last_findings = pass_.findings;
    telemetry::log_info("verified the metadata files",
                        {{"directory", options_.directory}, {"findings", pass_.findings}});
  } else if (pass_.failure != failure_) {
    telemetry::log_error("failed to scrub the metadata", {{"directory", options_.directory},
                                                          {"error", pass_.failure.value_or("")}});
  }
  failure_ = pass_.failure;
  retry_at_ = env_.clock.now() + kScrubRetryDelay;
}

Task<void> MetadataScrub::compare() {
  const Result<bool> has_more = co_await comparison_.step(active_period());
  is_comparing_ = has_more && *has_more;
  comparison_problem_.reset();
  if (!has_more)
    comparison_problem_ = "waiting to compare the replicas: " + has_more.error().detail;
  if (is_comparing_) co_return;
  has_comparison_priority_ = false;
  compare_at_ = env_.clock.now() + kScrubRetryDelay;
}

// A lost or stale record only repeats work, so neither function reports errors.
Task<void> MetadataScrub::load() {
  const auto bytes =
      co_await read_file(env_.files, options_.directory + kScrubFile, kScrubFileMaxBytes);
  if (!bytes || !decode_json(bytes->text(), progress_)) progress_ = {};
  progress_.has_priority = progress_.has_priority && progress_.is_running;
}

Task<void> MetadataScrub::save_if_due() {
  if (env_.clock.now() < save_at_) co_return;
  save_at_ = kNever;
  Buffer bytes = Buffer::take(encode_json(progress_));
  (void)co_await write_file_durably(env_.files, options_.directory + kScrubFile, std::move(bytes));
}

}  // namespace predastore::meta
