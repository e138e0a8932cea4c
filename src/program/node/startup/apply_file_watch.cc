#include "node/startup/apply_file_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>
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
constexpr std::size_t kRuledBucketsMaxBytes = 16 * 1024 * 1024;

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

// The buckets whose lifecycle rules came from this node's apply file. The note has one per line.
using RuledBuckets = std::set<std::string>;

Task<RuledBuckets> load_ruled_buckets(Environment env, std::string path) {
  RuledBuckets names;
  const auto note = co_await read_file(env.files, std::move(path), kRuledBucketsMaxBytes);
  if (!note) co_return names;
  std::istringstream lines{std::string{note->text()}};
  for (std::string name; std::getline(lines, name);) names.insert(name);
  co_return names;
}

// A full disk must not block a change of the rules.
Task<void> save_ruled_buckets(Environment env, std::string path, RuledBuckets names) {
  Buffer text = Buffer::copy_of(fmt::to_string(fmt::join(names, "\n")));
  const auto saved = co_await write_file_durably(env.files, std::move(path), std::move(text));
  if (!saved)
    telemetry::log_warn("failed to record which buckets have declared lifecycle rules",
                        {{"error", saved.error().to_string()}});
}

void add_ruled_buckets(const admin::api::Manifest& manifest, RuledBuckets& names) {
  for (const auto& [name, bucket] : manifest.buckets) {
    if (bucket.lifecycle && !bucket.lifecycle->empty()) names.insert(name);
  }
}

// Also removes the buckets that no longer declare a rule from `names`.
ApplyFile::Content with_removed_rules_disabled(admin::api::Manifest manifest, RuledBuckets& names) {
  for (auto& [name, bucket] : manifest.buckets) {
    if (bucket.lifecycle && !bucket.lifecycle->empty()) continue;
    if (names.erase(name) > 0) bucket.lifecycle.emplace();
  }
  return std::make_shared<const admin::api::Manifest>(std::move(manifest));
}

Task<Result<void>> apply_and_log(Environment env, Node* node, ApplyFile::Content declared) {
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

}  // namespace

// Nobody reads the result of a start or reload, so deleting a bucket's last rule must stop that
// rule. A bucket enters the note before its rules are applied, and leaves it after they are
// disabled.
Task<Result<void>> apply_declared(Environment env, Node* node, ApplyFile::Content declared) {
  const std::shared_ptr<ApplyFile> file = node->config().startup.apply_file;
  if (!file) co_return co_await apply_and_log(env, node, declared);
  const std::string path = node->config().data_dir + "/apply.rules";
  const RuledBuckets noted = co_await load_ruled_buckets(env, path);
  RuledBuckets before = noted;
  add_ruled_buckets(*file->applied, before);
  add_ruled_buckets(*declared, before);
  if (before != noted) co_await save_ruled_buckets(env, path, before);
  RuledBuckets after = before;
  const ApplyFile::Content complete = with_removed_rules_disabled(*declared, after);
  PREDA_CO_CHECK(co_await apply_and_log(env, node, complete));
  if (after != before) co_await save_ruled_buckets(env, path, after);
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
  const Result<void> applied = co_await apply_declared(env_, &node_, content);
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
