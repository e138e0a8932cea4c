#include "jobs/job_pass.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "telemetry/log.h"

namespace predastore::jobs {
namespace {

constexpr std::size_t kDamagedNamesMax = 5;
constexpr std::string_view kWaitingPrefix = "waiting: ";

}  // namespace

Setback setback_of(const Error& error) {
  switch (error.code) {
    case ErrorCode::Cancelled: return Setback::cancelled;
    case ErrorCode::NotFound:
    case ErrorCode::Conflict:
    case ErrorCode::StaleEpoch: return Setback::overtaken;
    case ErrorCode::Unavailable:
    case ErrorCode::TimedOut:
    case ErrorCode::NotLeader:
    case ErrorCode::NoSpace: return Setback::waiting;
    case ErrorCode::Corruption: return Setback::damaged;
    default: return Setback::failed;
  }
}

std::string waiting_text(std::string_view reason) {
  return std::string{kWaitingPrefix}.append(reason);
}

bool is_waiting(const JobProgress& progress) { return progress.detail.starts_with(kWaitingPrefix); }

void JobPass::note(JobProgress& progress, const std::string& name, const Error& error) {
  note(progress, name, error, setback_of(error));
}

void JobPass::note(JobProgress& progress, const std::string& name, const Error& error,
                   Setback setback) {
  progress.clean_under.clear();
  switch (setback) {
    case Setback::cancelled: return;
    case Setback::overtaken: ++overtaken; return;
    case Setback::waiting:
      ++waiting;
      progress.detail = waiting_text(fmt::format("{} ({})", error.detail, name));
      return;
    case Setback::damaged:
      ++damaged;
      if (damaged_names.size() < kDamagedNamesMax) damaged_names.push_back(name);
      telemetry::log_error("skipped a damaged object in a job",
                           {{"object", name}, {"error", error.to_string()}});
      break;
    case Setback::failed:
      if (++failed == 1)
        telemetry::log_warn("failed to process an item of a job",
                            {{"item", name}, {"error", error.to_string()}});
      break;
  }
  ++progress.errors;
  // What the job waits for is more useful while it runs, and the summary names the damage.
  if (waiting == 0) progress.detail = name + ": " + error.to_string();
}

void begin_pass(JobProgress& progress, std::string conditions) {
  if (progress.cursor.empty()) {
    progress.clean_under = std::move(conditions);
  } else if (progress.clean_under != conditions) {
    progress.clean_under.clear();
  }
}

void JobPass::advance(JobProgress& progress, std::string cursor) const {
  progress.cursor = std::move(cursor);
  if (changed + failed + overtaken + waiting + damaged > 0) progress.clean_under.clear();
}

Error JobPass::summary(const JobProgress& progress, const char* failure) const {
  std::string text = fmt::format("{} {}", failed + damaged, failure);
  const std::size_t plural_at = text.find("s ");
  if (failed + damaged == 1 && plural_at != std::string::npos) text.erase(plural_at, 1);
  if (damaged > 0)
    text += fmt::format("; damaged: {}{}", fmt::join(damaged_names, ", "),
                        damaged > damaged_names.size() ? " and more; see the leader's log" : "");
  if (failed > 0) text += "; last error: " + progress.detail;
  return make_error(ErrorCode::Internal, std::move(text));
}

}  // namespace predastore::jobs
