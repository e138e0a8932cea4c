#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "copy/orders/order_sender.h"
#include "copy/pass/listings.h"
#include "copy/pass/pass_ledger.h"

namespace predastore::copy {

// The local versions that one pass has found deleted at the source. They save the next pass its
// requests, and restrict a removal to the versions that were counted. Only the leader's memory
// holds them, because any pass can find them again.
class Marks {
 public:
  void add(const SourceVersion& version) {
    amount_ += {1, version.size_bytes};
    if (fingerprints_.size() < kRememberedMax) fingerprints_.push_back(fingerprint(version));
  }
  // After the last add(), and before contains().
  void seal(bool covers_bucket) {
    std::ranges::sort(fingerprints_);
    covers_bucket_ = covers_bucket;
  }

  bool contains(const SourceVersion& version) const {
    return std::ranges::binary_search(fingerprints_, fingerprint(version));
  }
  const Amount& amount() const { return amount_; }
  bool covers_bucket() const { return covers_bucket_; }
  bool contains_all() const { return covers_bucket_ && fingerprints_.size() == amount_.versions; }

 private:
  static constexpr std::size_t kRememberedMax = std::size_t{4} << 20;  // 32 MiB

  static std::uint64_t fingerprint(const SourceVersion& version) {
    return fingerprint_of(version.key + '\0' + version.version_id + '\0' + version.etag + '\0' +
                          std::to_string(version.last_modified_ms));
  }

  std::vector<std::uint64_t> fingerprints_;
  Amount amount_;
  bool covers_bucket_ = false;
};

enum class PassMode : std::uint8_t {
  copy,
  compare,  // also checks the versions that are here, and reports every change as a difference
  // Finds the writes that a comparison has missed, without repeating its other findings.
  report_changes,
  report_all,  // the same after a comparison without findings
  mark,        // copies nothing
  remove,      // copies nothing, and removes the versions that the previous pass has marked
};

// Why a pass considers a local version deleted at the source.
enum class Evidence : std::uint8_t { unlisted, replaced_by_marker, marked_earlier };
enum class DeletionStep : std::uint8_t { confirm, mark, remove };

// A listing can be incomplete, and the operator's consent covers only what was marked before it.
constexpr DeletionStep decide_deletion(PassMode mode, Evidence evidence) {
  if (evidence == Evidence::unlisted) return DeletionStep::confirm;
  const bool is_accepted = evidence == Evidence::marked_earlier && mode == PassMode::remove;
  return is_accepted ? DeletionStep::remove : DeletionStep::mark;
}

// Takes over the decisions about a pass's tasks, and their results. Such a pass marks nothing, and
// its tallies count only what is listed.
class PassDelegate {
 public:
  virtual ~PassDelegate() = default;
  // May change the task. Returns whether a worker must run it.
  virtual bool begin(VersionTask& task) = 0;
  // Also reports a key that is skipped, as a task without a version id.
  virtual void end(const VersionTask& task, const TaskResult& result) = 0;
  // Runs between orders, and can delay the pass.
  virtual Task<Result<void>> pace() { co_return Result<void>{}; }
};

// Shortens the texts, which the source chooses, so that a stored page can hold them.
Difference difference_of(Outcome kind, const SourceVersion& version, std::string_view detail);

struct PassOptions {
  OrderContext context;
  std::string after_key;
  std::set<std::string> unlisted_keys;
  PassMode mode = PassMode::copy;
  std::int64_t import_started_ms = 0;
  bool keeps_marked = false;         // the bucket will open with them
  bool expects_no_changes = false;   // a pass that copies nothing reports them
  PassDelegate* delegate = nullptr;  // outlives the pass
};

// One walk over both listings of a bucket. It turns their differences into orders, and the results
// into tallies. Used on the leader's home loop.
class Pass {
 public:
  // The references outlive this.
  Pass(Environment env, meta::MetaService& meta, Source& source, OrderSender& pool,
       const Marks& previous, PassOptions options);

  // Returns when all its orders have ended.
  Task<Result<void>> run();
  void cancel();

  // What was completed since the last call. The pass pauses if nobody takes its differences.
  std::optional<Tally> take_complete();
  OrderSender::Transfer take_transfer() { return std::exchange(caller_.transfer, {}); }
  Marks take_marks();  // after run() has succeeded

 private:
  struct Batch {
    Order order;
    Tally tally;
    std::uint64_t transfer_bytes = 0;
    std::map<std::size_t, SourceVersion> deleted;  // what a task marks or removes, by its index
  };

  Task<Result<void>> walk();
  Task<Result<void>> visit_unlisted_before(std::optional<std::string> key);
  Task<Result<void>> visit_local_before(std::optional<std::string> key);
  Task<Result<std::vector<LocalVersion>>> local_versions(std::string key);
  Task<Result<void>> add_key(SourceKey found, std::vector<LocalVersion> local);
  bool prepare_copy(VersionTask& task, Tally& tally) const;
  bool prepare_delete(VersionTask& task, const SourceVersion& deleted, Tally& tally);
  void mark(const SourceVersion& version, Tally& tally);
  void report_shadowed(const SourceKey& found, const std::vector<LocalVersion>& local,
                       Tally& tally) const;
  bool copies() const;
  bool compares() const;
  bool is_batch_full() const;
  Task<Result<void>> dispatch();
  Task<void> run_batch(NodeId node, PassLedger::Ticket ticket, Batch batch);
  void count(const VersionTask& task, const TaskResult& result, Tally& tally) const;
  void count_delete(const VersionTask& task, const SourceVersion& deleted, const TaskResult& result,
                    Tally& tally);
  void fail(Error error);

  Environment env_;
  meta::MetaService& meta_;
  Source& source_;
  OrderSender& pool_;
  const PassOptions options_;
  SourceListing listing_;
  LocalListing local_;
  const Marks& previous_;
  Marks marks_;
  std::string last_key_;  // the highest that was visited
  std::set<std::string>::const_iterator next_unlisted_;
  Batch batch_;
  PassLedger ledger_;
  Signal may_continue_;  // differences were taken, or the pass was cancelled
  OrderSender::Caller caller_;
  std::optional<Error> error_;
  TaskGroup batches_;
};

}  // namespace predastore::copy
