#include "meta/scrub/state_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "meta/settings.h"
#include "rpc/respond.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::meta {
namespace {

constexpr Setting<ComparisonRecord> kComparisonSetting{settings::kComparisonName};
constexpr Duration kRangeEntryTimeout = 10s;  // to commit the entry, and to apply it
constexpr Duration kRangeDigestTimeout = 60s;
constexpr Duration kPinPollInterval = 10ms;
constexpr Duration kPinLifetime = 5min;

// Without keys, which are names of objects.
std::string range_text(const StateCursor& first, const RangeDigest& digest) {
  const std::vector<std::string> names = family_names();
  const auto name_of = [&names](const StateCursor& cursor) {
    return names[std::min<std::size_t>(cursor.family, names.size() - 1)];
  };
  return fmt::format("at log entry {}, in the column families {} to {}", digest.index,
                     name_of(first), name_of(digest.next));
}

std::string digests_text(const std::vector<MemberDigest>& members) {
  std::string text;
  for (const MemberDigest& each : members) {
    if (!each.member.is_voter || !each.digest) continue;
    text += fmt::format("{}{} has {:.8}", text.empty() ? "" : ", ",
                        telemetry::node_name(each.member.node), each.digest->sha256_hex);
  }
  return text;
}

Error comparison_waits_for(NodeId node, std::string_view cause) {
  return make_error(ErrorCode::Unavailable,
                    fmt::format("voter {}: {}", telemetry::node_name(node), cause));
}

}  // namespace

// A time in the future is from a wrong clock, and must not suspend the passes.
std::chrono::seconds pass_age(const Clock& clock, std::optional<std::int64_t> completed_ms) {
  if (!completed_ms) return std::chrono::seconds::max();
  const std::int64_t now_ms = clock.wall_now().time_since_epoch().count();
  return std::chrono::seconds{std::abs((now_ms / 1000) - (*completed_ms / 1000))};
}

std::optional<RangeDigest> majority_digest(const std::vector<MemberDigest>& members) {
  for (const MemberDigest& candidate : members) {
    if (!candidate.digest) continue;
    int balance = 0;
    for (const MemberDigest& each : members) {
      if (each.member.is_voter)
        balance += each.digest && *each.digest == *candidate.digest ? 1 : -1;
    }
    if (balance > 0) return *candidate.digest;
  }
  return std::nullopt;
}

bool StateComparison::is_coordinator() const {
  if (parts_.replica.status().role != raft::ReplicaRole::leader || !parts_.state.is_initialised())
    return false;
  const auto votes = [](const raft::MemberStatus& each) { return each.member.is_voter; };
  return std::ranges::count_if(parts_.replica.group().members, votes) > 1;
}

Task<Result<bool>> StateComparison::step(std::optional<std::chrono::seconds> period) {
  PREDA_CO_TRY(const auto text,
               co_await parts_.settings.get_setting(kComparisonSetting.key(),
                                                    env_.clock.now() + kRangeEntryTimeout));
  const auto stored = ComparisonRecord::decode(text.value_or("")).value_or(ComparisonRecord{});
  if (stored.range_id == 0 || stored.range_id != progress_.range_id) progress_ = stored;
  ComparisonRecord record = progress_;
  const bool is_due = period && pass_age(env_.clock, record.completed_ms) >= *period;
  const bool restarts = is_requested_;
  if (record.range_id == 0 && !is_due && !restarts) co_return false;
  if (restarts) {
    record.cursor = {};
    if (record.difference) record.last_difference = std::exchange(record.difference, std::nullopt);
  }
  PREDA_CO_CHECK(co_await compare_range(&record));
  if (restarts) is_requested_ = false;
  progress_ = record;
  if (record.cursor.family < kFamilyCount) co_return true;
  const ComparisonRecord ended{.completed_ms = env_.clock.wall_now().time_since_epoch().count(),
                               .last_difference = record.difference};
  PREDA_CO_CHECK(co_await kComparisonSetting.put(parts_.settings, ended,
                                                 env_.clock.now() + kRangeEntryTimeout));
  progress_ = ended;
  telemetry::log_info("completed a comparison of the metadata replicas");
  co_return is_requested_;
}

// All voters, and the learners that keep up.
Result<std::vector<MemberDigest>> StateComparison::participants() const {
  std::vector<MemberDigest> members;
  for (const raft::MemberStatus& each : parts_.replica.group().members) {
    const bool is_ready = each.member.node == parts_.self ||
                          (each.is_heard && !each.needs_snapshot && !each.is_state_damaged &&
                           each.delay < kRangeEntryTimeout);
    if (is_ready)
      members.push_back({each.member});
    else if (each.member.is_voter)
      return comparison_waits_for(each.member.node, "it is down, behind or being repaired");
  }
  return members;
}

// Advances `record`, which belongs to the waiting caller.
Task<Result<void>> StateComparison::compare_range(ComparisonRecord* record) {
  PREDA_CO_TRY(std::vector<MemberDigest> members, participants());
  record->range_id = env_.random.next_u64() | 1U;
  record->range_bytes = parts_.range_bytes;
  PREDA_CO_CHECK(co_await kComparisonSetting.put(parts_.settings, *record,
                                                 env_.clock.now() + kRangeEntryTimeout));
  RangeRequest request{record->range_id};
  TaskGroup queries{env_.executor, env_.clock};
  for (MemberDigest& each : members) queries.spawn(query_member(&each, request));
  (void)co_await queries.join();
  RangeDigest any;
  for (const MemberDigest& each : members) {
    if (!each.member.is_voter) continue;
    if (!each.digest) co_return comparison_waits_for(each.member.node, each.digest.error().detail);
    if (any.index != 0 && any.index != each.digest->index)
      co_return comparison_waits_for(each.member.node, "it read the range at another log entry");
    any = *each.digest;
  }
  if (any.index == 0) co_return make_error(ErrorCode::NotLeader, "this node has no replica");
  request.majority = majority_digest(members);
  const RangeDigest reference = request.majority.value_or(any);
  if (!request.majority) {
    const std::string text = range_text(record->cursor, any) + ": " + digests_text(members);
    telemetry::log_error("found different metadata on the voters, and no majority",
                         {{"detail", text}});
    record->difference = text;
  }
  for (const MemberDigest& each : members) {
    if (!request.majority || !each.digest || *each.digest == reference) continue;
    telemetry::log_error("found a metadata replica that differs from the majority",
                         {{"node", telemetry::node_name(each.member.node)},
                          {"detail", range_text(record->cursor, reference)}});
    PREDA_CO_CHECK(co_await fetch_digest(each.member.node, request));
  }
  record->cursor = reference.next;
  co_return Result<void>{};
}

Task<void> StateComparison::query_member(MemberDigest* each, RangeRequest request) {
  each->digest = co_await fetch_digest(each->member.node, std::move(request));
}

Task<Result<RangeDigest>> StateComparison::fetch_digest(NodeId node, RangeRequest request) {
  if (node == parts_.self) co_return co_await serve(std::move(request));
  BufferChain body{Buffer::take(encode_json(request))};
  PREDA_CO_TRY(const Buffer response,
               co_await parts_.client.call(node, rpc::MessageType::compare_state, std::move(body),
                                           env_.clock.now() + kRangeDigestTimeout));
  RangeDigest digest;
  PREDA_CO_CHECK(decode_json(response.text(), digest));
  co_return digest;
}

Task<void> StateComparison::answer(rpc::Call call) {
  RangeRequest request;
  Result<RangeDigest> digest = make_error(ErrorCode::InvalidArgument, "malformed range request");
  if (decode_json(call.body().text(), request)) digest = co_await serve(std::move(request));
  co_await rpc::respond(call, digest, encode_json<RangeDigest>);
}

// An installation releases the pin, so a late verdict cannot condemn the new state.
Task<Result<RangeDigest>> StateComparison::serve(RangeRequest request) {
  StateMachine& state = parts_.state;
  const Instant deadline = env_.clock.now() + kRangeEntryTimeout;
  while (state.pinned_range_id() != request.range_id && !state.damage() &&
         env_.clock.now() < deadline && !stopping_.is_stopping())
    (void)co_await stopping_.sleep_for(kPinPollInterval);
  PREDA_CO_TRY(RangeDigest own, co_await state.load_range_digest(request.range_id));
  if (request.majority && request.majority->index == own.index && *request.majority != own) {
    std::string reason = fmt::format(
        "the stored records differ from those of a majority of the voters at log entry {}; "
        "the repair keeps them in state.damaged",
        own.index);
    co_await state.mark_damaged(std::move(reason));
  }
  co_return own;
}

Task<void> StateComparison::release_abandoned_range() {
  const Instant now = env_.clock.now();
  const std::uint64_t id = parts_.state.pinned_range_id();
  if (std::exchange(pinned_id_, id) != id) pinned_since_ = now;
  if (id != 0 && now - pinned_since_ > kPinLifetime) (void)co_await parts_.state.release_range();
}

}  // namespace predastore::meta
