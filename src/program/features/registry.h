#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "admin/dispatcher.h"
#include "env/task_list.h"
#include "jobs/job_runner.h"
#include "object/object_store.h"
#include "rpc/rpc.h"

namespace predastore::features {

namespace api = admin::api;
using admin::Audience;
using admin::FeatureHealth;
using admin::Response;
using admin::route;
using admin::RouteOptions;
using admin::Sessions;

// The parts of one event loop. Writes through them do not count as client load, for which repair
// slows down.
struct LoopParts {
  Environment env;
  object::ObjectStore& objects;
  meta::MetaService& meta;
};

enum class Event : std::uint8_t {
  drives_changed,
  draining,  // the process is about to wait for the requests in flight
  stopping,  // the tasks have been told to stop; the replica and the transport still work
};

// Owns the parts of the features, and connects them to a node. Features attach before the node
// runs, and everything is called in the order of attachment. Used on the home loop.
class Registry {
 public:
  Registry(rpc::Server& server, jobs::JobRunner& runner) : server_(server), runner_(runner) {}
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;
  ~Registry() {
    while (!parts_.empty()) parts_.pop_back();
  }

  // The part is destroyed after close(), and before the parts that were created earlier.
  template <class Part, class... Arguments>
  Part& create(Arguments&&... arguments) {
    parts_.push_back(std::make_shared<Part>(std::forward<Arguments>(arguments)...));
    return *static_cast<Part*>(parts_.back().get());
  }
  // As TaskList::start(), once the node has verified its identity.
  void task(auto& worker, bool runs = true) {
    tasks([&worker, runs](TaskList& list) { list.start(worker, runs); });
  }
  void tasks(std::function<void(TaskList&)> starter) { starters_.push_back({std::move(starter)}); }
  // A task that reads or a recovery depend on. Only these run on a node with a read-only file
  // system, and before the node is in service.
  void read_task(auto& worker, bool runs = true) {
    starters_.push_back({[&worker, runs](TaskList& list) { list.start_now(worker, runs); }, true});
  }
  void job(JobKind kind, jobs::JobRunner::Work work) { runner_.handle(kind, std::move(work)); }
  void messages(std::initializer_list<rpc::MessageType> types, auto& handler) {
    for (const rpc::MessageType type : types)
      server_.handle(type, [&handler](rpc::Call call) { return handler.answer(std::move(call)); });
  }
  // The handlers get `feature` as FeatureCall::feature.
  template <class Feature>
  void routes(std::span<const admin::FeatureRoute<Feature>> rows, Feature& feature) {
    for (const admin::Route& row : rows) {
      PREDA_ASSERT(find_route(routes_, row.method, row.path).route == nullptr);
      routes_.emplace_back(row).feature = &feature;
    }
  }
  void health(admin::HealthCheck check) { checks_.push_back(std::move(check)); }
  void on(Event event, std::function<void()> hook) { hooks_[event].push_back(std::move(hook)); }
  // For each further event loop. Its parts live until the tasks have ended.
  void on_loop(std::function<Task<void>(LoopParts)> hook) {
    loop_hooks_.push_back(std::move(hook));
  }
  // After the tasks have ended and the drives are closed, which ends calls that hang.
  void on_close(std::function<Task<void>()> hook) { close_hooks_.push_back(std::move(hook)); }

  // For the node.
  const std::vector<admin::Route>& route_table() const { return routes_; }
  std::span<const admin::HealthCheck> health_checks() const { return checks_; }
  void start(TaskList& list, bool is_read_only = false) const {
    for (const Starter& starter : starters_) {
      if (starter.serves_reads || !is_read_only) starter.start(list);
    }
  }
  void notify(Event event) {
    for (const auto& hook : hooks_[event]) hook();
  }
  Task<void> add_loop(LoopParts loop) const {
    for (const auto& hook : loop_hooks_) co_await hook(loop);
  }
  Task<void> close() const {
    for (const auto& hook : close_hooks_) co_await hook();
  }

 private:
  struct Starter {
    std::function<void(TaskList&)> start;
    bool serves_reads = false;
  };

  rpc::Server& server_;
  jobs::JobRunner& runner_;
  std::vector<std::shared_ptr<void>> parts_;
  std::vector<Starter> starters_;
  std::vector<admin::Route> routes_ = admin::core_routes();
  std::vector<admin::HealthCheck> checks_;
  std::map<Event, std::vector<std::function<void()>>> hooks_;
  std::vector<std::function<Task<void>(LoopParts)>> loop_hooks_;
  std::vector<std::function<Task<void>()>> close_hooks_;
};

}  // namespace predastore::features
