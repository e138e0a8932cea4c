#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "s3/call.h"
#include "s3wire/settings/logging.h"

namespace predastore::s3 {

struct AccessLogOptions {
  std::string region;
  std::string account_id;
  Duration interval = 5min;               // a line waits at most about this long
  std::uint64_t object_bytes = 8 << 20;   // an object is written earlier when it has that many
  std::uint64_t memory_bytes = 64 << 20;  // of all lines; more of them are lost
  Duration settings_kept_for = 5s;        // before a bucket's setting is asked for again
  // Counts against `memory_bytes`. The logs of all loops of a node share one counter.
  std::shared_ptr<std::atomic<std::uint64_t>> held_bytes =
      std::make_shared<std::atomic<std::uint64_t>>(0);
};

// Server access logs: gathers the lines of one gateway and writes them as objects into the buckets
// that the settings name. Best effort, as at AWS: a line may be late, and is lost with its process
// or when its target cannot be written. What is written here is not logged itself. Used on one
// loop.
class AccessLog : private PeriodicTask {
 public:
  // What `services` refers to outlives this.
  AccessLog(Services services, AccessLogOptions options);

  // False: the bucket is known to have no log. Requests that are not `is_trusted` (anonymous, or
  // for a missing bucket) cause only a limited number of lookups of unknown buckets.
  bool wants(const std::string& bucket, bool is_trusted);
  void add(const std::string& bucket, std::string line);

  Task<void> run();  // until stop(); then it writes the remaining lines
  using PeriodicTask::stop;
  std::uint64_t lost_lines() const { return lost_lines_; }  // any thread

 private:
  struct Batch {
    std::string text;
    std::uint64_t lines = 0;
    Instant due_at;
    WallTime day;      // of its requests
    LogTarget target;  // in force when they were served
  };
  struct Source {
    bool is_known = false;
    bool is_asking = false;
    Instant asked_at;
    std::optional<LogTarget> target;
    std::vector<std::string> undecided;  // lines that wait for the lookup of the setting
    std::vector<Batch> batches;
  };

  Task<Result<void>> run_once() override;
  Task<void> ask_all();
  Task<void> ask(std::string bucket);
  Task<void> write_due(bool is_last);
  Task<void> write(std::string bucket, Batch batch);
  Task<Result<std::optional<LogTarget>>> fetch_target(std::string bucket);
  Task<Result<void>> deliver(const std::string& bucket, const Batch& batch);
  std::string key_of(const std::string& bucket, const Batch& batch);
  void forget_idle();
  bool admit_untrusted_lookup();
  void append(Source& source, const std::string& line);
  bool is_memory_low() const { return *options_.held_bytes >= options_.memory_bytes / 2; }

  Services services_;
  AccessLogOptions options_;
  std::map<std::string, Source> sources_;
  std::vector<std::string> to_ask_;
  Instant untrusted_window_end_{};
  std::size_t untrusted_lookups_ = 0;  // in that window
  std::atomic<std::uint64_t> lost_lines_ = 0;
};

}  // namespace predastore::s3
