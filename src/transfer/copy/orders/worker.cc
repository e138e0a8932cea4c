#include "copy/orders/worker.h"

#include <algorithm>
#include <utility>

#include "env/call_on.h"
#include "rpc/respond.h"

namespace predastore::copy {
namespace {

// With so many loops, the home loop is left to the metadata and the drives, as it is by S3.
constexpr std::size_t kLoopsToSpareHome = 4;
constexpr Duration kOrderPollTime = 1s;
constexpr std::uint32_t kWorkerRequestsMax = 256;

Action expected_action(const VersionTask& task) {
  return task.sync ? task.sync->expected : task.action;
}

Task<Result<TaskResult>> forward_request(Source* source, const VersionTask* task) {
  PREDA_CO_TRY(std::string response, co_await source->forward(task->argument));
  TaskResult result{Outcome::done, std::move(response)};
  co_return result;
}

}  // namespace

// Executes the tasks of one order. A task that fails does not stop the others, unless its cause
// would fail them all. Used on one loop.
class OrderRun {
 public:
  OrderRun(const LocalStore& store, WorkerLimits& limits, std::shared_ptr<Source> source,
           Order order)
      : scope_(store, limits, std::move(source), std::move(order.context)),
        tasks_(std::move(order.tasks)),
        results_(tasks_.size()),
        ended_(store.env.clock),
        running_(store.env.executor, store.env.clock) {}

  Task<void> run() {
    for (std::size_t first = 0, end = 0; first < tasks_.size(); first = end) {
      while (end < tasks_.size() && tasks_[end].version.key == tasks_[first].version.key) ++end;
      running_.spawn(run_key(first, end));
    }
    (void)co_await running_.join();
    has_ended_ = true;
    ended_.notify_all();
  }

  // Returns at the end of the order, or at the deadline.
  Task<OrderStatus> wait(Instant deadline) {
    if (!has_ended_) (void)co_await ended_.wait_until(deadline);
    OrderStatus status{has_ended_, scope_.bytes_read(), versions_copied_, {}, abort_reason_};
    if (has_ended_ && scope_.check_wanted()) status.results = results_;
    co_return status;
  }

  OrderScope& scope() { return scope_; }
  bool has_ended() const { return has_ended_; }

 private:
  // Removals and the newest copy go first, so that readers do not see an old version as current.
  Task<void> run_key(std::size_t first, std::size_t end) {
    while (first < end && expected_action(tasks_[first]) == Action::remove)
      co_await run_task(first++);
    if (first < end && expected_action(tasks_[first]) == Action::copy) co_await run_task(first++);
    while (first < end) running_.spawn(run_task(first++));
  }

  Task<void> run_task(std::size_t index) {
    const VersionTask& task = tasks_[index];
    auto running = task.action == Action::forward ? forward_request(&scope_.source(), &task)
                                                  : scope_.local().runner->run(&scope_, &task);
    Result<TaskResult> result = co_await std::move(running);
    if (result) {
      PREDA_ASSERT(result->outcome != Outcome::unknown &&
                   results_[index].outcome == Outcome::unknown);
      if (result->outcome == (task.action == Action::copy ? Outcome::done : Outcome::copied))
        ++versions_copied_;
      results_[index] = *std::move(result);
    } else if (scope_.check_wanted()) {
      abort_reason_ = result.error().detail;
      scope_.cancel();
    }
  }

  OrderScope scope_;
  std::vector<VersionTask> tasks_;
  std::vector<TaskResult> results_;
  std::uint64_t versions_copied_ = 0;
  std::string abort_reason_;
  bool has_ended_ = false;
  Signal ended_;
  TaskGroup running_;
};

// Executes orders on one event loop. Created, used and destroyed on that loop.
class LoopWorker {
 public:
  LoopWorker(LocalStore store, const WorkerLimits::NodeShares& shares)
      : store_(std::move(store)),
        stopping_(store_.env.clock),
        limits_(store_.env, stopping_, shares),
        tasks_(store_.env.executor, store_.env.clock) {}

  // Waits up to a second for the end of the order. NotFound if the order is unknown.
  Task<Result<OrderStatus>> serve(OrderRequest request) {
    if (!request.is_forwarding) {
      limits_.rate.set_rate(request.bytes_per_second);
      limits_.requests_max = std::clamp(request.requests_max, 1U, kWorkerRequestsMax);
    }
    if (request.order) {
      PREDA_CO_CHECK(start(request.id, *std::move(request.order), request.is_forwarding));
    }
    const auto found = orders_.find(request.id);
    if (found == orders_.end()) co_return make_error(ErrorCode::NotFound, "unknown import order");
    const std::shared_ptr<OrderRun> order = found->second;
    if (request.cancels) {
      order->scope().cancel();
      co_return OrderStatus{};
    }
    order->scope().renew_lease();
    const auto& held_ms = request.held_after_ms;
    order->scope().hold_from(held_ms ? store_.env.clock.now() + *held_ms * 1ms : kNever);
    OrderStatus status = co_await order->wait(store_.env.clock.now() + kOrderPollTime);
    if (status.has_ended) orders_.erase(request.id);
    co_return status;
  }

  // Forgets the orders that no leader has collected, and the credentials that no order uses.
  Task<void> sweep() {
    std::erase_if(orders_, [](const auto& entry) {
      return entry.second->has_ended() && !entry.second->scope().check_wanted();
    });
    std::erase_if(sources_, [](const OpenSource& open) { return open.source.use_count() == 1; });
    store_.runner->sweep();
    co_return;
  }

  // Cancels the orders, and waits for them.
  Task<void> stop() {
    stopping_.stop();
    for (const auto& [id, order] : orders_) order->scope().cancel();
    for (const OpenSource& open : sources_) open.source->stop();
    store_.runner->stop();
    (void)co_await tasks_.join();
  }

 private:
  struct OpenSource {
    SourceSpec spec;
    std::size_t connections_max = 0;
    std::size_t lane = 0;  // kOrderLanes for forwarded requests
    std::shared_ptr<Source> source;
  };

  Result<std::shared_ptr<Source>> source_for(const OrderContext& context, bool is_forwarding) {
    const std::size_t lane = is_forwarding ? kOrderLanes : context.lane();
    SourceOptions options{.directories = store_.directories};
    if (!is_forwarding) options.connections_max = limits_.requests_max;
    if (context.is_urgent) options.connections_max *= WorkerLimits::kSmallPerRequest;
    for (const OpenSource& open : sources_) {
      if (open.spec == context.source && open.connections_max == options.connections_max &&
          open.lane == lane)
        return open.source;
    }
    PREDA_TRY(auto source, make_source(store_.env, context.source, options));
    sources_.push_back({context.source, options.connections_max, lane, std::move(source)});
    return sources_.back().source;
  }

  static Task<void> run_order(std::shared_ptr<OrderRun> order) { co_await order->run(); }

  Result<void> start(std::uint64_t id, Order order, bool is_forwarding) {
    if (stopping_.is_stopping())
      return make_error(ErrorCode::Unavailable, "the node is shutting down");
    if (orders_.contains(id)) return {};
    PREDA_TRY(auto source, source_for(order.context, is_forwarding));
    auto started = std::make_shared<OrderRun>(store_, limits_, std::move(source), std::move(order));
    orders_.emplace(id, started);
    tasks_.spawn(run_order(std::move(started)));
    return {};
  }

  LocalStore store_;
  StopSignal stopping_;
  WorkerLimits limits_;
  std::vector<OpenSource> sources_;
  std::map<std::uint64_t, std::shared_ptr<OrderRun>> orders_;
  TaskGroup tasks_;
};

namespace {

Task<std::unique_ptr<LoopWorker>> make_loop_worker(LocalStore store,
                                                   WorkerLimits::NodeShares shares) {
  co_return std::make_unique<LoopWorker>(std::move(store), shares);
}

Task<void> destroy_loop_worker(std::unique_ptr<LoopWorker>* worker) {
  worker->reset();
  co_return;
}

}  // namespace

Worker::Worker(const LocalStore& home, std::string_view name, Upkeep upkeep)
    : PeriodicTask(home.env.clock, {.name = name, .interval = 30s}),
      home_clock_(home.env.clock),
      upkeep_(std::move(upkeep)),
      call_ended_(home.env.clock) {
  loops_.push_back({home.env.executor, std::make_unique<LoopWorker>(home, shares_)});
}

Worker::~Worker() = default;

Task<void> Worker::add_loop(LocalStore store) {
  auto make = [&] { return make_loop_worker(store, shares_); };
  auto worker = co_await call_on(store.env.executor, std::move(make));
  loops_.push_back({store.env.executor, std::move(worker)});
}

Task<Result<OrderStatus>> Worker::serve(OrderRequest request) {
  if (is_stopping()) co_return make_error(ErrorCode::Unavailable, "the node is shutting down");
  const std::uint64_t id = request.id;
  std::vector<std::size_t> orders = count_orders_by_loop();
  if (request.order && !routes_.contains(id)) {
    const auto spared = orders.rend() - (loops_.size() >= kLoopsToSpareHome ? 1 : 0);
    const auto least_busy = std::min_element(orders.rbegin(), spared);
    routes_[id].loop = static_cast<std::size_t>(orders.rend() - least_busy - 1);
    ++*least_busy;
  }
  const auto route = routes_.find(id);
  if (route == routes_.end()) co_return make_error(ErrorCode::NotFound, "unknown import order");
  route->second.polled_at = home_clock_.now();
  if (request.bytes_per_second > 0) {
    const auto busy = std::ranges::count_if(orders, [](std::size_t count) { return count > 0; });
    request.bytes_per_second =
        std::max<std::uint64_t>(1, request.bytes_per_second / static_cast<std::uint64_t>(busy));
  }

  const bool cancels = request.cancels;
  LoopWorker* const worker = loops_[route->second.loop].worker.get();
  auto call = [worker, &request] { return worker->serve(std::move(request)); };
  has_served_ = true;
  ++calls_in_flight_;
  auto status = co_await call_on(loops_[route->second.loop].executor, std::move(call));
  --calls_in_flight_;
  call_ended_.notify_all();
  if (cancels || !status || status->has_ended) routes_.erase(id);
  co_return status;
}

// Also forgets the orders whose lease has expired.
std::vector<std::size_t> Worker::count_orders_by_loop() {
  std::erase_if(routes_, [now = home_clock_.now()](const auto& entry) {
    return now - entry.second.polled_at > kOrderLease;
  });
  std::vector<std::size_t> orders(loops_.size());
  for (const auto& [id, route] : routes_) ++orders[route.loop];
  return orders;
}

Task<void> Worker::answer(rpc::Call call) {
  OrderRequest request;
  Result<OrderStatus> status = make_error(ErrorCode::InvalidArgument, "malformed import order");
  if (decode_json(call.body().text(), request)) status = co_await serve(std::move(request));
  co_await rpc::respond(call, status, encode_json<OrderStatus>);
}

Task<Result<void>> Worker::run_once() {
  // By index, because add_loop() may run in between.
  for (std::size_t i = 0; has_served_ && i < loops_.size(); ++i) {
    auto sweep = [worker = loops_[i].worker.get()] { return worker->sweep(); };
    co_await call_on(loops_[i].executor, std::move(sweep));
  }
  if (upkeep_) upkeep_();
  co_return Result<void>{};
}

// The loops stop concurrently, because one may wait for the shares that another holds.
Task<void> Worker::run() {
  co_await PeriodicTask::run();
  TaskGroup stopping{loops_.front().executor, home_clock_};
  for (const Loop& loop : loops_)
    stopping.spawn(call_on(loop.executor, [&loop] { return loop.worker->stop(); }));
  (void)co_await stopping.join();
  while (calls_in_flight_ > 0) co_await call_ended_.wait();
  for (Loop& loop : loops_) {
    auto destroy = [&loop] { return destroy_loop_worker(&loop.worker); };
    co_await call_on(loop.executor, std::move(destroy));
  }
  loops_.clear();
}

}  // namespace predastore::copy
