#include "node/startup/side_server.h"

#include "env/periodic_task.h"
#include "node/gateway/health.h"
#include "node/listen_address.h"

namespace predastore::node {
namespace {

// Until then the port stays closed, so a client that waits for it finds a usable server.
constexpr Duration kLivenessAfter = 3s;

Task<std::string> only_live(Probe probe) { co_return probe == Probe::live ? "" : "starting"; }

Task<void> start_if_slow(StopSignal* done, SideServer* server, std::string address,
                         std::optional<http::TlsServerOptions> tls) {
  const bool is_slow = co_await done->sleep_for(kLivenessAfter);
  // The S3 service reports an unusable address.
  if (is_slow) (void)co_await server->start(std::move(address), std::move(tls));
}

}  // namespace

Task<Result<void>> SideServer::start(std::string address,
                                     std::optional<http::TlsServerOptions> tls) {
  const ListenAddress at = co_await find_listen_address(env_, std::move(address));
  co_await wait_for_port(env_, at, PortKind::Tcp);
  http::ServerOptions options;
  options.address = at.host;
  options.port = at.port;
  options.connections_max = 32;
  options.tls = std::move(tls);
  PREDA_CO_TRY(server_, http::Server::listen(env_, std::move(options), handler_));
  tasks_.spawn(server_->run());
  co_return Result<void>{};
}

Task<void> SideServer::stop() {
  if (!server_) co_return;
  co_await server_->stop(env_.clock.now() + 100ms);
  (void)co_await tasks_.join();
  server_.reset();
}

http::Handler answer_liveness(http::Handler next) {
  return answer_health(only_live, std::move(next));
}

Task<Result<void>> serve_if_slow(Environment env, std::string address,
                                 std::optional<http::TlsServerOptions> tls, http::Handler handler,
                                 Task<Result<void>> step) {
  SideServer probes{env, std::move(handler)};
  StopSignal done{env.clock};
  TaskGroup starting{env.executor, env.clock};
  starting.spawn(start_if_slow(&done, &probes, std::move(address), std::move(tls)));
  Result<void> outcome = co_await std::move(step);
  done.stop();
  (void)co_await starting.join();
  co_await probes.stop();
  co_return outcome;
}

}  // namespace predastore::node
