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
      website_stop_(parts.services.env.executor, parts.services.env.clock),
      tasks_(parts.services.env.executor, parts.services.env.clock) {}

Result<std::unique_ptr<S3Loop>> S3Loop::make(Parts parts, bool has_port) {
  std::unique_ptr<S3Loop> loop{new S3Loop{parts}};
  const Environment env = parts.services.env;
  http::Handler handler = answer_health(std::move(parts.problem), loop->gateway_.handler());
  const auto open = [&](http::ServerOptions options,
                        http::Handler serve) -> Result<std::unique_ptr<http::Server>> {
    if (has_port) return http::Server::listen(env, std::move(options), std::move(serve));
    return http::Server::behind(env, std::move(options), std::move(serve));
  };
  PREDA_TRY(loop->server_, open(std::move(parts.server), std::move(handler)));
  if (parts.website) {
    PREDA_TRY(loop->website_, open(*parts.website, loop->gateway_.website_handler()));
  }
  loop->tasks_.spawn(loop->access_log_.run());
  return loop;
}

void S3Loop::run() {
  tasks_.spawn(server_->run());
  if (website_) tasks_.spawn(website_->run());
}

Task<void> S3Loop::stop(Instant deadline) {
  if (website_) website_stop_.spawn(website_->stop(deadline));
  co_await server_->stop(deadline);
  (void)co_await website_stop_.join();
  access_log_.stop();
  (void)co_await tasks_.join();
}

}  // namespace predastore::node
