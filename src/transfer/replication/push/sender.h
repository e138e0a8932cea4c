#pragma once

#include <functional>
#include <set>
#include <string>
#include <utility>

#include "env/backoff.h"
#include "replication/push/decisions.h"
#include "replication/push/destination.h"
#include "replication/push/late_writes.h"
#include "replication/push/order_flights.h"

namespace predastore::push {

// What the senders of a node share. It outlives them.
struct SenderContext {
  SenderContext(Environment its_env, copy::OrderSender::Parts parts, std::function<bool()> leads)
      : env(its_env), meta(parts.meta), is_leader(std::move(leads)), workers(env, parts) {}

  Environment env;
  meta::MetaService& meta;
  std::function<bool()> is_leader;
  Workers workers;
  ServicePool services{env, kRequestIdleTimeout};
  std::size_t item_count = 0;  // in all windows
};

// Empties the queue of one destination. One coroutine makes all its metadata calls, so each read
// reflects the results that were stored before it. Used on the leader's home loop.
class Sender {
 public:
  // The owner of `replication` is the id of an account.
  Sender(SenderContext& context, const meta::pb::Replication& replication,
         const meta::pb::ReplicationDestination& destination);

  Task<void> run();
  void stop();
  void wake();  // after its stored state has changed

 private:
  Task<Result<void>> step();
  Instant next_step() const;
  bool is_stopped() const { return state_ == SenderState::stopped; }
  bool is_active() const;
  bool is_sending() const;
  bool has_work() const;

  Task<Result<void>> collect();
  bool record(const WindowItem& item, const copy::TaskResult& ended);
  Task<Result<void>> store();
  Task<Result<void>> advance(meta::pb::AdvanceReplication command);
  template <class Command>
  Task<Result<void>> submit(Command command);
  Task<Result<void>> scan();

  Task<Result<void>> probe();
  Task<Result<std::string>> examine(const BucketRecord& source);
  Task<Result<bool>> check_lineage();
  Task<Result<void>> store_lineage(RemoteBucket::Lineage lineage);
  Task<Result<bool>> load_service();
  void begin_outage(const std::string& error, SenderEvent cause);
  void end_outage();
  void cancel_orders();

  Task<Result<void>> read_failed();
  Task<Result<void>> read_queue();
  Task<Result<meta::pb::ReplicationPage>> read(meta::pb::ReadReplication query);
  std::uint32_t room() const;
  std::string current_error() const;
  copy::OrderContext order_context() const;

  Instant now() const { return context_.env.clock.now(); }

  SenderContext& context_;
  const Incarnation incarnation_;
  const std::string bucket_;
  const std::string account_id_;
  // A promotion changes these two, and replaces all destinations.
  const meta::ReplicaOrigins origins_;
  const std::int64_t promoted_ms_;
  meta::pb::ReplicationDestination stored_;
  TargetService service_;

  Signal changed_;
  ItemWindow window_;
  OrderFlights flights_;
  LateWrites late_writes_;
  std::set<std::string> displaced_keys_;
  std::string pause_reason_;  // until it is stored
  // Of the items below this one, the previous leader may have sent the failed ones and one window.
  const std::uint64_t inherited_end_;
  std::uint64_t inherited_next_ = 0;
  std::size_t inherited_count_ = 0;
  bool has_retried_all_ = false;
  std::size_t counted_items_ = 0;  // in SenderContext::item_count

  std::string error_;  // of the destination as a whole
  SenderState state_ = SenderState::unchecked;
  bool is_predastore_ = false;
  bool is_position_stale_ = true;  // the stored one may precede a completed item
  bool permits_head_ = false;      // the last HeadBucket succeeded
  Instant next_probe_{};
  Instant next_idle_probe_{};
  Backoff probe_backoff_{500ms, 15s};

  std::string retry_key_;  // where the round over the failed items continues
  Instant next_retry_{};
  Backoff retry_backoff_{1s, 5min};

  bool is_woken_ = true;
};

}  // namespace predastore::push
