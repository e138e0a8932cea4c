#include "cluster/members/membership.h"

#include <algorithm>

#include "cluster/members/leader_wait.h"
#include "meta/settings.h"

namespace predastore::cluster {
namespace {

bool has_voter(const GroupReport& report, NodeId node) {
  return std::ranges::any_of(report.members, [node](const MemberReport& each) {
    return each.node == node && each.is_voter;
  });
}

}  // namespace

Task<Result<GroupReport>> Membership::group(Instant deadline) {
  PREDA_CO_TRY(const raft::GroupStatus found, co_await replica_.list(deadline));
  GroupReport report;
  report.group = found.group;
  report.last_index = found.last_index;
  for (const raft::MemberStatus& each : found.members) {
    MemberReport member;
    member.replica = each.member.id.value();
    member.node = each.member.node;
    member.is_voter = each.member.is_voter;
    member.is_leader = each.member.id == found.self;
    member.is_heard = each.is_heard;
    member.needs_snapshot = each.needs_snapshot;
    member.stored_index = each.stored_index;
    report.members.push_back(member);
  }
  co_return report;
}

Task<Result<void>> Membership::change(MemberVerb verb, NodeId node, Instant deadline) {
  using Kind = raft::MemberChange::Kind;
  switch (verb) {
    case MemberVerb::add:
      co_return co_await replica_.change_node(Kind::add_learner, node, deadline);
    case MemberVerb::promote:
      co_return co_await replica_.change_node(Kind::promote, node, deadline);
    case MemberVerb::demote: co_return co_await replica_.change_node(Kind::demote, node, deadline);
    case MemberVerb::remove: co_return co_await replica_.change_node(Kind::remove, node, deadline);
    case MemberVerb::transfer: break;
  }
  co_return co_await replica_.lead_from(node, deadline);
}

// The new number is stored first; otherwise the leader could undo the change immediately.
Task<Result<void>> Membership::change_by_operator(Clock& clock, meta::SettingsService& meta,
                                                  MemberVerb verb, NodeId node) {
  using meta::settings::kIsVoterCountChosen;
  using meta::settings::kVoterCount;
  const auto deadline = [&clock] { return clock.now() + 20s; };
  const Instant start_by = clock.now() + kLeaderWaitMax;
  PREDA_CO_TRY(const GroupReport report, co_await fetch_group(clock, *this));
  const auto voters =
      static_cast<std::uint32_t>(std::ranges::count_if(report.members, &MemberReport::is_voter));
  const bool is_voter = has_voter(report, node);
  const bool adds_vote = verb == MemberVerb::promote && !is_voter;
  const bool removes_vote = (verb == MemberVerb::demote || verb == MemberVerb::remove) && is_voter;
  if (!adds_vote && !removes_vote)
    co_return co_await change_group(clock, *this, verb, node, start_by);
  PREDA_CO_TRY(const auto before, co_await kVoterCount.get(meta, deadline()));
  // While nodes are down, there can be fewer voters than the stored number.
  const std::uint32_t wanted =
      adds_vote ? std::max(before.value_or(0), voters + 1) : std::max(voters - 1, 1U);
  PREDA_CO_TRY(const auto was_chosen, co_await kIsVoterCountChosen.get(meta, deadline()));
  PREDA_CO_CHECK(co_await kIsVoterCountChosen.put(meta, 1, deadline()));
  PREDA_CO_CHECK(co_await kVoterCount.put(meta, wanted, deadline()));
  auto changed = co_await change_group(clock, *this, verb, node, start_by);
  if (!changed && verb != MemberVerb::remove &&
      changed.error().code == ErrorCode::InvalidArgument) {
    // The leader acts on the stored number too, and may have made the same change first.
    const Result<GroupReport> after = co_await fetch_group(clock, *this);
    if (after && has_voter(*after, node) == adds_vote) co_return Result<void>{};
  }
  if (!changed && changed.error().code != ErrorCode::TimedOut) {
    const auto restore = [&](std::optional<std::uint32_t> now) {
      return now == wanted ? before : now;
    };
    (void)co_await kVoterCount.update(meta, restore, deadline());
    if (!was_chosen) (void)co_await kIsVoterCountChosen.clear(meta, deadline());
  }
  co_return changed;
}

}  // namespace predastore::cluster
