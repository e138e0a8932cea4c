#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "copy/orders/order_scope.h"
#include "copy/orders/order_sender.h"
#include "env/periodic_task.h"
#include "meta/replication.h"

namespace predastore::push {

class Sender;
struct SenderContext;

// Runs a Sender for each replication destination while this node is the metadata leader.
class Dispatcher final : public PeriodicTask {
 public:
  // As meta::fetch_replications(), but each owner is the id of an account.
  using FetchReplications =
      std::function<Task<Result<meta::pb::ReplicationList>>(Instant deadline)>;

  Dispatcher(Environment env, copy::OrderSender::Parts workers, std::function<bool()> is_leader,
             FetchReplications fetch);
  ~Dispatcher() override;

  // As those of PeriodicTask, but they include the senders.
  Task<void> run();
  void stop();

  void on_change(Incarnation bucket);
  bool is_enabled() const override;

 private:
  using DestinationId = std::pair<std::uint64_t, std::uint32_t>;  // starts with the incarnation

  Task<Result<void>> run_once() override;
  void reconcile(const meta::pb::ReplicationList& list);

  std::unique_ptr<SenderContext> context_;
  FetchReplications fetch_;
  std::map<DestinationId, std::shared_ptr<Sender>> senders_;
  bool is_active_ = false;
  bool has_changes_ = true;
  Instant next_sweep_{};
  TaskGroup tasks_;
};

// Sends the items of replication queues from the loop of `env`. Every item can be repeated.
std::shared_ptr<copy::TaskRunner> make_item_runner(Environment env);

}  // namespace predastore::push
