#include "node/gateway/health.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "cluster/health/verdict.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kLooksApart = 500ms;
constexpr Duration kRoleQueryPause = 50ms;
constexpr Duration kLookTimeout = 1500ms;  // load balancers wait for 2 s or more

std::optional<Probe> probe_at(const http::RequestHead& request) {
  const std::string_view path = request.path();
  if (path == "/-/live") return Probe::live;
  if (path == "/-/health") return Probe::health;
  if (request.target == "/-/ready?fallback") return Probe::ready_or_fallback;
  if (path == "/-/ready") return Probe::ready;
  if (path == "/-/writable") return Probe::writable;
  if (!path.starts_with("/minio/health/")) return std::nullopt;
  // A signed request addresses an object in a bucket named "minio".
  if (request.headers.find("Authorization") != nullptr ||
      request.target.find("Signature=") != std::string::npos)
    return std::nullopt;
  if (path == "/minio/health/live") return Probe::live;
  if (path == "/minio/health/ready") return Probe::health;
  if (path != "/minio/health/cluster" && path != "/minio/health/cluster/read") return std::nullopt;
  const bool is_maintenance = request.target.find("maintenance=true") != std::string::npos;
  return is_maintenance ? Probe::maintenance : Probe::health;
}

Task<void> respond_to_probe(http::Exchange* exchange, unsigned status) {
  http::ResponseHead head;
  head.status = status;
  head.headers.add("Content-Type", "text/plain");
  head.headers.add("Cache-Control", "no-store");
  Buffer body = Buffer::copy_of(status == 200 ? "ok\n" : "not now\n");
  (void)co_await exchange->respond(std::move(head), std::move(body));
}

// The handler, which holds `problem`, outlives the exchange.
Task<void> answer(const ProbeCheck* problem, Probe probe, http::Exchange* exchange) {
  const std::string& method = exchange->request().method;
  const bool is_read = method == "GET" || method == "HEAD";
  std::string wrong;
  if (is_read) wrong = co_await (*problem)(probe);
  const unsigned failure = probe == Probe::maintenance ? 412 : 503;
  const unsigned status = !is_read ? 405 : wrong.empty() ? 200 : failure;
  co_await respond_to_probe(exchange, status);
}

}  // namespace

bool is_probe(const http::RequestHead& request) { return probe_at(request).has_value(); }

http::Handler answer_health(ProbeCheck problem, http::Handler next) {
  auto held = std::make_shared<const ProbeCheck>(std::move(problem));
  return [held, next = std::move(next)](http::Exchange& exchange) -> Task<void> {
    const auto probe = probe_at(exchange.request());
    return probe ? answer(held.get(), *probe, &exchange) : next(exchange);
  };
}

// MinIO's liveness path fails too, because Compose files use it to wait for a usable server.
Task<void> answer_starting(http::Exchange& exchange) {
  return respond_to_probe(&exchange, exchange.request().path() == "/-/live" ? 200 : 503);
}

Health::Health(Environment env, Sources sources)
    : env_(env),
      sources_(std::move(sources)),
      looked_(env.clock),
      may_stop_(env.clock, kLooksApart, sources_.may_stop),
      is_active_site_(env.clock, kRoleQueryPause,
                      [this] { return sources_.is_active_site(env_.clock.now() + kLookTimeout); }),
      is_fallback_(env.clock, kLooksApart, sources_.is_fallback) {}

http::Handler Health::around(http::Handler next) {
  return answer_health([this](Probe probe) { return problem(probe); }, std::move(next));
}

Task<std::string> Health::problem(Probe probe) {
  if (probe == Probe::live) co_return std::string{};
  if (probe == Probe::maintenance) co_return co_await maintenance_problem();
  while (!is_stopping_ && (is_looking_ || env_.clock.now() - looked_at_ >= kLooksApart)) {
    if (is_looking_) {
      co_await looked_.wait();
      continue;
    }
    is_looking_ = true;
    co_await look();
    looked_at_ = env_.clock.now();
    is_looking_ = false;
    looked_.notify_all();
  }
  if (probe == Probe::writable && problem_.empty() && !is_stopping_) {
    const bool is_active = co_await is_active_site_.fetch();
    if (!is_active) co_return "the cluster is not known to accept writes";
  }
  const bool needs_catch_up = (probe == Probe::ready || probe == Probe::ready_or_fallback) &&
                              problem_.empty() && !is_stopping_;
  if (needs_catch_up) co_await check_caught_up();
  if (needs_catch_up && probe == Probe::ready_or_fallback && !catch_up_problem_.empty()) {
    const bool is_fallback = co_await is_fallback_.fetch();
    if (is_fallback && !is_stopping_) co_return problem_;
  }
  if (is_stopping_) co_return "the node is stopping";
  co_return needs_catch_up ? catch_up_problem_ : problem_;
}

Task<std::string> Health::maintenance_problem() {
  bool may_stop = false;
  if (!is_stopping_) may_stop = co_await may_stop_.fetch();
  co_return may_stop && !is_stopping_ ? "" : "the cluster needs this node";
}

Task<void> Health::check_caught_up() {
  if (catch_up_problem_.empty() || env_.clock.now() < catch_up_check_at_) co_return;
  catch_up_check_at_ = kNever;  // concurrent probes get the previous result
  const auto checked = co_await sources_.check_caught_up(env_.clock.now() + kLookTimeout);
  catch_up_check_at_ = env_.clock.now() + kLooksApart;
  std::string found = checked ? std::string{} : checked.error().to_string();
  if (checked) {
    telemetry::log_info("became ready", {});
    if (sources_.on_caught_up) sources_.on_caught_up();
  } else if (found != catch_up_problem_) {
    telemetry::log_info("readiness check failed", {{"reason", found}});
  }
  catch_up_problem_ = std::move(found);
}

Task<void> Health::look() {
  const Instant deadline = env_.clock.now() + kLookTimeout;
  std::string found;
  const auto read = co_await sources_.read_metadata(deadline);
  if (!read) found = "failed to read the metadata: " + read.error().detail;
  if (found.empty()) {
    const std::vector<Duration> offsets = co_await sources_.clock_offsets(deadline);
    const auto others = std::ranges::count_if(offsets, [](Duration offset) {
      return offset > cluster::kClockToleranceMax || offset < -cluster::kClockToleranceMax;
    });
    if (2 * static_cast<std::size_t>(others) > sources_.node_count())
      found = "the clock of this node differs from that of most other nodes";
  }
  if (found.empty() != problem_.empty()) {
    if (found.empty()) {
      telemetry::log_info("health check recovered", {});
    } else {
      telemetry::log_warn("health check failed", {{"why", found}});
    }
  }
  problem_ = std::move(found);
}

}  // namespace predastore::node
