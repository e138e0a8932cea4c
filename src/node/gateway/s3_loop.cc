#include "node/gateway/s3_loop.h"

#include <utility>

#include "node/gateway/health.h"

namespace predastore::node {
namespace {

s3::GatewayOptions with_log(s3::GatewayOptions options, s3::AccessLog& log) {
  options.access_log = &log;
  return options;
}

}  // namespace

S3Loop::S3Loop(Parts& parts)
    : access_log_(parts.services, std::move(parts.access_log)),
      gateway_(parts.services, parts.identities, with_log(std::move(parts.gateway), access_log_)),
      tasks_(parts.services.env.executor, parts.services.env.clock) {}

Result<std::unique_ptr<S3Loop>> S3Loop::make(Parts parts, bool has_port) {
  std::unique_ptr<S3Loop> loop{new S3Loop{parts}};
  const Environment env = parts.services.env;
  http::Handler handler = answer_health(std::move(parts.problem), loop->gateway_.handler());
  if (has_port) {
    PREDA_TRY(loop->server_,
              http::Server::listen(env, std::move(parts.server), std::move(handler)));
  } else {
    loop->server_ = http::Server::behind(env, std::move(parts.server), std::move(handler));
  }
  loop->tasks_.spawn(loop->access_log_.run());
  return loop;
}

void S3Loop::run() { tasks_.spawn(server_->run()); }

Task<void> S3Loop::stop(Instant deadline) {
  co_await server_->stop(deadline);
  access_log_.stop();
  (void)co_await tasks_.join();
}

}  // namespace predastore::node
