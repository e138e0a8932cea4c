#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cluster/members/member_replica.h"
#include "journal/compare/comparison.h"
#include "journal/writer/appender.h"
#include "meta/meta_service.h"

namespace predastore::journal {

// Compares the leader's metadata with the journal and the other replicas, and keeps the LeaderGate
// closed while any of them is ahead (docs/internals/journal.md, "Rollbacks"). Used on one loop.
class RollbackGuard final : public PeriodicTask {
 public:
  // All outlive this.
  struct Parts {
    NodeId self;
    meta::MetaService& meta;
    meta::StateMachine& state;
    cluster::MemberReplica& replica;
    FragmentClient& client;
    const DriveSurvey& survey;
    Appender& appender;
  };
  RollbackGuard(Clock& clock, Parts parts);

  // Closes the gate. The leader passes its objection on, so that every node reports it.
  void object(const std::string& objection);
  // A node that was rolled back and ran in isolation leaves a second branch. If this log is the
  // longer one, the cluster continues in a new history, with the sweep off. The call then fails.
  Task<Result<void>> check_branches(const Catalog* catalog);
  // On any node: the last segment on the drives that a recovery or restore has left behind.
  Task<Result<std::optional<PieceName>>> fetch_abandoned(Instant deadline);

  bool is_enabled() const override { return parts_.replica.leads(); }

 private:
  struct Evidence {
    Catalog catalog{};
    NodeId newest_node{};
    std::uint64_t newest_index = 0;  // that this node has applied
    bool has_absent_nodes = false;
    bool has_absent_drives = false;
    bool has_failed_listing = false;
  };

  Task<Result<void>> run_once() override;
  Task<Result<void>> compare();
  Task<void> find_recovery();
  Task<Evidence> collect(std::vector<NodeId> nodes);
  std::string find_objection(const Evidence& evidence, const Cutoff& cutoff) const;
  Task<Result<void>> store(meta::JournalCutoff cutoff);

  Clock& node_clock_;
  Parts parts_;
  cluster::LeaderGate& gate_;
  std::optional<Instant> wait_until_;  // for nodes that start together with this one
  // Of the last comparison.
  std::uint64_t term_ = 0;
  std::uint64_t survey_changes_ = 0;
  Instant repeat_at_{};
};

}  // namespace predastore::journal
