#include "node/startup/side_server.h"

#include "node/listen_address.h"

namespace predastore::node {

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

}  // namespace predastore::node
