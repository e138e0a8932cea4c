#pragma once

#include <functional>
#include <optional>

#include "env/task_list.h"
#include "journal/compare/rollback_guard.h"
#include "journal/departure.h"
#include "journal/writer/checkpointer.h"

namespace predastore::journal {

// A node's part in keeping checkpoints and a journal of the metadata on the data drives
// (docs/internals/journal.md). Every node stores fragments; the leader writes them. Used on one
// loop.
class Journal {
 public:
  // All outlive this.
  struct Parts {
    ClusterId cluster;
    NodeId self;
    std::string data_dir;
    meta::MetaService& meta;
    meta::StateMachine& state;
    cluster::MemberReplica& replica;
    backup::ScheduledBackups& backups;
    kms::KeyManager& keys;
    rpc::Client& client;
    FragmentStore& store;
    std::function<RsConfig()> default_scheme;
    std::function<bool()> has_metadata;  // see Response
    std::function<bool()> has_clients;
    Duration checkpoint_interval;
    std::string config_path;
  };
  Journal(Environment env, Parts parts);

  Task<void> answer(rpc::Call call);
  void start(TaskList& tasks);
  void stop() { client_.cancel(); }  // with the tasks
  Task<void> close();                // after the tasks have ended

  RollbackGuard& guard() { return guard_; }
  FragmentStore& store() { return parts_.store; }
  Departure& departure() { return departure_; }
  // For raft::ReplicaOptions.
  std::uint64_t retained_after() const;
  // For repair::RepairOptions. Also succeeds if only garbage collection can make space.
  Task<Result<void>> wait_for_garbage(WriteEpoch newest, Instant deadline);
  // From the leader. NotFound until a new leader has listed the journal.
  Task<Result<cluster::JournalHealth>> fetch_health(Instant deadline);

 private:
  bool is_leader() const;
  Task<Result<Response>> execute(NodeId peer, rpc::MessageType type, Buffer body, Instant deadline);
  Task<MetadataReport> report_metadata(JournalEnd end);
  Task<Result<std::string>> unwrap_for(NodeId peer, std::string key_id, std::string wrapped);
  std::optional<Error> obstacle() const;
  bool is_stalled() const;
  bool needs_space() const;
  Result<cluster::JournalHealth> health() const;
  std::string problem() const;

  Environment env_;
  Parts parts_;
  FragmentClient client_;
  DriveSurvey survey_;
  PieceWriter writer_;
  Appender appender_;
  Checkpointer checkpointer_;
  RollbackGuard guard_;
  Departure departure_{
      env_.clock,
      {parts_.self, parts_.meta, parts_.state, parts_.replica, client_, appender_, checkpointer_}};
};

}  // namespace predastore::journal
