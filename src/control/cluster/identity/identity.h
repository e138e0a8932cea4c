#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/identity/group_guard.h"
#include "cluster/identity/presence.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "env/sync.h"
#include "rpc/rpc.h"

namespace predastore::cluster {

// Keeps two live nodes from having one identity, as a machine and its copy do. Every node makes
// itself known to a few others each second; who is told of another one that has had the identity
// for longer ends itself. Before a node takes part in anything it waits until nobody names another
// one, so a copy stores no byte that would be gone with it.
//
// Nodes that cannot be asked say nothing, and those of a version that does not know the message
// neither: a node that reaches nobody starts. Used on one loop.
class Identity final : public PeriodicTask {
 public:
  struct Access {
    NodeId self;
    std::function<std::vector<NodeId>()> nodes;      // of the cluster
    std::function<void(const std::string&)> refuse;  // this one is the second; why, for people
    GroupGuard* groups = nullptr;                    // told what others say of groups; may be null
  };

  // `client` reaches everybody, whichever group he is of. Without a presence the node answers
  // others and does not make itself known.
  Identity(Environment env, rpc::Client& client, std::optional<Presence> presence, Access access);

  bool is_enabled() const override { return presence_ && !is_clone_; }
  void stop();
  Task<void> wait_until_clear();  // or until stop()
  Task<void> answer(rpc::Call call);
  // That were heard by this node, or of, in the last minutes.
  std::vector<CloneSighting> clones() const;

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<PresenceRound> ask_all();
  std::vector<NodeId> others_to_ask(std::vector<NodeId> nodes);
  Task<void> ask(NodeId node, Instant deadline, PresenceRound* round);
  std::optional<GroupNews> news() const;
  void note(const PresenceRound& round);

  Environment env_;
  rpc::Client& client_;
  std::optional<Presence> presence_;
  Access access_;
  PresenceBook book_;
  std::string own_clone_;  // where it was last
  Instant own_clone_heard_{};
  std::size_t next_other_ = 0;
  bool is_clear_ = false;
  bool is_clone_ = false;
  Signal cleared_;
};

}  // namespace predastore::cluster
