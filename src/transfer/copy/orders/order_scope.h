#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "copy/orders/order.h"
#include "env/environment.h"
#include "env/sync.h"
#include "jobs/throttle.h"
#include "kms/key_service.h"
#include "meta/meta_service.h"
#include "object/object_store.h"

namespace predastore::copy {

class TaskRunner;

// The parts of one event loop that a worker writes through. They outlive the worker.
struct LocalStore {
  Environment env;
  object::ObjectStore& objects;
  meta::MetaService& meta;
  kms::KeyService* keys = nullptr;
  std::function<bool()> has_room{};  // for more metadata; may be empty
  std::shared_ptr<TaskRunner> runner{};
  DirectoryAccess* directories = nullptr;  // only of an import
};

inline constexpr Duration kOrderLease = 15s;

// The limits that the orders of one loop share.
struct WorkerLimits {
  static constexpr std::uint64_t kShares = 1U << 16;
  // The small transfers of urgent orders that count as one request. Latency limits their rate,
  // which must match that of all the source's writers.
  static constexpr std::uint32_t kSmallPerRequest = 4;
  struct LaneShares {
    std::shared_ptr<SharedCount> count = std::make_shared<SharedCount>(kShares);
  };
  using NodeShares = std::array<LaneShares, kOrderLanes>;

  WorkerLimits(const Environment& env, StopSignal& stop, const NodeShares& of_node)
      : rate(env, stop, 0) {
    for (const LaneShares& lane : of_node) shares.emplace_back(env.executor, env.clock, lane.count);
  }

  jobs::Throttle rate;
  std::deque<Semaphore> shares;  // of the node, by lane; a request takes kShares / requests_max
  std::uint32_t requests_max = 1;
};

// What the tasks of one order share. Used on one loop.
class OrderScope {
 public:
  OrderScope(LocalStore store, WorkerLimits& limits, std::shared_ptr<Source> source,
             OrderContext context);

  const LocalStore& local() const { return local_; }
  Source& source() const { return *source_; }
  const OrderContext& context() const { return context_; }
  Instant deadline() const;
  meta::WriteDeadline write_deadline() const;

  // Waits until the worker may send another request to the source. Large transfers count as
  // several, because they take the memory and bandwidth of clients' uploads.
  Task<Result<SemaphoreHold>> admit(std::uint64_t size_bytes);
  // Reads within the rate limit.
  Task<Result<Buffer>> read(SourceBody& body, std::size_t max_bytes);
  std::uint64_t bytes_read() const { return bytes_read_; }

  void renew_lease();
  void cancel() { lease_end_ = Instant{}; }
  // Cancelled once the leader no longer waits for the order.
  Result<void> check_wanted() const;
  // A standby holds its orders while the source does not respond, because it could return with
  // restored metadata. Call this before acting on a response. Data that is tied to an earlier
  // response by its ETag needs no call. Fails like check_wanted().
  Task<Result<void>> wait_while_held() const;
  void hold_from(Instant time) { held_from_ = time; }
  // Fails if the source's bucket is unavailable. Succeeds while another task is checking.
  Task<Result<void>> probe_source();

 private:
  LocalStore local_;
  WorkerLimits& limits_;
  std::shared_ptr<Source> source_;
  OrderContext context_;
  Instant lease_end_;
  std::uint64_t bytes_read_ = 0;
  bool is_probing_ = false;
  Instant held_from_ = kNever;
};

// Executes the tasks of one feature for a Worker. Used on one loop.
class TaskRunner {
 public:
  virtual ~TaskRunner() = default;
  // The arguments outlive the task. An error aborts the whole order.
  virtual Task<Result<TaskResult>> run(OrderScope* scope, const VersionTask* task) = 0;
  // Closes the connections that no task uses.
  virtual void sweep() {}
  // Makes running tasks fail promptly, and releases everything that belongs to the loop.
  virtual void stop() {}
};

// Errors of the source and of this cluster have the same codes, but call for different reactions.
Error source_error(Error error);
std::optional<Error> as_source_error(const Error& error);
inline bool is_replaced_at_source(const Error& error) {
  return error.code == ErrorCode::Conflict && as_source_error(error);
}
template <class T>
Result<T> from_source(Result<T> result) {
  if (result) return result;
  return source_error(std::move(result).error());
}

}  // namespace predastore::copy
