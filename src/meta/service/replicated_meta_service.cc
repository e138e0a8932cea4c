#include "meta/service/replicated_meta_service.h"

#include <algorithm>

#include "meta/service/duties.h"
#include "meta/service/query_client.h"
#include "meta/service/replicated_buckets.h"
#include "meta/service/replicated_objects.h"
#include "meta/service/replicated_repair.h"
#include "meta/service/replicated_settings.h"
#include "meta/service/replicated_topology.h"
#include "meta/state/applier.h"

namespace predastore::meta {
namespace {

ProposerOptions proposer_options(const MetaOptions& options) {
  return {options.self, options.attempt_timeout, options.retry_delay, options.others};
}
PackerOptions packer_options(const MetaOptions& options, StateMachine& state) {
  PackerOptions packer;
  packer.log_time_ms = [&state] { return state.log_time_ms(); };
  packer.stamp_time = options.stamp_time;
  packer.wait_for_time = options.wait_for_time;
  packer.waiting_max = options.waiting_max;
  packer.entry_bytes_max = options.entry_bytes_max;
  return packer;
}

// What all the interfaces use; before them among the bases of Service, and so made before them.
struct Common {
  Common(Environment environment, MetaOptions given, StateMachine& state, raft::Replica& replica,
         rpc::Client* client)
      : env(environment),
        options(std::move(given)),
        packer(env, replica, packer_options(options, state)),
        proposer(env, replica, packer, client, proposer_options(options)),
        queries(env, state, replica, proposer, proposer_options(options)),
        contexts(env.clock, options.write_context_cache) {}

  Environment env;
  MetaOptions options;
  Packer packer;
  Proposer proposer;
  QueryClient queries;
  WriteContexts contexts;
};

class Service final : private Common,
                      public ReplicatedMetaService,
                      public ReplicatedBuckets,
                      public ReplicatedObjects,
                      public ReplicatedRepair,
                      public ReplicatedTopology,
                      public ReplicatedSettings {
 public:
  Service(Environment environment, MetaOptions given, StateMachine& state, raft::Replica& replica,
          rpc::Client* client)
      : Common(environment, std::move(given), state, replica, client),
        ReplicatedBuckets(env, proposer, queries, contexts),
        ReplicatedObjects(env, proposer, queries, contexts),
        ReplicatedRepair(proposer, queries),
        ReplicatedTopology(proposer, queries),
        ReplicatedSettings(proposer, queries, contexts),
        duties_(env, options, state, replica, proposer),
        state_(state),
        check_(env, options.self, options.state_check_interval, state, client) {}

  QueryClient& reads() override { return queries; }
  Task<void> run() override {
    TaskGroup checking(env.executor, env.clock);
    checking.spawn(check_.run());
    co_await duties_.run();
    check_.stop();
    (void)co_await checking.join();
  }
  void give_up() override { proposer.retries().end(); }
  Task<void> stop() override {
    check_.stop();
    co_await duties_.stop();
    co_await packer.join();
  }
  Task<Result<void>> initialise(Instant deadline) override {
    co_return co_await duties_.initialise(deadline);
  }
  Task<Result<void>> advance_write_epoch(Instant deadline) override {
    co_return co_await duties_.tick(deadline);
  }
  void attach(rpc::Server& server);

 private:
  Task<void> serve_propose(rpc::Call call);
  Task<void> serve_query(rpc::Call call);

  Duties duties_;
  StateMachine& state_;
  StateCheck check_;
};

constexpr Duration kServeMax = 30s;  // for a request that came without a deadline

void Service::attach(rpc::Server& server) {
  proposer.leader().serve(server,
                          [this](rpc::Call call) { return serve_propose(std::move(call)); });
  server.handle(rpc::MessageType::query,
                [this](rpc::Call call) { return serve_query(std::move(call)); });
}

// The proposer is another node's; what it sent is proposed as it is, never forwarded again.
Task<void> Service::serve_propose(rpc::Call call) {
  pb::Proposal proposal;
  const Buffer& body = call.body();
  if (!proposal.ParseFromArray(body.data(), static_cast<int>(body.size())) ||
      proposal.command().version() != kCommandVersion) {
    Error unknown = make_error(ErrorCode::Unsupported, "a proposal that this node does not know");
    co_await call.answer(std::move(unknown));
    co_return;
  }
  const Instant deadline = std::min(call.deadline(), env.clock.now() + kServeMax);
  ProposeOutcome outcome = co_await packer.submit(std::move(proposal), deadline);
  if (outcome.kind == ProposeOutcome::Kind::open) {
    co_await call.answer(std::move(outcome.error));
    co_return;
  }
  pb::ProposeAnswer answer;
  answer.set_was_refused(outcome.kind == ProposeOutcome::Kind::refused);
  answer.set_is_busy(outcome.is_busy);
  answer.set_log_time_ms(outcome.log_time_ms);
  if (answer.was_refused())
    set_error(*answer.mutable_answer(), outcome.error);
  else
    *answer.mutable_answer() = std::move(outcome.answer);
  BufferChain bytes{Buffer::take(answer.SerializeAsString())};
  co_await call.answer(std::move(bytes));
}

Task<void> Service::serve_query(rpc::Call call) {
  const Instant deadline = std::min(call.deadline(), env.clock.now() + kServeMax);
  std::string request{call.body().text()};
  if (auto answer = answer_state_hash(state_.hashes(), request)) {
    BufferChain bytes{Buffer::take(*std::move(answer))};
    co_await call.answer(std::move(bytes));
    co_return;
  }
  auto result = co_await queries.query_here(std::move(request), deadline);
  if (!result) {
    co_await call.answer(std::move(result).error());
    co_return;
  }
  BufferChain bytes{Buffer::take(*std::move(result))};
  co_await call.answer(std::move(bytes));
}

}  // namespace

std::unique_ptr<ReplicatedMetaService> ReplicatedMetaService::make(
    Environment env, MetaOptions options, StateMachine& state, raft::Replica& replica,
    rpc::Server* server, rpc::Client* client) {
  auto service = std::make_unique<Service>(env, std::move(options), state, replica, client);
  if (server != nullptr) service->attach(*server);
  return service;
}

}  // namespace predastore::meta
