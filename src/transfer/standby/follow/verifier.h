#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "copy/pass/pass.h"
#include "env/periodic_task.h"
#include "standby/mirror/mirror.h"
#include "standby/store.h"

namespace predastore::standby {

// Serves one request of `standby verify`. Its orders have no import epoch, so they can change
// nothing. It omits the differences of versions that are being written and copied.
// Used on the leader's home loop.
class Verifier final : private copy::PassDelegate {
 public:
  // `sender` outlives this.
  Verifier(MirrorContext mirror, Store store, copy::OrderSender& sender, Spec spec);

  // Compares the buckets that have no result yet.
  Task<Result<void>> run();
  void stop();
  bool can_continue(const Spec& spec) const {
    return spec.verify == spec_.verify && spec.source == spec_.source;
  }

 private:
  struct Suspect {
    copy::VersionTask task;
    copy::TaskResult result;
  };

  bool begin(copy::VersionTask& task) override;
  void end(const copy::VersionTask& task, const copy::TaskResult& result) override;
  Task<Result<void>> pace() override;

  Task<Result<void>> compare_bucket();
  Task<Result<void>> settle_suspects();
  Task<Result<std::optional<ProblemList>>> wait_for_follower();
  Task<Result<void>> report(const Suspect& suspect);
  Task<Result<void>> save(bool closes_page);
  void collect();

  MirrorContext mirror_;
  Store store_;
  copy::OrderSender& sender_;
  const Spec spec_;
  std::unique_ptr<copy::Source> source_;
  copy::OrderSender::Caller caller_;
  StopSignal stopping_;
  Instant saved_at_{};

  // Of the current bucket.
  copy::OrderContext context_;
  copy::Pass* pass_ = nullptr;
  Verification verification_;
  std::vector<Suspect> suspects_;
  copy::DifferencePage page_;
  std::size_t page_bytes_ = 0;
};

}  // namespace predastore::standby
