#include "s3/logging/access_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/utf8.h"
#include "kms/object_keys.h"
#include "model/limits.h"
#include "object/buffer_body.h"
#include "s3/minio/leading_slashes.h"
#include "telemetry/log.h"

namespace predastore::s3 {
namespace {

constexpr std::size_t kSourcesMax = 4096;
constexpr Duration kLookInterval = 1s;
constexpr Duration kAskTimeout = 10s;
constexpr Duration kRetryDelay = 1min;
constexpr std::size_t kUntrustedLookupsMax = 16;  // per second, and queued

// A target that is gone or full stays so; everything else may pass.
bool is_final(const Error& error) {
  return error.code == ErrorCode::NotFound || error.code == ErrorCode::NoSpace ||
         error.code == ErrorCode::InvalidArgument;
}

}  // namespace

AccessLog::AccessLog(Services services, AccessLogOptions options)
    : PeriodicTask(services.env.clock, {"access log", kLookInterval}),
      services_(std::move(services)),
      options_(std::move(options)) {}

bool AccessLog::wants(const std::string& bucket, bool is_trusted) {
  auto found = sources_.find(bucket);
  const bool is_unknown =
      found == sources_.end() || (!found->second.is_known && !found->second.is_asking);
  if (is_unknown && !is_trusted && !admit_untrusted_lookup()) return false;
  if (found == sources_.end()) {
    if (is_stopping()) return false;
    if (sources_.size() >= kSourcesMax) forget_idle();
    if (sources_.size() >= kSourcesMax) return false;
    found = sources_.emplace(bucket, Source{}).first;
  }
  Source& source = found->second;
  const Instant now = services_.env.clock.now();
  const bool is_old = !source.is_known || now - source.asked_at >= options_.settings_kept_for;
  if (is_old && !source.is_asking) {
    source.is_asking = true;
    to_ask_.push_back(bucket);
    wake();
  }
  return source.is_asking || source.target.has_value();
}

bool AccessLog::admit_untrusted_lookup() {
  const Instant now = services_.env.clock.now();
  if (now >= untrusted_window_end_) {
    untrusted_window_end_ = now + 1s;
    untrusted_lookups_ = 0;
  }
  return to_ask_.size() < kUntrustedLookupsMax && ++untrusted_lookups_ <= kUntrustedLookupsMax;
}

void AccessLog::forget_idle() {
  std::erase_if(sources_, [](const auto& each) {
    const Source& source = each.second;
    return !source.target && !source.is_asking && source.batches.empty() &&
           source.undecided.empty();
  });
}

void AccessLog::add(const std::string& bucket, std::string line) {
  const auto found = sources_.find(bucket);
  if (found == sources_.end()) return;
  if (options_.held_bytes->fetch_add(line.size()) + line.size() > options_.memory_bytes) {
    *options_.held_bytes -= line.size();
    ++lost_lines_;
    return;
  }
  Source& source = found->second;
  if (source.is_asking)
    source.undecided.push_back(std::move(line));
  else
    append(source, line);
}

// Discards the line if the bucket has no log.
void AccessLog::append(Source& source, const std::string& line) {
  if (!source.target) {
    *options_.held_bytes -= line.size();
    return;
  }
  const WallTime today = std::chrono::floor<std::chrono::days>(services_.env.clock.wall_now());
  std::vector<Batch>& batches = source.batches;
  const bool is_new = batches.empty() || batches.back().day != today ||
                      batches.back().target != *source.target ||
                      batches.back().text.size() + line.size() > options_.object_bytes;
  if (is_new) {
    const Instant now = services_.env.clock.now();
    if (!batches.empty()) batches.back().due_at = std::min(batches.back().due_at, now);
    batches.push_back({{}, 0, now + options_.interval, today, *source.target});
  }
  batches.back().text += line;
  ++batches.back().lines;
}

Task<void> AccessLog::run() {
  co_await PeriodicTask::run();
  co_await ask_all();
  co_await write_due(true);
}

Task<Result<void>> AccessLog::run_once() {
  co_await ask_all();
  co_await write_due(false);
  co_return Result<void>{};
}

Task<void> AccessLog::ask_all() {
  std::vector<std::string> buckets = std::exchange(to_ask_, {});
  for (std::string& bucket : buckets) co_await ask(std::move(bucket));
}

Task<Result<std::optional<LogTarget>>> AccessLog::fetch_target(std::string bucket) {
  const Instant deadline = services_.env.clock.now() + kAskTimeout;
  PREDA_CO_TRY(const auto document,
               co_await services_.buckets.get_bucket_document(bucket, "logging", deadline));
  std::optional<LogTarget> target;
  if (document.value) target = read_log_target(*document.value);
  if (!target) co_return target;
  PREDA_CO_TRY(const BucketRecord record, co_await services_.buckets.get_bucket(bucket, deadline));
  target->owner = record.owner;
  co_return target;
}

// What was gathered before the answer goes where the setting says, or nowhere.
Task<void> AccessLog::ask(std::string bucket) {
  const auto target = co_await fetch_target(bucket);
  const auto found = sources_.find(bucket);
  if (found == sources_.end()) co_return;
  Source& source = found->second;
  source.is_asking = false;
  source.asked_at = services_.env.clock.now();
  if (target) {
    source.is_known = true;
    source.target = *target;
  } else if (target.error().code == ErrorCode::NotFound) {
    source.target.reset();
  } else if (!source.is_known) {
    co_return;
  }
  for (const std::string& line : source.undecided) append(source, line);
  source.undecided.clear();
  if (!target && !source.target && source.batches.empty()) sources_.erase(found);
}

Task<void> AccessLog::write_due(bool is_last) {
  const Instant now = services_.env.clock.now();
  std::vector<std::pair<std::string, Batch>> due;
  // Many loops or buckets can fill the memory although no single batch is full.
  const bool is_all_due = is_last || is_memory_low();
  for (auto& [bucket, source] : sources_) {
    std::vector<Batch> left;
    for (Batch& batch : source.batches) {
      if (is_all_due || now >= batch.due_at)
        due.emplace_back(bucket, std::move(batch));
      else
        left.push_back(std::move(batch));
    }
    source.batches = std::move(left);
  }
  for (auto& [bucket, batch] : due) co_await write(std::move(bucket), std::move(batch));
}

Task<Result<void>> AccessLog::deliver(const std::string& bucket, const Batch& batch) {
  // Another account may have taken the name of a deleted target.
  const Instant deadline = services_.env.clock.now() + kAskTimeout;
  PREDA_CO_TRY(const BucketRecord target,
               co_await services_.buckets.get_bucket(batch.target.bucket, deadline));
  if (target.owner != batch.target.owner)
    co_return make_error(ErrorCode::InvalidArgument, "the target belongs to another account");
  object::PutRequest put;
  put.bucket = batch.target.bucket;
  put.key = key_of(bucket, batch);
  if (put.key.starts_with('/')) {
    PREDA_CO_TRY(const auto flag, co_await services_.buckets.get_bucket_document(
                                      target.name, access::kStripSlashesDocument, deadline));
    if (flag.value) put.key = std::string{without_leading_slashes(put.key)};
  }
  put.headers["content-type"] = "text/plain";
  object::BufferBody body{Buffer::copy_of(as_bytes(batch.text))};
  put.body = &body;
  const RequestedEncryption nothing_requested;
  PREDA_CO_TRY(const object::NewEncryption encryption,
               co_await kms::default_encryption(services_.objects.metadata(), services_.keys,
                                                target.name, deadline, nothing_requested));
  put.encryption = encryption;
  put.approve = [&](ObjectRecord& record) {
    return kms::follow_bucket(services_.keys, target.name, encryption, record, deadline);
  };
  PREDA_CO_CHECK(co_await services_.objects.put(std::move(put)));
  co_return Result<void>{};
}

Task<void> AccessLog::write(std::string bucket, Batch batch) {
  const Result<void> stored = co_await deliver(bucket, batch);
  const auto source = sources_.find(bucket);
  const bool is_kept = !stored && !is_final(stored.error()) && !is_stopping() &&
                       source != sources_.end() && !is_memory_low();
  if (is_kept) {
    batch.due_at = services_.env.clock.now() + kRetryDelay;
    source->second.batches.insert(source->second.batches.begin(), std::move(batch));
    co_return;
  }
  *options_.held_bytes -= batch.text.size();
  if (stored) co_return;
  lost_lines_ += batch.lines;
  telemetry::log_warn("failed to deliver access log lines",
                      {{"bucket", bucket},
                       {"target", batch.target.bucket},
                       {"lines", batch.lines},
                       {"error", stored.error().to_string()}});
}

std::string AccessLog::key_of(const std::string& bucket, const Batch& batch) {
  const LogTarget& target = batch.target;
  const WallTime time = target.is_by_time_of_event ? batch.day : services_.env.clock.wall_now();
  const auto days = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{days};
  const std::chrono::hh_mm_ss clock{std::chrono::floor<std::chrono::seconds>(time - days)};
  const std::string day = fmt::format("{:04}-{:02}-{:02}", int{date.year()}, unsigned{date.month()},
                                      unsigned{date.day()});
  std::string key;
  if (target.is_partitioned) {
    std::string folders = day;
    std::ranges::replace(folders, '-', '/');
    const std::string& account =
        target.owner == access::kFirstAccountOwner ? options_.account_id : target.owner;
    key += fmt::format("{}/{}/{}/{}/", account, options_.region, bucket, folders);
  }
  key += fmt::format("{}-{:02}-{:02}-{:02}-{:016X}", day, clock.hours().count(),
                     clock.minutes().count(), clock.seconds().count(),
                     services_.env.random.next_u64());
  // A stored setting can have a prefix that is too long for a valid key.
  std::string prefix = target.prefix.substr(0, kKeyMaxBytes - std::min(key.size(), kKeyMaxBytes));
  while (!is_utf8(prefix)) prefix.pop_back();
  return prefix + key;
}

}  // namespace predastore::s3
