#include "repair/drives/exact_marks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/text.h"
#include "meta/client/requests.h"
#include "telemetry/log.h"

namespace predastore::repair {
namespace {

constexpr Duration kMarksTimeout = 10s;

// Whether the metadata and the drives agree on which runs are open.
bool are_runs_recorded(const meta::pb::DriveMarks& marks, const std::vector<DriveRun>& runs) {
  std::set<std::pair<RunId, ShortDriveId>> recorded;
  std::set<std::pair<RunId, ShortDriveId>> open;
  for (const meta::pb::RunMark& row : marks.runs()) {
    if (row.ended_epoch() == 0) recorded.emplace(RunId{row.run()}, ShortDriveId{row.drive()});
  }
  for (const DriveRun& run : runs) {
    if (!run.has_ended) open.emplace(run.run, run.drive);
  }
  return marks.check().revision() > 0 && recorded == open;
}

std::uint64_t sum_of_marks(const meta::pb::DriveMarks& marks) {
  std::uint64_t sum = 0;
  for (const meta::pb::RunMark& row : marks.runs()) sum += row.mark();
  return sum;
}

NewShardCounts new_shard_counts(const meta::pb::DriveMarks& marks) {
  return {marks.check().logged(), marks.check().confirmed()};
}

}  // namespace

// The only place that lets a start skip the full check. Apply has compared the runs with the marks.
bool ExactMarks::needs_full_check(const meta::pb::DriveCheck& check) const {
  return check.completed() < check.requested() || !rolled_back_.empty() ||
         !drives_.unreconciled().empty();
}

Task<Result<void>> ExactMarks::update() {
  PREDA_CO_TRY(meta::pb::DriveMarks marks, co_await fetch_marks());
  if (note_rollbacks(marks)) running_.reset();
  co_await send_heartbeat(&marks);
  if (!drives_.is_whole()) co_return Result<void>{};
  if (is_reverted_ || !are_runs_recorded(marks, drives_.runs())) {
    const std::uint64_t lost = marks.check().lost();
    PREDA_CO_CHECK(co_await record_runs(marks.check().revision(), std::nullopt));
    PREDA_CO_TRY(marks, co_await fetch_marks());
    // The status shows an unreconciled drive anyway, and the first check follows no loss.
    if (lost != 0 && lost != marks.check().lost() && drives_.unreconciled().empty())
      is_verified_ = false;
    if (is_reverted_ || !are_runs_recorded(marks, drives_.runs()))
      co_return make_error(ErrorCode::Unavailable, "the drives are changing");
  }
  // A check that has passed a part of the shards does not cover a later loss.
  if (running_ &&
      (running_->lost != marks.check().lost() || running_->unreconciled != drives_.unreconciled()))
    running_.reset();
  const NewShardCounts log = new_shard_counts(marks);
  if (running_) {
    if (audit_.is_requested()) co_return co_await new_shards_.advance(log);
    const Check ended = *running_;
    if (marks.check().completed() < ended.number) {
      PREDA_CO_CHECK(co_await record_runs(marks.check().revision(), ended.number));
    }
    if (!ended.unreconciled.empty()) {
      PREDA_CO_CHECK(co_await drives_.mark_reconciled(ended.unreconciled));
    }
    running_.reset();
  } else if (needs_full_check(marks.check())) {
    co_return co_await start_check(marks.check());
  }
  rolled_back_.clear();
  PREDA_CO_CHECK(co_await new_shards_.advance(log));
  if (!new_shards_.has_backlog()) is_verified_ = true;
  co_return Result<void>{};
}

// The marks first rise to cover the shards that were stored without a receipt. So a rollback during
// or after the check cannot remove a shard that the check has seen.
Task<Result<void>> ExactMarks::start_check(meta::pb::DriveCheck check) {
  PREDA_CO_CHECK(co_await record_runs(check.revision(), std::nullopt));
  Check started{check.requested(), check.lost(), drives_.unreconciled()};
  std::string reason = "the marks of the drives do not cover all shards";
  if (!started.unreconciled.empty()) reason = "a drive was replaced, lost or offline";
  if (!rolled_back_.empty()) reason = "a drive was rolled back";
  std::string token;
  if (check.completed() < check.requested()) token = std::to_string(check.requested());
  audit_.request(std::move(reason), std::move(token), std::exchange(repeats_check_, false));
  running_ = std::move(started);
  co_return Result<void>{};
}

// True if another drive is behind a mark. The open run is behind only after the revert of a virtual
// machine with its memory, which apply cannot see.
bool ExactMarks::note_rollbacks(const meta::pb::DriveMarks& marks) {
  const std::size_t known_count = unreached_marks_.size();
  const std::vector<shard::DriveInfo> drives = drives_.drives();
  for (const DriveRun& open : drives_.runs()) {
    const auto drive = std::ranges::find(
        drives, open.drive, [](const shard::DriveInfo& each) { return shard::short_id(each.id); });
    if (open.has_ended || drive == drives.end()) continue;
    for (const meta::pb::RunMark& row : marks.runs()) {
      if (row.ended_epoch() != 0 || row.drive() != open.drive.value()) continue;
      const std::uint64_t reached =
          row.run() == open.run.value() ? open.sequence.value() : drive->opened_sequence;
      if (row.mark() <= reached) continue;
      if (!unreached_marks_.emplace(RunId{row.run()}, Sequence{row.mark()}).second) continue;
      rolled_back_.insert(drive->id);
      if (row.run() == open.run.value()) is_reverted_ = repeats_check_ = true;
      telemetry::log_error(
          "detected a rolled-back drive",
          {{"drive", to_hex(drive->id.span())}, {"sequence", reached}, {"was", row.mark()}});
    }
  }
  return unreached_marks_.size() > known_count;
}

Task<Result<meta::pb::DriveMarks>> ExactMarks::fetch_marks() {
  meta::pb::GetDriveMarks query;
  query.set_node(self_.value());
  PREDA_CO_TRY(meta::pb::DriveMarks marks,
               co_await meta_.fetch(std::move(query), env_.clock.now() + kMarksTimeout));
  const std::uint64_t revision = marks.check().revision();
  // The last command of the previous process may still commit.
  if (!revision_max_) revision_max_ = revision + 1;
  if (revision > *revision_max_) {
    telemetry::log_warn("detected that this machine was reverted to a snapshot with its memory",
                        {{"revision", *revision_max_}, {"was", revision}});
    revision_max_ = revision;
    is_reverted_ = repeats_check_ = true;
    is_verified_ = false;
  }
  const NewShardCounts log = new_shard_counts(marks);
  const bool has_gap = co_await new_shards_.detect_gap(log);
  if (has_gap) {
    telemetry::log_warn("detected that the data directory was reverted or replaced",
                        {{"confirmed_shards", log.confirmed}});
    is_reverted_ = true;
    is_verified_ = false;
  }
  co_return marks;
}

// A revert also undoes moves between drives, which the log of new shards omits. So the revision
// rises whenever the marks have. After a failure, the next update tries again.
Task<void> ExactMarks::send_heartbeat(meta::pb::DriveMarks* marks) {
  const std::uint64_t revision = marks->check().revision();
  const std::uint64_t sum = sum_of_marks(*marks);
  if (!mark_sum_) mark_sum_ = sum;
  // The runs cannot be listed yet, and a restart would forget the revert.
  const bool reports_revert = is_reverted_ && !drives_.is_whole();
  if (revision == 0 || (sum == *mark_sum_ && !reports_revert)) co_return;
  meta::pb::OpenDrives command;
  command.set_node(self_.value());
  command.set_revision(revision);
  command.set_is_heartbeat(true);
  command.set_is_reverted(reports_revert);
  revision_max_ = revision + 1;
  auto submitting = meta_.submit(std::move(command), env_.clock.now() + kMarksTimeout);
  const Result<void> sent = co_await std::move(submitting);
  if (!sent) co_return;
  mark_sum_ = sum;
  marks->mutable_check()->set_revision(revision + 1);
}

// Apply treats every run that is not listed as lost.
Task<Result<void>> ExactMarks::record_runs(std::uint64_t revision,
                                           std::optional<std::uint64_t> completed) {
  if (!drives_.is_whole())
    co_return make_error(ErrorCode::Unavailable, "a drive is offline or being opened");
  meta::pb::OpenDrives command;
  command.set_node(self_.value());
  command.set_revision(revision);
  command.set_completed(completed.value_or(0));
  command.set_is_reverted(is_reverted_);
  revision_max_ = revision + 1;
  if (revision == 0) command.set_first_check(env_.random.next_u64() / 2);
  for (const DriveRun& run : drives_.runs()) {
    meta::pb::ListedRun& listed = *command.add_runs();
    listed.set_run(run.run.value());
    listed.set_drive(run.drive.value());
    listed.set_sequence(run.sequence.value());
    listed.set_has_ended(run.has_ended);
  }
  auto submitting = meta_.submit(std::move(command), env_.clock.now() + kMarksTimeout);
  PREDA_CO_CHECK(co_await std::move(submitting));
  is_reverted_ = false;
  co_return Result<void>{};
}

}  // namespace predastore::repair
