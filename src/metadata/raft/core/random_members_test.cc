// Long random histories of groups whose members come, go and lose their disks.
#include <gtest/gtest.h>

#include <iostream>

#include "env/testing/seed_sample.h"
#include "raft/testing/core_cluster.h"

namespace predastore::raft {
namespace {

using raft::testing::CoreCluster;
using Kind = MemberChange::Kind;

struct Coverage {
  std::size_t committed = 0;
  int snapshots = 0;
  int changes = 0;
  int wiped = 0;
};

// Voters of three come and go among nine replicas, logs are trimmed, disks are lost within what the
// group promises to survive.
class RandomMembers {
 public:
  RandomMembers(unsigned seed, Coverage& coverage) : cluster_(3, seed, 9), coverage_(coverage) {}

  void run(int steps) {
    for (int step = 0; step < steps && !::testing::Test::HasFatalFailure(); ++step) {
      this->step();
      cluster_.check();
    }
    finish();
  }

 private:
  // A change that takes a vote away, until the others have answered the leader that asks them.
  struct Question {
    VoterId leader;
    std::uint64_t asked = 0;
    Kind kind = Kind::remove;
    VoterId id;
    int steps_left = 60;
  };

  VoterId some() { return cluster_.voters()[random() % cluster_.voters().size()]; }
  unsigned random() { return static_cast<unsigned>(cluster_.random()()); }

  void step() {
    if (question_.has_value()) finish_change();
    const auto choice = random() % 100;
    if (choice < 50 && cluster_.network_size() > 0) {
      cluster_.deliver(random() % std::min<std::size_t>(cluster_.network_size(), 16),
                       random() % 20 == 0);
    } else if (choice < 53 && cluster_.network_size() > 0) {
      cluster_.lose(random() % cluster_.network_size());
    } else if (choice < 70) {
      cluster_.save_one(some());
    } else if (choice < 82) {
      cluster_.tick_all(std::chrono::microseconds(random() % 1500));
    } else if (choice < 88) {
      cluster_.propose(cluster_.leader().value_or(some()), std::to_string(++command_));
    } else if (choice < 92) {
      change();
    } else if (choice < 94) {
      const VoterId id = some();
      cluster_.trim(id, random() % (cluster_.at(id).applied.size() + 1));
    } else if (choice < 97) {
      cluster_.fetch(some());
    } else if (choice == 97) {
      const VoterId id = some();
      if (lost_.contains(id)) return;
      if (cluster_.at(id).core == nullptr) {
        cluster_.start(id);
      } else if (random() % 3 == 0) {
        cluster_.crash(id);
      }
    } else if (choice == 98) {
      random() % 4 == 0 ? wipe() : cluster_.cut(some());
    } else {
      cluster_.heal();
    }
  }

  void change() {
    const auto leader = cluster_.leader();
    if (!leader.has_value()) return;
    const auto kind = static_cast<Kind>(random() % 4);
    VoterId id = some();
    if (!lost_.empty() && random() % 2 == 0) id = *lost_.begin();
    const Configuration& now = cluster_.at(*leader).core->configuration();
    // Nobody comes back under an id that was lost or removed.
    if (kind == Kind::add_learner && (lost_.contains(id) || was_member_.contains(id))) return;
    if (kind == Kind::remove && now.members.size() <= 3 && !lost_.contains(id)) return;
    if (kind == Kind::remove || kind == Kind::demote) {
      if (!question_.has_value())
        question_ = Question{*leader, cluster_.ask_members(*leader), kind, id};
      return;
    }
    if (cluster_.change(*leader, kind, id)) {
      ++coverage_.changes;
      was_member_.insert(id);
    }
  }

  void finish_change() {
    const Question& question = *question_;
    const auto changed =
        cluster_.change(question.leader, question.kind, question.id, question.asked);
    coverage_.changes += changed ? 1 : 0;
    if (changed || --question_->steps_left == 0) question_.reset();
  }

  // Only while nobody who is lost still counts anywhere, and not between an answer to a leader that
  // asks and the change that rests on it: no leader could know.
  void wipe() {
    if (question_.has_value()) return;
    const VoterId id = some();
    if (lost_.contains(id) || id.value() > 6) return;
    for (const VoterId each : cluster_.voters()) {
      const auto& core = cluster_.at(each).core;
      if (lost_.contains(each)) continue;
      if (core == nullptr || !core->is_configuration_committed()) return;
      if (core->configuration().is_voter(id) && core->configuration().voter_count() < 3) return;
      for (const VoterId gone : lost_)
        if (core->configuration().is_voter(gone)) return;
    }
    cluster_.wipe(id);
    lost_.insert(id);
    was_member_.insert(id);
    ++coverage_.wiped;
  }

  void finish() {
    coverage_.committed += cluster_.committed().size();
    coverage_.snapshots += cluster_.installed_snapshots;
    cluster_.heal();
    for (const VoterId id : cluster_.voters()) {
      if (cluster_.at(id).core == nullptr && !lost_.contains(id)) cluster_.start(id);
    }
    cluster_.settle(300);
    const auto leader = cluster_.leader();
    ASSERT_TRUE(leader.has_value());
    ASSERT_TRUE(cluster_.propose(*leader, "last"));
    cluster_.settle(100);
    ASSERT_FALSE(cluster_.committed().empty());
    EXPECT_EQ(cluster_.committed().back().command, "last");
    for (const Member& member : cluster_.at(*leader).core->configuration().members) {
      if (lost_.contains(member.id)) continue;
      EXPECT_EQ(cluster_.at(member.id).applied.size(), cluster_.committed().size());
    }
  }

  CoreCluster cluster_;
  Coverage& coverage_;
  std::optional<Question> question_;
  std::set<VoterId> lost_;
  std::set<VoterId> was_member_{VoterId{1}, VoterId{2}, VoterId{3}};
  int command_ = 0;
};

TEST(RaftMembership, random_histories_with_changes_snapshots_and_lost_disks_keep_the_invariants) {
  Coverage coverage;
  for (unsigned seed = 1; seed <= last_seed(1, 400) && !HasFatalFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomMembers(seed, coverage).run(12000);
  }
  std::cout << coverage.committed << " committed, " << coverage.changes << " changes, "
            << coverage.snapshots << " snapshots, " << coverage.wiped << " wiped" << std::endl;
  EXPECT_GT(coverage.committed, for_seeds_run(3000u));
  EXPECT_GT(coverage.changes, for_seeds_run(300));
  EXPECT_GT(coverage.snapshots, for_seeds_run(50));
  EXPECT_GT(coverage.wiped, for_seeds_run(20));
}

}  // namespace
}  // namespace predastore::raft
