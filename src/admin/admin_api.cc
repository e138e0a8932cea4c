#include "admin/admin_api.h"

#include <algorithm>
#include <boost/json.hpp>
#include <string>

#include "admin/respond.h"
#include "admin/routes.h"
#include "admin/status.h"
#include "crypto/holder.h"
#include "telemetry/log.h"

namespace predastore::admin {

namespace {

constexpr Duration kLookTimeout = 1500ms;
constexpr Duration kLookAgainAfter = 50ms;
constexpr Duration kRulesTimeout = 10s;  // after the start of a node, as other answers take

std::string with_certificates(const std::string& status, const LocalNumbers& local) {
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(status, error);
  if (error) return status;  // for example a drive path that is not UTF-8
  boost::json::object& fields = parsed.as_object();
  fields["certificate_renewal_problem"] = local.certificate_renewal_problem;
  if (local.s3_certificate_ends_ms != 0)
    fields["s3_certificate_ends_ms"] = local.s3_certificate_ends_ms;
  return boost::json::serialize(parsed);
}

}  // namespace

Task<void> AdminApi::handle(http::Exchange& exchange) {
  const std::string path{exchange.request().path()};
  const std::string& method = exchange.request().method;
  const auto holder = crypto::holder_of(exchange.peer_certificate_pem());
  if (!holder) {
    co_await refuse(exchange, 403, "this needs a certificate of the cluster");
    co_return;
  }
  const RouteMatch match = find_route(method, path);
  const bool is_for_all = match.route == nullptr || match.route->audience == Audience::everyone;
  const Instant patience_ends = env_.clock.now() + kRulesTimeout;
  while (!is_for_all && admission_.is_waiting_for_rules() && env_.clock.now() < patience_ends)
    co_await sleep_for(env_.clock, kLookAgainAfter);
  const Result<void> admitted = admission_.admit(
      *holder, match.route != nullptr ? match.route->audience : Audience::everyone, match.name);
  if (!admitted) {
    telemetry::log_warn("refuse administration", {{"by", holder->to_text()},
                                                  {"method", method},
                                                  {"path", path},
                                                  {"remote", exchange.remote_address()},
                                                  {"reason", admitted.error().detail}});
    co_await refuse(exchange, admitted.error());
  } else if (match.route == nullptr && match.is_path_known) {
    co_await refuse(exchange, 405, "this method is not understood here");
  } else if (match.route == nullptr) {
    co_await refuse(exchange, 404, "there is nothing at " + path);
  } else {
    if (match.route->method != "GET")
      telemetry::log_info("administration", {{"by", holder->to_text()},
                                             {"method", method},
                                             {"path", path},
                                             {"remote", exchange.remote_address()}});
    co_await answer(exchange);
  }
}

// By the part of the administration that the path belongs to.
Task<void> AdminApi::answer(http::Exchange& exchange) {
  const std::string path{exchange.request().path()};
  if (KeyApi::is_for(path)) {
    co_await keys_.handle(exchange);
  } else if (OptionsApi::is_for(path)) {
    co_await options_.handle(exchange);
  } else if (CertificateApi::is_for(path)) {
    co_await certificates_.handle(exchange);
  } else if (backups_ != nullptr && BackupApi::is_for(path)) {
    co_await backups_->handle(exchange);
  } else if (drives_ != nullptr && DriveApi::is_for(path)) {
    co_await drives_->handle(exchange);
  } else if (growth_ != nullptr && GrowthApi::is_for(path)) {
    co_await growth_->handle(exchange);
  } else if (path == "/v1/status") {
    co_await status(exchange);
  } else if (path == "/metrics") {
    co_await metrics(exchange);
  } else if (path == "/health") {
    co_await health(exchange);
  } else {
    co_await refuse(exchange, 404, "there is nothing at " + path);
  }
}

Task<cluster::ClusterReport> AdminApi::look() {
  const Instant deadline = env_.clock.now() + kLookTimeout;
  co_return co_await view_.look(deadline);
}

Task<void> AdminApi::status(http::Exchange& exchange) {
  const cluster::ClusterReport report = co_await look();
  const cluster::Verdict verdict = cluster::judge(report);
  const std::string body = with_certificates(status_json(report, verdict), local_());
  co_await respond(exchange, 200, "application/json", body + "\n");
}

Task<void> AdminApi::metrics(http::Exchange& exchange) {
  const cluster::ClusterReport report = co_await look();
  const cluster::Verdict verdict = cluster::judge(report);
  co_await respond(exchange, 200, "text/plain; version=0.0.4; charset=utf-8",
                   metrics_text(report, verdict, local_()));
}

// For load balancers and service managers: whether this node can serve S3 now.
Task<void> AdminApi::health(http::Exchange& exchange) {
  const cluster::ClusterReport report = co_await look();
  const auto self = std::ranges::find(report.nodes, report.self, &cluster::NodeReport::id);
  const bool is_clock_right = self == report.nodes.end() || !cluster::is_clock_wrong(*self);
  const bool is_serving = report.state.has_value() && is_clock_right;
  boost::json::object body;
  body["serving"] = is_serving;
  co_await respond(exchange, is_serving ? 200 : 503, "application/json",
                   boost::json::serialize(body) + "\n");
}

}  // namespace predastore::admin
