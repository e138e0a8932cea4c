#include "node/startup/apply_file_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "admin/access/apply.h"
#include "env/blocking.h"
#include "node/node.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kApplyFileInterval = 5s;
constexpr Duration kApplyFileSettleTime = 1s;
constexpr Duration kRejectedFileRetry = 60s;

void log_declared_difference(const admin::api::AppliedChange& change) {
  std::vector<std::string> lines = change.details.value_or(std::vector<std::string>{});
  if (change.previews) lines.push_back("previews: " + encode_json(*change.previews));
  const std::string details = fmt::to_string(fmt::join(lines, "; "));
  if (change.action == "keep") {
    telemetry::log_warn("kept settings that the apply file omits",
                        {{"kind", change.kind}, {"name", change.name}, {"details", details}});
    return;
  }
  telemetry::log_info("applied a declared change", {{"action", change.action},
                                                    {"kind", change.kind},
                                                    {"name", change.name},
                                                    {"details", details}});
}

// Nobody reads the result of a reload, so deleting a bucket's last rule must stop that rule.
ApplyFile::Content with_removed_rules_disabled(admin::api::Manifest manifest,
                                               const ApplyFile& file) {
  for (const auto& [name, previous] : file.applied->buckets) {
    if (!previous.lifecycle || previous.lifecycle->empty()) continue;
    for (auto& [other, bucket] : manifest.buckets) {
      if (other == name && !bucket.lifecycle) bucket.lifecycle.emplace();
    }
  }
  return std::make_shared<const admin::api::Manifest>(std::move(manifest));
}

}  // namespace

Task<Result<void>> apply_declared(Environment env, Node* node, ApplyFile::Content declared) {
  admin::ApplyTarget target{env, node->meta(), node->access(), node->rs(), node->config().region};
  target.view = &node->view();
  PREDA_CO_TRY(const auto applied, co_await admin::apply_manifest(target, *declared));
  for (const std::string& id : applied.revoked_keys.value_or(std::vector<std::string>{}))
    telemetry::log_warn("ignored a declared secret, because it was revoked. Declare a new secret",
                        {{"access_key_id", id}});
  std::ranges::for_each(applied.changes, log_declared_difference);
  if (applied.kept && node->config().startup.apply_file)
    std::ranges::for_each(*applied.kept, log_declared_difference);
  co_return Result<void>{};
}

ApplyFileWatch::ApplyFileWatch(Environment env, Node& node)
    : PeriodicTask(env.clock, {"apply file", kApplyFileInterval}),
      env_(env),
      node_(node),
      file_(*node.config().startup.apply_file),
      attempted_(encode_json(*file_.applied)),
      retry_at_(env.clock.now() + kRejectedFileRetry) {
  if (!file_.read_error.empty())
    telemetry::log_error("failed to read the apply file; serving without it",
                         {{"error", file_.read_error}});
}

Task<Result<void>> ApplyFileWatch::run_once() {
  const ApplyFile::Content first = co_await load();
  const bool retries = !file_.apply_error.empty() && env_.clock.now() >= retry_at_;
  if (first != nullptr && (retries || encode_json(*first) != attempted_)) {
    // A half-written file can be valid, for example with expire_days = 3 instead of 365.
    const bool is_running = co_await sleep_for(kApplyFileSettleTime);
    if (!is_running) co_return Result<void>{};
    const ApplyFile::Content second = co_await load();
    if (second != nullptr && encode_json(*second) == encode_json(*first)) co_await apply(second);
  }
  const std::string& problem = file_.read_error.empty() ? file_.apply_error : file_.read_error;
  if (problem.empty()) co_return Result<void>{};
  co_return make_error(ErrorCode::InvalidArgument, problem);
}

Task<ApplyFile::Content> ApplyFileWatch::load() {
  auto read = [this] { return file_.load(); };
  const Result<ApplyFile::Content> content = co_await run_blocking(env_.blocking, std::move(read));
  if (content) {
    file_.read_error.clear();
    co_return *content;
  }
  const std::string& report = content.error().detail;
  const std::string first_problem = report.substr(0, report.find('\n'));
  if (std::exchange(file_.read_error, first_problem) != first_problem)
    telemetry::log_error("failed to read the apply file", {{"error", report}});
  co_return ApplyFile::Content{};
}

Task<void> ApplyFileWatch::apply(ApplyFile::Content content) {
  attempted_ = encode_json(*content);
  const ApplyFile::Content complete = with_removed_rules_disabled(*content, file_);
  const Result<void> applied = co_await apply_declared(env_, &node_, complete);
  if (applied) {
    file_.applied = std::move(content);
    file_.apply_error.clear();
    co_return;
  }
  const Error& error = applied.error();
  retry_at_ = env_.clock.now();
  if (error.code == ErrorCode::InvalidArgument) retry_at_ += kRejectedFileRetry;
  const std::string problem = error.detail.empty() ? error.to_string() : error.detail;
  if (std::exchange(file_.apply_error, problem) != problem)
    telemetry::log_error("failed to apply the changed apply file", {{"error", problem}});
}

}  // namespace predastore::node
