#include "features/registry.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"
#include "meta/testing/test_meta.h"
#include "net/memory_transport.h"

namespace predastore::features {
namespace {

using CallLog = std::vector<std::string>;

// A part that records its calls.
class Probe {
 public:
  Probe(CallLog& log, std::string name) : log_(log), name_(std::move(name)) {}
  ~Probe() { note("destroy"); }

  void note(const std::string& event) { log_.push_back(event + " " + name_); }
  void stop() { note("stop"); }
  Task<void> run() { co_return note("run"); }
  Task<void> answer(rpc::Call call) {
    BufferChain body{Buffer::take(std::string{name_})};
    co_await call.answer(std::move(body));
  }
  Task<Result<void>> work(jobs::JobControl* /*control*/) {
    note("job");
    co_return Result<void>{};
  }

 private:
  CallLog& log_;
  std::string name_;
};

Task<Result<void>> call_probe(const admin::FeatureCall<Probe>& call) {
  call.feature.note("route");
  co_return Result<void>{};
}

class FeatureRegistry : public ::testing::Test {
 protected:
  Probe& create(const char* name) { return registry_->create<Probe>(log_, name); }
  void add_route(std::string_view path, Probe& probe) {
    const api::Endpoint<api::Empty, api::Empty> endpoint{"GET", path};
    const std::array rows{route<call_probe>(endpoint, Audience::operators, "predastore:Probe", "")};
    registry_->routes({rows}, probe);
  }

  CallLog log_;
  fakes::TestWorld world_;
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  Environment env_ = world_.env(files_);
  net::MemoryNetwork network_{env_};
  std::unique_ptr<net::Transport> transport_ = network_.endpoint(NodeId{1});
  rpc::Server server_{env_, *transport_};
  meta::TestMeta meta_{env_};
  jobs::JobRunner runner_{env_, {.self = NodeId{1}}, meta_.service(), [] { return true; }};
  std::optional<Registry> registry_{std::in_place, server_, runner_};
  TaskGroup group_{env_.executor, env_.clock};
};

TEST_F(FeatureRegistry, tasks_wait_for_the_start_and_parts_are_destroyed_in_reverse_order) {
  registry_->task(create("a"));
  registry_->task(create("idle"), false);
  registry_->task(create("b"));
  world_.settle();
  EXPECT_EQ(log_, CallLog{});
  TaskList tasks{group_};
  registry_->start(tasks);
  EXPECT_TRUE(world_.run(group_.join()));
  tasks.stop();
  registry_.reset();
  EXPECT_EQ(log_, (CallLog{"run a", "run b", "stop a", "stop idle", "stop b", "destroy b",
                           "destroy idle", "destroy a"}));
}

TEST_F(FeatureRegistry, an_event_calls_only_its_own_hooks) {
  registry_->on(Event::draining, std::bind_front(&Probe::stop, &create("a")));
  registry_->on(Event::stopping, std::bind_front(&Probe::stop, &create("b")));
  registry_->on(Event::draining, std::bind_front(&Probe::stop, &create("c")));
  registry_->on_close(std::bind_front(&Probe::run, &create("d")));
  registry_->notify(Event::draining);
  group_.spawn(registry_->close());
  EXPECT_TRUE(world_.run(group_.join()));
  EXPECT_EQ(log_, (CallLog{"stop a", "stop c", "run d"}));
}

TEST_F(FeatureRegistry, a_message_reaches_the_part_that_attached_its_type) {
  using Type = rpc::MessageType;
  registry_->messages({Type::fetch_keys, Type::store_keys}, create("a"));
  registry_->messages({Type::import_order}, create("b"));
  group_.spawn(server_.run());
  const auto peer = network_.endpoint(NodeId{2});
  rpc::Client client{env_, *peer};
  EXPECT_EQ(world_.run(client.call(NodeId{1}, Type::store_keys, {}, kNever))->text(), "a");
  EXPECT_EQ(world_.run(client.call(NodeId{1}, Type::import_order, {}, kNever))->text(), "b");
  group_.spawn(transport_->stop());
  EXPECT_TRUE(world_.run(group_.join()));
}

TEST_F(FeatureRegistry, a_route_is_bound_to_its_feature) {
  Probe& probe = create("a");
  add_route("/v1/probes/{name}", probe);
  const admin::RouteMatch match = find_route(registry_->route_table(), "GET", "/v1/probes/x");
  ASSERT_NE(match.route, nullptr);
  EXPECT_EQ(match.route->feature, &probe);
}

TEST_F(FeatureRegistry, a_route_or_job_kind_cannot_be_attached_twice) {
  Probe& probe = create("a");
  const jobs::JobRunner::Work work = std::bind_front(&Probe::work, &probe);
  registry_->job(JobKind::bucket_import, work);
  EXPECT_DEATH(registry_->job(JobKind::bucket_import, work), "works_");
  EXPECT_DEATH(add_route("/v1/status", probe), "find_route");
}

}  // namespace
}  // namespace predastore::features
