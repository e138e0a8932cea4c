#include "admin/api/status.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/access/policy_survey.h"
#include "admin/route.h"
#include "admin/status.h"
#include "cluster/members/registry.h"
#include "jobs/job_pass.h"
#include "model/job_kinds.h"

namespace predastore::admin {
namespace {

struct ClusterHealth {
  cluster::ClusterReport report;
  std::vector<FeatureHealth> features;
  cluster::Verdict verdict;
};

Task<void> poll_feature(const Call* call, std::size_t index, Result<FeatureHealth>* health) {
  *health = co_await call->health_checks[index](call->deadline(1500ms));
}

Task<void> poll_policies(const Call* call, std::vector<std::string>* warnings) {
  *warnings = co_await call->policy_survey.fetch_warnings(call->deadline(1500ms));
}

// Omits the details, which name objects: monitors may read the status.
Task<void> poll_jobs(const Call* call, std::vector<std::string>* warnings) {
  const auto jobs = co_await call->meta.jobs(call->deadline(1500ms));
  if (!jobs) co_return;
  for (const JobRecord& job : *jobs) {
    const auto supersedes = [&job](const JobRecord& other) {
      return other.id > job.id && other.kind == job.kind && other.argument == job.argument;
    };
    const bool has_failed =
        job.state == JobState::failed && std::ranges::none_of(*jobs, supersedes);
    const bool waits = job.state == JobState::running && jobs::is_waiting(job.progress);
    if (info_of(job.kind).has_health_check || !(has_failed || waits)) continue;
    warnings->push_back(fmt::format(
        "job {} ({}) {}; `predastore job ls` shows why", job.id.value(), name_of(job.kind),
        waits ? "is waiting" : "has failed, and is retried until you cancel it"));
  }
}

Task<ClusterHealth> poll_health(const Call& call) {
  ClusterHealth health;
  TaskGroup polls{call.env.executor, call.env.clock};
  std::vector<Result<FeatureHealth>> results(call.health_checks.size(), FeatureHealth{});
  for (std::size_t i = 0; i < results.size(); ++i) polls.spawn(poll_feature(&call, i, &results[i]));
  health.report = co_await call.poll_nodes();
  (void)co_await polls.join();
  for (std::size_t i = 0; i < results.size(); ++i) {
    // The first attempt fails immediately during an election.
    if (!results[i] && health.report.state) co_await poll_feature(&call, i, &results[i]);
    if (results[i])
      health.features.push_back(*std::move(results[i]));
    else if (health.report.state)
      health.report.unverified.push_back(results[i].error().detail);
  }
  health.verdict = judge_with_features(health.report, health.features);
  co_return health;
}

Task<Result<api::Status>> get_status(const Call& call) {
  std::vector<std::string> policy_warnings;
  std::vector<std::string> job_warnings;
  TaskGroup polls{call.env.executor, call.env.clock};
  polls.spawn(poll_policies(&call, &policy_warnings));
  polls.spawn(poll_jobs(&call, &job_warnings));
  ClusterHealth health = co_await poll_health(call);
  (void)co_await polls.join();
  for (const std::string& warning : policy_warnings)
    health.verdict.add_warning({cluster::ProblemKind::ineffective_policy}, warning);
  for (const std::string& warning : job_warnings)
    health.verdict.add_warning({cluster::ProblemKind::other}, warning);
  const cluster::ClusterReport& report = health.report;
  api::Status body = status_body(report, health.verdict);
  body.node = call.node_name;
  for (const FeatureHealth& each : health.features) {
    if (each.describe) each.describe(body);
  }
  const std::set<NodeId>& draining = call.view.sources().registry.draining();
  for (std::size_t i = 0; i < report.nodes.size(); ++i) {
    if (draining.contains(report.nodes[i].id)) body.nodes[i].membership = "draining";
  }
  const LocalNumbers local = call.local_numbers();
  body.certificate_renewal_problem = local.certificate_renewal_problem;
  if (local.s3_certificate_ends_ms != 0) body.s3_certificate_ends_ms = local.s3_certificate_ends_ms;
  co_return body;
}

Task<Result<Response>> get_metrics(const Call& call) {
  const ClusterHealth health = co_await poll_health(call);
  LocalNumbers local = call.local_numbers();
  for (const FeatureHealth& each : health.features)
    std::ranges::copy(each.metrics.families(), std::back_inserter(local.more));
  Response response{.body = metrics_text(health.report, health.verdict, local)};
  co_return response;
}

Task<Result<Response>> get_health(const Call& call) {
  const cluster::ClusterReport report = co_await call.poll_nodes();
  const auto self = std::ranges::find(report.nodes, report.self, &cluster::NodeReport::id);
  const bool is_clock_right = self == report.nodes.end() || !cluster::is_clock_wrong(*self);
  const api::Health health{.serving = report.state && is_clock_right};
  Response response{.status = health.serving ? 200U : 503U, .body = encode_json(health) + "\n"};
  co_return response;
}

}  // namespace

std::span<const Route> status_routes() {
  static constexpr std::array kRoutes{
      route<get_status>(
          api::kGetStatus, Audience::everyone, "predastore:GetStatus",
          "Show the state of the cluster. Also returns 200 while it is degraded or unavailable.",
          {.is_shared = true}),
      route<get_metrics>(api::kGetMetrics, Audience::everyone, "predastore:GetMetrics",
                         "Export the metrics of this node and the cluster for Prometheus.",
                         {.content_type = "text/plain; version=0.0.4; charset=utf-8"}),
      route<get_health>(api::kGetHealth, Audience::everyone, "predastore:GetHealth",
                        "Check whether this node can serve S3. Returns 503, with the same schema, "
                        "if it reaches no leader or its clock is wrong."),
  };
  return kRoutes;
}

}  // namespace predastore::admin
