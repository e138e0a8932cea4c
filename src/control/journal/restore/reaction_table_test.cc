// Every finding on each of up to three replicas, as the server and as `recover` judge it.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>

#include "journal/restore/recovery_plan.h"
#include "journal/testing/catalog_fixture.h"
#include "raft/reaction.h"

namespace predastore::journal {
namespace {

using raft::Finding;
using raft::Quorum;
using raft::Reaction;

constexpr std::array kAllFindings{
    Finding::none,     Finding::damaged_state,  Finding::damaged_replica,
    Finding::missing,  Finding::rolled_back,    Finding::diverged,
    Finding::replaced, Finding::maybe_abandoned};
constexpr std::uint64_t kTableJournalEnd = 20;
constexpr std::array<std::uint64_t, 3> kTableIndexes{15, kTableJournalEnd, 25};

struct TableReplica {
  Finding finding = Finding::none;
  std::uint64_t index = 0;  // committed
};
using TableRow = std::vector<TableReplica>;  // the local replica comes first

std::vector<TableRow> all_table_rows() {
  std::vector<TableRow> rows(1);
  for (std::size_t i = 0; rows[i].size() < 3; ++i) {
    for (const Finding finding : kAllFindings) {
      for (const std::uint64_t index : kTableIndexes) {
        TableRow longer = rows[i];
        longer.push_back({finding, index});
        rows.push_back(std::move(longer));
      }
    }
  }
  rows.erase(rows.begin());
  return rows;
}

std::string describe_row(const TableRow& row) {
  std::string text;
  for (const TableReplica& each : row)
    text += fmt::format("finding {} at {}; ", static_cast<int>(each.finding), each.index);
  return text;
}

// The last entry of the quorum that the other replicas can form. Zero: they cannot serve.
std::uint64_t quorum_index(const TableRow& row) {
  if (row.size() < 3 || !raft::may_vote(row[1].finding) || !raft::may_vote(row[2].finding))
    return 0;
  if (row[1].finding != Finding::none && row[2].finding != Finding::none) return 0;
  const std::uint64_t index = std::max(row[1].index, row[2].index);
  return index < kTableJournalEnd ? 0 : index;
}

bool is_readable_replica(const TableReplica& replica) {
  return replica.finding != Finding::damaged_replica && replica.finding != Finding::missing;
}

bool is_safe_reaction(Reaction reaction, const TableRow& row, const raft::Sources& sources) {
  const auto [finding, index] = row[0];
  const bool is_other_history = finding == Finding::diverged || finding == Finding::replaced;
  switch (reaction) {
    case Reaction::serve: return finding == Finding::none;
    case Reaction::fail_over: return sources.has_intact_copy && !is_other_history;
    case Reaction::replay_log: return finding == Finding::damaged_state && sources.has_complete_log;
    case Reaction::fetch_state: return finding == Finding::damaged_state && sources.has_intact_peer;
    case Reaction::rejoin:
      return quorum_index(row) >= index && !is_other_history && !raft::may_vote(finding);
    case Reaction::wait_for_peers: return row.size() > 1 && quorum_index(row) == 0;
    case Reaction::needs_operator: break;
  }
  return is_other_history || sources.has_unique_entries ||
         (row.size() == 1 && !sources.has_intact_copy);
}

class ReactionTable : public CatalogFixture {
 protected:
  ReactionTable() {
    add_checkpoint(10);
    add({.last = kTableJournalEnd, .first = 8, .time_ms = kTableJournalEnd});
  }

  Sources sources_of(const TableRow& row, bool is_serving) const {
    Sources sources;
    sources.scan.catalog = catalog_;
    sources.scan.peers.resize(row.size() - 1);
    std::vector<std::uint64_t> voters{1, 2, 3};
    voters.resize(row.size());
    for (std::size_t i = 0; i < row.size(); ++i) {
      NodeMetadata& node = i == 0 ? sources.local : sources.scan.peers[i - 1];
      node.name = std::to_string(i);
      node.is_serving = is_serving && i > 0;
      if (!is_readable_replica(row[i])) continue;
      const auto [finding, index] = row[i];
      ReplicaPosition& replica = node.replica.emplace(
          ReplicaPosition{7, index, i + 1, voters, index, 1, static_cast<std::int64_t>(index)});
      if (finding == Finding::damaged_state) replica.state_damage = "bad block";
      if (finding == Finding::diverged && i == 0) replica.finding = finding;
      if (finding == Finding::replaced) node.replaced_groups.push_back(--replica.group);
    }
    if (row[0].finding == Finding::damaged_replica) sources.local_damage = "bad vote";
    if (row[0].finding == Finding::missing || row[0].finding == Finding::rolled_back ||
        row[0].finding == Finding::maybe_abandoned)
      sources.start_obstacle = "no usable copy";
    return sources;
  }

  static bool keeps_all(const RecoveryPlan& plan, const TableRow& row, bool is_serving) {
    std::uint64_t known = kTableJournalEnd;
    for (const TableReplica& each : row) {
      if (is_readable_replica(each) && each.finding != Finding::replaced)
        known = std::max(known, each.index);
    }
    switch (plan.step) {
      case RecoveryStep::start: return row[0].finding == Finding::none || !plan.repair.empty();
      case RecoveryStep::restore: return known == kTableJournalEnd;
      case RecoveryStep::rejoin:
        return row[0].finding == Finding::replaced ||
               (is_serving && quorum_index(row) >= known && row[0].finding != Finding::diverged);
      case RecoveryStep::recover:
      case RecoveryStep::elsewhere: break;
    }
    const TableReplica& chosen = row[std::stoul(plan.node)];
    return chosen.index == known && chosen.finding != Finding::damaged_state;
  }
};

TEST_F(ReactionTable, a_server_drops_no_committed_entry_and_needs_no_operator_otherwise) {
  std::set<Reaction> seen;
  for (const TableRow& row : all_table_rows()) {
    raft::Sources sources;
    if (row.size() > 1)
      sources.quorum = quorum_index(row) == 0 ? Quorum::unconfirmed : Quorum::serving;
    sources.has_unique_entries = quorum_index(row) != 0 && row[0].index > quorum_index(row);
    sources.has_intact_peer =
        std::ranges::count(row.begin() + 1, row.end(), Finding::none, &TableReplica::finding) > 0;
    for (unsigned means = 0; means < 4; ++means) {
      sources.has_intact_copy = (means & 1U) != 0;
      sources.has_complete_log = (means & 2U) != 0;
      const Reaction reaction = raft::react(row[0].finding, sources);
      ASSERT_TRUE(is_safe_reaction(reaction, row, sources)) << describe_row(row) << means;
      seen.insert(reaction);
    }
  }
  EXPECT_EQ(seen.size(), 7U);
}

TEST_F(ReactionTable, recover_drops_a_known_committed_entry_only_with_accept_loss) {
  std::set<RecoveryStep> seen;
  for (const TableRow& row : all_table_rows()) {
    for (const bool is_serving : {false, true}) {
      if (is_serving && quorum_index(row) == 0) continue;
      const Sources sources = sources_of(row, is_serving);
      if (const Result<RecoveryPlan> plan = plan_recovery(sources, false)) {
        ASSERT_TRUE(keeps_all(*plan, row, is_serving)) << describe_row(row) << is_serving;
        seen.insert(plan->step);
        continue;
      }
      // A node with a readable replica is never left without a way to continue.
      const Result<RecoveryPlan> accepted = plan_recovery(sources, true);
      ASSERT_TRUE(accepted || !is_readable_replica(row[0])) << describe_row(row);
      if (row[0].finding == Finding::damaged_state) {
        ASSERT_NE(accepted->step, RecoveryStep::recover) << describe_row(row);
      }
    }
  }
  EXPECT_EQ(seen.size(), 5U);
}

}  // namespace
}  // namespace predastore::journal
