#include "standby/follow/verifier.h"

#include <algorithm>
#include <utility>

#include "standby/follow/followed_bucket.h"

namespace predastore::standby {
namespace {

constexpr std::size_t kSuspectsMax = 10'000;
constexpr std::size_t kRecheckBatchTasks = 64;
constexpr Duration kCatchUpTimeout = 5min;
constexpr Duration kCatchUpPollInterval = 250ms;
constexpr Duration kVerificationSaveInterval = 1s;
constexpr std::size_t kVerifiedPageBytes = 40'000;  // and one more difference, within 64 KiB
constexpr std::uint32_t kVerifiedPagesMax = 1000;

bool is_difference(const copy::TaskResult& result) {
  return result.outcome != copy::Outcome::done && result.outcome != copy::Outcome::gone;
}

// A version whose state has changed in between is being written. A failure has no fingerprint.
bool persists(const copy::TaskResult& first, const copy::TaskResult& second) {
  return first.fingerprint == second.fingerprint || first.fingerprint == 0 ||
         second.fingerprint == 0;
}

bool may_include(const ProblemList& list, const copy::SourceVersion& version) {
  return list.unlisted > 0 || std::ranges::any_of(list.listed, [&version](const Difference& each) {
           return each.key == version.key && each.version_id == version.version_id;
         });
}

}  // namespace

Verifier::Verifier(MirrorContext mirror, Store store, copy::OrderSender& sender, Spec spec)
    : mirror_(std::move(mirror)),
      store_(store),
      sender_(sender),
      spec_(std::move(spec)),
      stopping_(mirror_.env.clock) {}

Task<Result<void>> Verifier::run() {
  PREDA_CO_TRY(source_, copy::make_source(mirror_.env, spec_.source, {.relay = sender_.relay()}));
  PREDA_CO_TRY(const Store::Buckets buckets, co_await store_.buckets(mirror_.deadline()));
  PREDA_CO_TRY(Store::Verifications stored, co_await store_.verifications(mirror_.deadline()));
  for (const auto& entry : buckets) {
    const Verification& last = stored[entry.first];
    if (!is_selected(spec_.verify, entry.first, entry.second)) continue;
    if (last.id == spec_.verify.id && last.has_ended) continue;
    context_ = {.bucket = entry.first,
                .source = spec_.source,
                .verifies_bytes = spec_.verify.level == VerifyLevel::bytes};
    verification_ = {.id = spec_.verify.id, .generation = spec_.generation};
    suspects_.clear();
    PREDA_CO_CHECK(co_await save(false));
    const Result<void> compared = co_await compare_bucket();
    if (stopping_.is_stopping()) co_return make_error(ErrorCode::Cancelled);
    if (!compared && !(entry.second.is_deleted && compared.error().code == ErrorCode::NotFound))
      verification_.error = stored_text_of(compared.error());
    verification_.has_ended = true;
    PREDA_CO_CHECK(co_await save(true));
  }
  co_return Result<void>{};
}

void Verifier::stop() {
  stopping_.stop();
  caller_.is_cancelled = true;
  if (source_ != nullptr) source_->stop();
  if (pass_ != nullptr) pass_->cancel();
}

Task<Result<void>> Verifier::compare_bucket() {
  const std::string& name = context_.bucket;
  PREDA_CO_TRY(const State state, co_await store_.state(mirror_.deadline()));
  PREDA_CO_TRY(const BucketRecord local,
               co_await mirror_.meta.get_bucket(name, mirror_.deadline()));
  if (stopping_.is_stopping()) co_return make_error(ErrorCode::Cancelled);
  context_.source_bucket = {name, local.was_versioned(), local.has_object_lock};
  if (state.has_feed) context_.source_bucket = bucket_at_origin(name);
  copy::PassOptions options;
  options.context = context_;
  options.delegate = this;
  if (spec_.verify.level != VerifyLevel::listing) options.mode = copy::PassMode::compare;
  const copy::Marks no_marks{};
  copy::Pass pass{mirror_.env, mirror_.meta, *source_, sender_, no_marks, std::move(options)};
  pass_ = &pass;
  const Result<void> walked = co_await pass.run();
  collect();
  pass_ = nullptr;
  PREDA_CO_CHECK(walked);
  co_return co_await settle_suspects();
}

bool Verifier::begin(copy::VersionTask& task) {
  task.action = copy::Action::verify;
  return true;
}

void Verifier::end(const copy::VersionTask& task, const copy::TaskResult& result) {
  if (is_difference(result)) suspects_.push_back({task, result});
}

Task<Result<void>> Verifier::pace() {
  collect();
  if (suspects_.size() >= kSuspectsMax) co_return co_await settle_suspects();
  if (mirror_.env.clock.now() < saved_at_ + kVerificationSaveInterval) co_return Result<void>{};
  co_return co_await save(false);
}

void Verifier::collect() {
  if (const auto tally = pass_->take_complete()) verification_.versions += tally->counts.versions;
}

Task<Result<void>> Verifier::settle_suspects() {
  const std::vector<Suspect> found = std::exchange(suspects_, {});
  std::vector<const Suspect*> open;
  for (const Suspect& suspect : found) {
    if (suspect.result.outcome == copy::Outcome::skipped) {
      PREDA_CO_CHECK(co_await report(suspect));
    } else {
      open.push_back(&suspect);
    }
  }
  if (open.empty()) co_return Result<void>{};
  PREDA_CO_TRY(const auto failed, co_await wait_for_follower());
  for (std::size_t first = 0; first < open.size(); first += kRecheckBatchTasks) {
    copy::Order order{context_};
    for (std::size_t i = first; i < std::min(open.size(), first + kRecheckBatchTasks); ++i)
      order.tasks.push_back(open[i]->task);
    PREDA_CO_TRY(const NodeId node, co_await sender_.reserve(&caller_, &order));
    PREDA_CO_TRY(const auto status, co_await sender_.run(&caller_, node, &order));
    if (!status.abort_reason.empty()) co_return status.abort_error();
    for (std::size_t i = 0; i < order.tasks.size(); ++i) {
      const Suspect again{order.tasks[i], status.results[i]};
      if (!is_difference(again.result)) continue;
      const bool is_followed = failed && !may_include(*failed, again.task.version);
      if (is_followed && !persists(open[first + i]->result, again.result)) continue;
      PREDA_CO_CHECK(co_await report(again));
    }
  }
  co_return Result<void>{};
}

// Returns the versions that the follower has failed to copy, or nothing if it has not caught up.
Task<Result<std::optional<ProblemList>>> Verifier::wait_for_follower() {
  Clock& clock = mirror_.env.clock;
  const std::int64_t wanted_ms = clock.wall_now().time_since_epoch().count();
  for (const Instant until = clock.now() + kCatchUpTimeout; clock.now() < until;) {
    const Instant deadline = mirror_.deadline();
    PREDA_CO_TRY(const auto spec, co_await store_.spec(deadline));
    PREDA_CO_TRY(const auto restored,
                 co_await meta::kStandbyRestoredMs.get(mirror_.meta, deadline));
    PREDA_CO_TRY(const State state, co_await store_.state(deadline));
    PREDA_CO_TRY(const auto bucket, co_await store_.bucket(context_.bucket, deadline));
    if (!spec || !spec->pause_reason.empty() || restored || !bucket || !bucket->error.empty())
      break;
    if (std::max(bucket->round_ms, complete_until(state, *bucket)) > wanted_ms)
      co_return std::optional{bucket->failed};
    const bool continues = co_await stopping_.sleep_for(kCatchUpPollInterval);
    if (!continues) break;
  }
  co_return std::optional<ProblemList>{};
}

Task<Result<void>> Verifier::report(const Suspect& suspect) {
  ++verification_.differences;
  if (verification_.pages >= kVerifiedPagesMax) co_return Result<void>{};
  page_.differences.push_back(
      copy::difference_of(suspect.result.outcome, suspect.task.version, suspect.result.detail));
  page_bytes_ += encode_json(page_.differences.back()).size();
  if (page_bytes_ < kVerifiedPageBytes) co_return Result<void>{};
  co_return co_await save(true);
}

Task<Result<void>> Verifier::save(bool closes_page) {
  copy::DifferencePage added;
  if (closes_page && std::exchange(page_bytes_, 0) > 0) {
    added = std::exchange(page_, {});
    ++verification_.pages;
  }
  saved_at_ = mirror_.env.clock.now();
  return store_.save(context_.bucket, verification_, added, mirror_.deadline());
}

}  // namespace predastore::standby
