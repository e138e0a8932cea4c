#include "standby/mirror/read_gate.h"

#include <algorithm>
#include <utility>

#include "access/bucket/withheld.h"
#include "base/reason.h"
#include "standby/mirror/mirror_store.h"

namespace predastore::standby {
namespace mirror_records {

struct Periods {
  std::vector<UnorderedPeriod> periods{};
};
BOOST_DESCRIBE_STRUCT(Periods, (), (periods))

}  // namespace mirror_records

namespace {

using access::kWithheldRevision;
using access::kWithheldSince;

constexpr meta::Setting<std::string> kUnorderedPeriods{"standby/mirror/unordered_periods"};

Task<Result<std::vector<UnorderedPeriod>>> fetch_periods(meta::MetaService* meta,
                                                         Instant deadline) {
  PREDA_CO_TRY(const auto text, co_await kUnorderedPeriods.get(*meta, deadline));
  mirror_records::Periods stored;
  if (text && !decode_json(*text, stored))
    co_return make_error(ErrorCode::Corruption,
                         "cannot decode the cluster setting " + kUnorderedPeriods.key());
  co_return std::move(stored.periods);
}

std::string encode_periods(std::vector<UnorderedPeriod> periods) {
  return periods.empty() ? "" : encode_json(mirror_records::Periods{std::move(periods)});
}

// Also rejects the write if another one has changed the periods, such as a late one of this gate.
void replace_periods(meta::StandbyDocuments& write, std::vector<UnorderedPeriod> stored,
                     const std::vector<UnorderedPeriod>& added, std::int64_t horizon_ms) {
  write.expected.emplace_back(kUnorderedPeriods.key(), encode_periods(stored));
  for (const UnorderedPeriod& period : added) add_period(stored, period, horizon_ms);
  write.values.emplace_back(kUnorderedPeriods.key(), encode_periods(std::move(stored)));
}

Task<Result<void>> write_with_new_revision(const MirrorContext* context,
                                           meta::StandbyDocuments documents) {
  documents.values.emplace_back(kWithheldRevision.key(),
                                std::to_string(context->env.random.next_u64()));
  MirrorStore store{*context};
  co_return co_await store.write(std::move(documents));
}

}  // namespace

std::int64_t WithheldReads::ordered_until(std::int64_t time_ms) const {
  for (const auto& [bucket, since_ms] : buckets) time_ms = std::min(time_ms, since_ms - 1);
  for (auto period = unordered_periods.rbegin(); period != unordered_periods.rend(); ++period) {
    if (period->from_ms <= time_ms && time_ms < period->until_ms) time_ms = period->from_ms - 1;
  }
  return time_ms;
}

// Order of reads: the revision covers the buckets, and a released bucket is among the periods.
Task<Result<WithheldReads>> fetch_withheld_reads(meta::MetaService* meta, Instant deadline) {
  PREDA_CO_TRY(const auto revision, co_await kWithheldRevision.get(*meta, deadline));
  PREDA_CO_TRY(const auto buckets, co_await kWithheldSince.list(*meta, deadline));
  PREDA_CO_TRY(auto periods, co_await fetch_periods(meta, deadline));
  co_return WithheldReads{
      revision.value_or(""), {buckets.begin(), buckets.end()}, std::move(periods)};
}

void add_period(std::vector<UnorderedPeriod>& periods, UnorderedPeriod added,
                std::int64_t horizon_ms) {
  std::erase_if(periods, [horizon_ms](const auto& each) { return each.until_ms < horizon_ms; });
  for (; !periods.empty() && periods.back().until_ms >= added.from_ms; periods.pop_back()) {
    added.from_ms = std::min(added.from_ms, periods.back().from_ms);
    added.until_ms = std::max(added.until_ms, periods.back().until_ms);
  }
  periods.push_back(added);
  if (periods.size() <= kUnorderedPeriodsMax) return;
  const auto gap_before = [](auto period) { return period->from_ms - (period - 1)->until_ms; };
  auto closest = periods.begin() + 1;
  for (auto each = closest; each != periods.end(); ++each) {
    if (gap_before(each) < gap_before(closest)) closest = each;
  }
  (closest - 1)->until_ms = closest->until_ms;
  periods.erase(closest);
}

Task<Result<void>> withhold_for_rewind(MirrorContext context) {
  meta::StandbyDocuments documents;
  documents.values.emplace_back(access::kRewoundTo.key(), std::to_string(access::kRewindRunning));
  PREDA_CO_CHECK(co_await write_with_new_revision(&context, std::move(documents)));
  co_await sleep_for(context.env.clock, kAccessCacheAge);
  co_return Result<void>{};
}

Task<Result<void>> release_after_rewind(MirrorContext context, std::int64_t to_ms) {
  MirrorStore store{context};
  std::string value = to_ms == 0 ? "" : std::to_string(to_ms);
  PREDA_CO_CHECK(co_await store.put_if_changed(access::kRewoundTo.key(), std::move(value)));
  co_await sleep_for(context.env.clock, kAccessCacheAge);
  co_return Result<void>{};
}

ReadGate::ReadGate(MirrorContext context)
    : context_(std::move(context)), created_at_(context_.env.clock.now()) {}

void ReadGate::note_applied(const std::string& bucket, Instant moment) {
  Bucket& state = buckets_[bucket];
  if (moment > state.withheld_at_source) state.applied_at = std::max(state.applied_at, moment);
}

// The source's feed has the times at which it applies these changes.
void ReadGate::note_withheld_at_source(const std::string& bucket, Instant moment) {
  buckets_[bucket].withheld_at_source = moment;
  note_late_removal(bucket);
}

void ReadGate::note_late_removal(const std::string& bucket) {
  buckets_[bucket].late_removal_ms = context_.now_ms();
}

bool ReadGate::is_behind(const std::string& bucket, Instant moment) const {
  const auto found = buckets_.find(bucket);
  return found == buckets_.end() || found->second.applied_at < moment;
}

bool ReadGate::can_release(const std::string& bucket) const {
  const auto found = buckets_.find(bucket);
  return found != buckets_.end() &&
         found->second.applied_at >= std::max(created_at_, found->second.changed_at);
}

// A bucket is stored again even if it is withheld, because its release may be in flight. The new
// revision rejects a release that arrives afterwards.
Task<Result<void>> ReadGate::withhold(std::vector<std::string> buckets, MirrorTimes change) {
  for (const std::string& name : buckets)
    buckets_[name].changed_at = std::max(buckets_[name].changed_at, change.requested_at);
  meta::StandbyDocuments write;
  for (const std::string& name : buckets) {
    PREDA_CO_TRY(const auto stored_ms,
                 co_await kWithheldSince.get(context_.meta, context_.deadline(), name));
    if (!stored_ms) buckets_[name].is_withheld_here = true;
    const auto since_ms = std::min(stored_ms.value_or(change.requested_ms), change.requested_ms);
    write.values.emplace_back(kWithheldSince.key(name), std::to_string(since_ms));
  }
  co_return co_await write_with_new_revision(&context_, std::move(write));
}

// Objects have the source's times, but the change has the time at which it was seen.
Task<Result<void>> ReadGate::note_revocation(MirrorTimes change) {
  const UnorderedPeriod period{change.unchanged_ms + 1, change.requested_ms};
  if (change.unchanged_ms == 0 || period.from_ms >= period.until_ms) co_return Result<void>{};
  PREDA_CO_CHECK(co_await periods_turn_.acquire(1, kNever));
  const SemaphoreHold turn{periods_turn_, 1};
  PREDA_CO_TRY(auto stored, co_await fetch_periods(&context_.meta, context_.deadline()));
  meta::StandbyDocuments write;
  replace_periods(write, std::move(stored), {period}, change.horizon_ms);
  MirrorStore store{context_};
  co_return co_await store.write(std::move(write));
}

// The stored list decides, because a write whose outcome was unknown can arrive at any time.
Task<Result<void>> ReadGate::release_applied(std::int64_t horizon_ms) {
  PREDA_CO_TRY(const auto listed, co_await kWithheldSince.list(context_.meta, context_.deadline()));
  if (std::ranges::none_of(listed, [this](const auto& each) { return can_release(each.first); }))
    co_return Result<void>{};
  PREDA_CO_CHECK(co_await periods_turn_.acquire(1, kNever));
  const SemaphoreHold turn{periods_turn_, 1};
  PREDA_CO_TRY(WithheldReads stored,
               co_await fetch_withheld_reads(&context_.meta, context_.deadline()));
  meta::StandbyDocuments write;
  write.expected.emplace_back(kWithheldRevision.key(), stored.revision);
  std::vector<UnorderedPeriod> added;
  for (const auto& [name, since_ms] : stored.buckets) {
    if (!can_release(name)) continue;
    write.values.emplace_back(kWithheldSince.key(name), "");
    const Bucket& bucket = buckets_.at(name);
    if (bucket.is_withheld_here && bucket.late_removal_ms < since_ms) continue;
    added.push_back({since_ms, context_.now_ms()});
  }
  if (!added.empty())
    replace_periods(write, std::move(stored.unordered_periods), added, horizon_ms);
  MirrorStore store{context_};
  const Result<void> written = co_await store.write(std::move(write));
  if (reason_of(written) == Reason::setting_changed) co_return Result<void>{};
  co_return written;
}

}  // namespace predastore::standby
