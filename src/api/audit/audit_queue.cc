#include "audit/audit_queue.h"

#include <algorithm>
#include <utility>

#include "telemetry/log.h"

namespace predastore::audit {
namespace {

constexpr std::size_t kAuditBatchBytes = std::size_t{512} << 10;
constexpr Duration kAuditBatchDelay = 100ms;
constexpr std::size_t kAuditFailuresReported = 3;

}  // namespace

AuditQueue::AuditQueue(std::unique_ptr<AuditSink> sink, Options options)
    : sink_(std::move(sink)), options_(options) {
  thread_.run([this] { run(); });
}

AuditQueue::~AuditQueue() {
  std::unique_lock lock(mutex_);
  is_stopping_ = true;
  has_work_.notify_one();
  if (!drained_.wait_for(lock, options_.drain_timeout, [this] { return is_drained_; }))
    sink_->cancel();
}

void AuditQueue::push(std::string_view line) {
  const std::lock_guard lock(mutex_);
  if (queued_bytes_ + line.size() > options_.capacity_bytes) {
    ++lost_lines_;
    return;
  }
  if (batches_.empty() || batches_.back().size() + line.size() > kAuditBatchBytes) {
    batches_.emplace_back();
    has_work_.notify_one();
  }
  batches_.back() += line;
  queued_bytes_ += line.size();
}

std::string AuditQueue::failure() const {
  const std::lock_guard lock(mutex_);
  return failed_writes_ >= kAuditFailuresReported ? last_error_ : std::string{};
}

void AuditQueue::run() {
  if (options_.probes_sink) (void)deliver({});
  for (std::string batch = take_batch(); !batch.empty(); batch = take_batch()) {
    if (!deliver(batch)) lost_lines_ += static_cast<std::uint64_t>(std::ranges::count(batch, '\n'));
  }
  if (lost_lines() > 0) telemetry::log_warn("lost audit log lines", {{"count", lost_lines()}});
  const std::lock_guard lock(mutex_);
  is_drained_ = true;
  drained_.notify_one();
}

std::string AuditQueue::take_batch() {
  std::unique_lock lock(mutex_);
  has_work_.wait(lock, [this] { return is_stopping_ || !batches_.empty(); });
  has_work_.wait_for(lock, kAuditBatchDelay,
                     [this] { return is_stopping_ || batches_.size() > 1; });
  if (batches_.empty()) return {};
  std::string batch = std::move(batches_.front());
  batches_.pop_front();
  queued_bytes_ -= batch.size();
  return batch;
}

bool AuditQueue::deliver(std::string_view batch) {
  while (true) {
    const Result<void> written = sink_->write(batch);
    std::unique_lock lock(mutex_);
    const bool was_failing = std::exchange(failed_writes_, written ? 0 : failed_writes_ + 1) > 0;
    if (written) {
      if (was_failing) telemetry::log_info("resumed the audit log", {{"lost_lines", lost_lines()}});
      return true;
    }
    if (!was_failing)
      telemetry::log_error("failed to deliver the audit log", {{"error", written.error().detail}});
    last_error_ = written.error().detail;
    if (is_stopping_ || written.error().code == ErrorCode::InvalidArgument) return false;
    has_work_.wait_for(lock, options_.retry_interval, [this] { return is_stopping_; });
  }
}

}  // namespace predastore::audit
