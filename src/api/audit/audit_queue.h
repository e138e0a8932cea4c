#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "audit/audit_sink.h"
#include "env/clock.h"
#include "env/thread_pool.h"

namespace predastore::audit {

// Delivers lines in order to one sink, on a dedicated thread. A failed batch is retried; lines that
// find the queue full are dropped and counted. Any thread.
class AuditQueue {
 public:
  struct Options {
    std::size_t capacity_bytes = std::size_t{16} << 20;
    Duration retry_interval = 1s;
    Duration drain_timeout = 500ms;
    bool probes_sink = false;  // starts with an empty write
  };

  AuditQueue(std::unique_ptr<AuditSink> sink, Options options);
  ~AuditQueue();  // delivers the remaining lines, without retries and until `drain_timeout`

  void push(std::string_view line);  // with its newline; never waits for the sink
  std::uint64_t lost_lines() const { return lost_lines_; }
  std::string failure() const;  // empty unless the last few writes have failed

 private:
  void run();
  std::string take_batch();  // empty: stopped and drained
  bool deliver(std::string_view batch);

  const std::unique_ptr<AuditSink> sink_;
  const Options options_;
  std::atomic<std::uint64_t> lost_lines_ = 0;
  mutable std::mutex mutex_;
  std::size_t failed_writes_ = 0;  // in a row
  std::string last_error_;
  std::condition_variable has_work_;
  std::condition_variable drained_;
  std::deque<std::string> batches_;
  std::size_t queued_bytes_ = 0;
  bool is_stopping_ = false;
  bool is_drained_ = false;
  ThreadPool thread_{1};  // last, so that it is joined first
};

}  // namespace predastore::audit
