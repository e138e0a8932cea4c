#include "admin/access/policy_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/bucket/bucket_access.h"
#include "access/identity/principals.h"

namespace predastore::admin {
namespace {

constexpr Duration kPolicyScanInterval = 1min;
constexpr std::size_t kScannedBucketsPerCall = 256;
constexpr std::size_t kListedPoliciesMax = 20;

}  // namespace

Task<Result<std::vector<std::string>>> PolicySurvey::fetch_warnings(Instant deadline) {
  std::vector<std::string> warnings;
  const auto state = co_await identities_.state(deadline);
  if (!state) co_return state.error();
  // The next call continues after a failure.
  const Result<void> scanned = co_await scan_buckets(*state, deadline);
  const bool is_scanning = !unscanned_.empty();
  if (!scanned && !is_scanning) co_return scanned.error();
  if (!is_scanning) has_scanned_all_ = true;
  for (const auto& [bucket, problem] : problems_)
    warnings.push_back(fmt::format("the policy of bucket {}, {}", bucket, problem));
  for (const access::Record* record : (*state)->list("")) {
    if (!record->ineffective_denial) continue;
    const bool is_key = record->stored.has_key();
    const access::Account* account =
        (*state)->find_account(is_key ? record->key().account() : record->entity().account());
    warnings.push_back(fmt::format("account {}, policy {}", account != nullptr ? account->name : "",
                                   *record->ineffective_denial));
  }
  if (const std::size_t count = warnings.size(); count > kListedPoliciesMax) {
    warnings.resize(kListedPoliciesMax);
    warnings.push_back(fmt::format("{} more policies have a Deny that can never match",
                                   count - kListedPoliciesMax));
  }
  co_return warnings;
}

Task<Result<void>> PolicySurvey::scan_buckets(access::AccessStatePtr state, Instant deadline) {
  if (unscanned_.empty() && clock_.now() >= next_scan_at_) {
    PREDA_CO_TRY(const auto all, co_await buckets_.list_buckets(deadline));
    unscanned_.clear();
    for (const BucketRecord& bucket : all) unscanned_.push_back(bucket.name);
    next_scan_at_ = clock_.now() + kPolicyScanInterval;
  }
  std::vector<std::string> batch;
  for (const auto& entry : problems_) {
    if (batch.size() < kListedPoliciesMax) batch.push_back(entry.first);
  }
  for (; !unscanned_.empty() && batch.size() < kScannedBucketsPerCall; unscanned_.pop_back())
    batch.push_back(std::move(unscanned_.back()));
  // Concurrent reads share one read barrier.
  TaskGroup reads{executor_, clock_};
  for (std::string& name : batch) reads.spawn(check_bucket(std::move(name), state, deadline));
  co_return co_await reads.join();
}

Task<Result<void>> PolicySurvey::check_bucket(std::string name, access::AccessStatePtr state,
                                              Instant deadline) {
  const auto bucket = co_await access::load_bucket_access(buckets_, name, deadline, nullptr);
  if (!bucket && bucket.error().code != ErrorCode::NotFound) {
    if (!problems_.contains(name)) unscanned_.push_back(std::move(name));
    co_return bucket.error();
  }
  problems_.erase(name);
  if (!bucket || (*bucket)->bucket_policy == nullptr) co_return Result<void>{};
  if (auto problem = access::find_ineffective_denial(*(*bucket)->bucket_policy, *state))
    problems_.emplace(std::move(name), *std::move(problem));
  co_return Result<void>{};
}

}  // namespace predastore::admin
