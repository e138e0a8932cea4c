#include "standby/follow/follow.h"

#include <memory>
#include <utility>

#include "standby/follow/follower.h"
#include "standby/follow/verifier.h"
#include "telemetry/log.h"

namespace predastore::standby {
namespace {

constexpr Duration kSpecPollInterval = 500ms;
constexpr Duration kFollowerRestartDelay = 2s;

// Starts and stops the follower and the verifier as the spec requires. It never waits for the
// source, so a promotion does not either.
class Supervisor {
 public:
  Supervisor(MirrorContext mirror, importer::OrderSender::Parts workers, jobs::JobControl& control)
      : mirror_(std::move(mirror)),
        control_(control),
        store_(mirror_.meta, control.job()),
        sender_(mirror_.env, workers),
        tasks_(mirror_.env.executor, mirror_.env.clock) {}

  Task<Result<void>> run() {
    const Result<void> supervised = co_await supervise();
    if (follower_ != nullptr) follower_->stop();
    if (verifier_ != nullptr) verifier_->stop();
    (void)co_await tasks_.join();
    co_return supervised;
  }

 private:
  Task<Result<void>> supervise() {
    for (;;) {
      // A resume changes the spec and erases this mark in one command.
      PREDA_CO_TRY(const auto restored,
                   co_await meta::kStandbyRestoredMs.get(mirror_.meta, mirror_.deadline()));
      PREDA_CO_TRY(const auto spec, co_await store_.spec(mirror_.deadline()));
      if (!spec || spec->operation) co_return Result<void>{};
      PREDA_CO_CHECK(co_await sender_.refresh(spec->bytes_per_second, spec->requests_per_node));
      steer_verifier(*spec);
      PREDA_CO_CHECK(steer_follower(*spec, restored || !spec->pause_reason.empty()));
      PREDA_CO_CHECK(co_await control_.wait(kSpecPollInterval));
    }
  }

  Result<void> steer_follower(const Spec& spec, bool is_paused) {
    if (follower_ != nullptr) {
      follower_->set_verifying(verifier_ != nullptr);
      if (follower_->take_has_added()) verified_id_ = 0;
      follower_->report(control_.progress());
      if (is_paused || !follower_->can_continue(spec)) follower_->stop();
    } else if (!is_paused && mirror_.env.clock.now() >= restart_at_) {
      PREDA_TRY(follower_, Follower::create(mirror_, store_, sender_, spec));
      tasks_.spawn(run_follower());
    }
    return {};
  }

  void steer_verifier(const Spec& spec) {
    if (verifier_ != nullptr) {
      if (!verifier_->can_continue(spec)) verifier_->stop();
    } else if (spec.verify.id != verified_id_) {
      verifier_ = std::make_unique<Verifier>(mirror_, store_, sender_, spec);
      verified_id_ = spec.verify.id;
      tasks_.spawn(run_verifier());
    }
  }

  Task<void> run_follower() {
    const Result<void> ended = co_await follower_->run();
    std::string error;
    if (!ended) {
      error = stored_text_of(ended.error());
      restart_at_ = mirror_.env.clock.now() + kFollowerRestartDelay;
    }
    // If this fails, so does the job's next step.
    (void)co_await record_end(std::move(error));
    follower_.reset();
    verified_id_ = 0;
  }

  // The follower's own state can be ahead of the stored progress of its buckets.
  Task<Result<void>> record_end(std::string error) {
    const Instant deadline = mirror_.env.clock.now() + kFollowerRestartDelay;
    PREDA_CO_TRY(State state, co_await store_.state(deadline));
    if (state.error == error && state.bytes_per_second == 0) co_return Result<void>{};
    if (!error.empty())
      telemetry::log_warn("failed to follow the source; retrying", {{"error", error}});
    state.error = std::move(error);
    state.bytes_per_second = 0;
    const Store::Buckets unchanged;
    co_return co_await store_.save(unchanged, std::move(state), deadline);
  }

  Task<void> run_verifier() {
    const Result<void> ended = co_await verifier_->run();
    if (!ended) verified_id_ = 0;
    verifier_.reset();
  }

  MirrorContext mirror_;
  jobs::JobControl& control_;
  Store store_;
  importer::OrderSender sender_;
  std::unique_ptr<Follower> follower_;
  Instant restart_at_{};
  std::unique_ptr<Verifier> verifier_;
  std::uint64_t verified_id_ = 0;  // reset if the last verifier may have missed a bucket
  TaskGroup tasks_;
};

}  // namespace

Task<Result<void>> follow(MirrorContext mirror, importer::OrderSender::Parts workers,
                          jobs::JobControl* control) {
  mirror.job = control->job().id;
  mirror.claim = control->job().claim;
  Supervisor supervisor{std::move(mirror), workers, *control};
  co_return co_await supervisor.run();
}

}  // namespace predastore::standby
