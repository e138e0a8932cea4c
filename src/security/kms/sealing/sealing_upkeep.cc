#include "kms/sealing/sealing_upkeep.h"

#include <algorithm>

#include "kms/sealing/reseal_pass.h"
#include "meta/settings.h"

namespace predastore::kms {
namespace {

constexpr Duration kSealingCallTimeout = 10s;

}  // namespace

// Failures are not errors of the task: `status` reports them, or the outage that causes them.
Task<Result<void>> SealingUpkeep::run_once() {
  (void)co_await reseal_if_due(time_.now() + kSealingCallTimeout);
  (void)co_await publish_problem(time_.now() + kSealingCallTimeout);
  co_return Result<void>{};
}

// Passes repeat, because a write that was in flight can store an outdated form after a pass.
Task<Result<void>> SealingUpkeep::reseal_if_due(Instant deadline) {
  if (!parts_.is_leader()) {
    key_ids_.reset();
    pass_problem_.clear();
    co_return Result<void>{};
  }
  PREDA_CO_TRY(const SealingRecord record, co_await parts_.keys.fetch_record(deadline));
  const bool is_rotating = !record.next_id.empty();
  const bool is_new = is_rotating || record.key_ids != key_ids_;
  if (!is_new && time_.now() < next_pass_) co_return Result<void>{};
  ResealPass pass{time_, parts_.meta, parts_.keys, ResealPass::Unreadable::fail};
  Result<void> done = co_await pass.run();
  pass_problem_.clear();
  if (done) {
    key_ids_ = record.key_ids;
    pass_interval_ = is_new ? Duration{10s} : std::min<Duration>(2 * pass_interval_, 1h);
    next_pass_ = time_.now() + pass_interval_;
  } else if ((is_rotating || pass.has_found_work()) && done.error().code != ErrorCode::Conflict) {
    pass_problem_ = "failed to seal the stored secrets with the newest key: " + done.error().detail;
  }
  co_return done;
}

Task<Result<void>> SealingUpkeep::publish_problem(Instant deadline) {
  PREDA_CO_TRY(const auto missing, co_await parts_.keys.fetch_missing(deadline));
  const KeyringStatus status = parts_.keys.files().local().status();
  std::string problem = pass_problem_;
  if (!missing.empty()) problem = "failed to fetch the sealing key " + missing.back();
  if (!status.problems.empty()) problem = status.problems.front();
  const auto& setting = meta::settings::kSealingProblem;
  const std::string id = meta::settings::id_of(parts_.self);
  PREDA_CO_TRY(const auto published, co_await setting.get(parts_.meta, deadline, id));
  if (published.value_or("") == problem) co_return Result<void>{};
  co_return co_await setting.put(parts_.meta, problem, deadline, id);
}

}  // namespace predastore::kms
