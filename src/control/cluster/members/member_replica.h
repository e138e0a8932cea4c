#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/founders.h"
#include "cluster/members/leader_gate.h"
#include "cluster/members/member_messages.h"
#include "cluster/members/remote_replica.h"
#include "env/periodic_task.h"
#include "meta/state/state_machine.h"
#include "raft/identity.h"
#include "raft/reaction.h"
#include "raft/replica.h"
#include "rpc/rpc.h"

namespace predastore::cluster {

inline constexpr char kSettled = 1;  // the answer to a join after which there is nothing to do

// Where the log of a replica is; `directory` is that of the metadata.
std::string raft_directory_of(const std::string& directory, const raft::ReplicaIdentity& identity);
// Exists if the replica has committed entries that its group lacks. Contains the reason.
std::string divergence_file_of(const std::string& log_directory);

struct MemberReplicaOptions {
  std::string directory;  // of the metadata: in it who the replica is, and its log
  ClusterId cluster;
  NodeId self;
  std::vector<NodeId> first_voters;  // as the configuration says; they make the group
  bool holds_shards = false;         // a node of a new cluster has none
  bool is_founded = false;           // the cluster is known to exist (members_file.h)
  GrowthMark growth{};
  RemoteReplica::Nodes voters;   // as last known; they are queried in each search for the leader
  raft::ReplicaOptions replica;  // but for who it is
  // Notes in the metadata that the replica of a node is to vote when it has caught up, so that
  // the next leader knows it too (promotions.h).
  std::function<Task<Result<void>>(NodeId node, Instant deadline)> note_promotion;
};

// The replica of a node in all its lives: there may be none (the node does not vote), one whose
// directory was lost or is damaged and that waits to be added as a new one, one that learns, one
// that votes. Where it has none, or none that hears a leader, it knows who leads by asking others.
// Who a replica is, and why a wiped one never votes as its old self: docs/internals/raft.md.
//
// As the leader it takes members in and out, one change at a time: for operators on any node, and
// for a replica that takes the place of the one that its node has lost. Used on one loop.
class MemberReplica final : public raft::Replica {
 public:
  struct Parts {
    rpc::Server& server;
    rpc::Client& client;
    meta::StateMachine& state;
  };
  // Registers its messages with the server. All outlive this.
  static Task<Result<std::unique_ptr<MemberReplica>>> open(Environment env,
                                                           MemberReplicaOptions options,
                                                           Parts parts, RemoteReplica::Ask ask,
                                                           RemoteReplica::Nodes peers);
  ~MemberReplica() override;

  Task<void> run() override;
  Task<void> stop() override;
  Task<Result<std::string>> propose(std::string command, Instant deadline) override;
  Task<Result<std::uint64_t>> read_barrier(Instant deadline) override;
  Task<Result<void>> transfer_leadership(NodeId to, Instant deadline) override;
  Task<void> hand_over(Instant deadline) override;
  Task<Result<void>> change_members(raft::MemberChange change, Instant deadline) override;
  Task<Result<std::vector<raft::CommittedEntry>>> read_applied(std::uint64_t first_index,
                                                               std::size_t bytes_max) override;
  Task<Result<raft::LogCheck>> verify_log(std::uint64_t cursor) override;
  raft::ReplicaStatus status() const override;
  raft::GroupStatus group() const override;
  bool leads() const { return status().role == raft::ReplicaRole::leader; }
  // Of the replica here; 0: there is none.
  std::uint64_t group_id() const { return inner_ == nullptr ? 0 : identity_->group; }
  // Applies to proposals, reads and changes of members. A read through another leader opens it.
  LeaderGate& gate() { return gate_; }
  // A read barrier that ignores the gate. NotLeader unless this replica leads throughout.
  Task<Result<void>> confirm_leadership(Instant deadline);

  // By the leader, wherever it is. Errors as of Replica::change_members; Conflict, NotFound: the
  // node has a replica in the group already, or none.
  Task<Result<raft::GroupStatus>> list(Instant deadline);
  Task<Result<void>> change_node(raft::MemberChange::Kind kind, NodeId node, Instant deadline);
  Task<Result<void>> lead_from(NodeId node, Instant deadline);

  // Optional. Runs on the leader, and an error rejects the promotion.
  std::function<Task<Result<void>>(NodeId node, Instant deadline)> before_promotion;

 private:
  MemberReplica(Environment env, MemberReplicaOptions options, Parts parts, RemoteReplica::Ask ask,
                RemoteReplica::Nodes peers);

  // member_replica.cc: what there is, and what is to become of it
  Task<Result<void>> open_what_is_there();
  Task<Result<bool>> has_first_log();
  Task<Result<void>> open_inner(raft::ReplicaIdentity identity);
  Task<void> keep();
  bool is_to_announce() const;
  Task<void> decide();
  Task<void> rejoin_if_member();
  bool is_new() const;
  Task<Result<void>> become(raft::ReplicaIdentity identity);
  Task<Result<void>> become_another(std::uint64_t group);
  raft::ReplicaIdentity new_identity(std::uint64_t group);
  Task<Result<void>> replace_files(raft::ReplicaIdentity identity);
  Task<void> announce();

  // member_repair.cc: failed, damaged and outdated replicas
  bool is_retired() const { return retired_.finding != raft::Finding::none; }
  raft::Reaction react_to(const raft::Diagnosis& found, raft::Sources sources);
  raft::Sources known_sources() const;
  Task<Result<void>> open_stored(raft::ReplicaIdentity identity);
  Task<Result<void>> prepare_state(std::string log_directory);
  Task<bool> is_log_damaged(ErrorCode open_error);
  Task<void> retire(raft::Finding finding, std::string reason);
  Task<void> check_for_fork();
  Task<void> check_replica();
  Task<void> reopen(ErrorCode cause);
  Task<void> rejoin_if_safe();
  Task<void> record_divergence(std::string reason);
  Task<Result<void>> prepare_aside();
  Task<Result<void>> dispose_of_logs(std::string kept);

  // member_changes.cc: requests
  Task<void> serve(rpc::Call call);
  Task<Result<std::string>> answer(MemberRequest request, NodeId peer, Instant deadline);
  MemberState state() const;
  Task<Result<void>> prepare(std::uint64_t group);
  Task<Result<bool>> take_place(raft::VoterId replica, NodeId node, Instant deadline);
  Task<Result<void>> remove_old(raft::MemberStatus old, NodeId node, Instant deadline);
  Task<Result<void>> change_here(raft::MemberChange::Kind kind, NodeId node, Instant deadline);
  Task<Result<void>> add_here(NodeId node, Instant deadline);
  Task<Result<Buffer>> ask_leader(MemberRequest request, Instant deadline);
  Task<Result<Buffer>> ask(NodeId node, MemberRequest request, Instant deadline);
  bool needs_remote() const;

  Environment env_;
  MemberReplicaOptions options_;
  rpc::Server& server_;
  rpc::Client& client_;
  meta::StateMachine& state_machine_;
  RemoteReplica::Nodes peers_;
  RemoteReplica remote_;
  std::optional<raft::ReplicaIdentity> identity_;  // of the open or the retired replica
  std::shared_ptr<raft::Replica> inner_;
  Instant led_at_{};  // when the replica here was last seen to know a leader
  Instant membership_check_at_{};
  std::optional<Instant> lost_at_;
  Instant reopened_at_{};
  Duration reopen_delay_{};
  raft::Diagnosis retired_;  // why there is no replica although there was one
  std::pair<raft::Finding, raft::Reaction> selected_{};  // by the last react_to()
  std::string aside_;        // the directory that receives the files of the retired replica
  bool is_settled_ = false;  // the leader has nothing left to do for it
  bool is_becoming_ = false;
  bool is_changing_ = false;  // the leader's: one at a time
  bool is_running_ = false;
  LeaderGate gate_{env_.clock};
  StopSignal stopping_;
  Signal became_;
  TaskGroup tasks_;
};

}  // namespace predastore::cluster
