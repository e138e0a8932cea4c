#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "meta/scrub/state_comparison.h"

namespace predastore::meta {

// The file `scrub` in the metadata directory.
struct ScrubProgress {
  std::optional<std::int64_t> completed_ms{};
  std::uint64_t last_findings = 0;
  bool is_running = false;
  bool has_priority = false;
  std::string last_file{};  // of the state, in the running pass
};
BOOST_DESCRIBE_STRUCT(ScrubProgress, (),
                      (completed_ms, last_findings, is_running, has_priority, last_file))

// Reads this node's state, log and vote from the disk once per period. On the leader, it then
// compares the replicas. Each run handles one file or range. Used on the loop of `env`.
class MetadataScrub final : public PeriodicTask {
 public:
  struct Options {
    std::string directory;          // of the metadata
    std::chrono::seconds period{};  // zero: only on request
    std::function<bool()> has_clients;
    std::function<bool()> has_standby_copy;
  };
  MetadataScrub(Environment env, Options options, StateComparison::Parts parts);

  // A running pass with priority continues.
  void request_pass();
  // None: the node has neither a replica nor a fault.
  std::optional<MetadataIntegrity> status() const;
  StateComparison& comparison() { return comparison_; }

 private:
  struct Pass {
    bool is_listed = false;
    std::vector<std::string> files{};  // that remain; the next one is last
    std::uint64_t log_cursor = 0;
    std::uint64_t findings = 0;
    std::optional<std::string> failure{};
  };

  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Instant next_step(Instant now) const;
  bool has_replica() const { return !replica_.group().members.empty(); }
  bool is_irreplaceable() const;
  std::optional<std::chrono::seconds> active_period() const;
  Task<void> recheck_if_stuck();
  void start_pass_if_due();
  Task<void> list_files();
  Task<void> verify_next_file();
  Task<void> verify_log();
  void end_pass();
  Task<void> compare();
  Task<void> load();
  Task<void> save_if_due();

  Environment env_;
  Options options_;
  StateMachine& state_;
  raft::Replica& replica_;
  StateComparison comparison_;
  ScrubProgress progress_;
  Pass pass_;
  bool is_loaded_ = false;
  bool is_requested_ = false;
  bool is_comparing_ = false;
  bool has_comparison_priority_ = false;
  std::optional<std::string> failure_;  // of the last pass
  std::optional<std::string> comparison_problem_;
  Instant started_at_;
  Instant stepped_at_{};
  Duration step_duration_{};
  Instant busy_until_{};
  Instant retry_at_{};
  Instant recheck_at_{};
  Instant compare_at_{};
  Instant save_at_ = kNever;
};

}  // namespace predastore::meta
