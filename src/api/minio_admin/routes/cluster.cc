#include <algorithm>
#include <array>
#include <utility>

#include "admin/api/options.h"
#include "admin/api/targets.h"
#include "admin/checks/assessment.h"
#include "minio_admin/requests.h"
#include "minio_admin/routes/admin_calls.h"
#include "model/rs_scheme.h"
#include "s3wire/dates.h"

namespace predastore::minio_admin {
namespace {

template <const auto& kEndpoint>
Task<Result<void>> authorize_for_cluster(const ClusterCall& context) {
  const admin::RouteMatch match = match_of(context, kEndpoint);
  co_return co_await authorize_admin(context, match);
}

template <const auto& kEndpoint>
Task<Result<void>> authorize_for_bucket(const ClusterCall& context) {
  PREDA_CO_TRY(const std::string bucket, context.call.parameter("bucket"));
  const admin::RouteMatch match = match_of(context, kEndpoint, bucket);
  co_return co_await authorize_admin(context, match);
}

Task<Result<void>> set_quota(const ClusterCall& context) {
  PREDA_CO_TRY(const std::string bucket, context.call.parameter("bucket"));
  PREDA_CO_TRY(const std::uint64_t bytes, parse_quota_request(context.call.request.body));
  api::SetBucket change;
  change.quota = bytes == 0 ? "none" : std::to_string(bytes);
  context.call.audit("quota", *change.quota);
  const admin::RouteMatch match = match_of(context, api::kSetBucket, bucket);
  const std::string request = encode_json(change);
  PREDA_CO_CHECK(co_await call_admin<api::Bucket>(context, match, request));
  co_return Result<void>{};
}

Task<Result<void>> show_quota(const ClusterCall& context) {
  PREDA_CO_TRY(const std::string name, context.call.parameter("bucket"));
  const admin::RouteMatch match = match_of(context, api::kGetBucket, name);
  PREDA_CO_TRY(const api::Bucket bucket, co_await call_admin<api::Bucket>(context, match, ""));
  json::object quota;
  quota["quota"] = bucket.quota_bytes;
  quota["size"] = bucket.quota_bytes;
  if (bucket.quota_bytes != 0) quota["quotatype"] = "hard";
  context.call.respond(quota);
  co_return Result<void>{};
}

struct Usage {
  std::uint64_t objects = 0;
  std::uint64_t versions = 0;
  std::uint64_t delete_markers = 0;
  std::uint64_t bytes = 0;
};

Usage usage_of(std::span<const api::Bucket> buckets) {
  Usage usage;
  for (const api::Bucket& bucket : buckets) {
    usage.objects += bucket.objects.value_or(0);
    if (bucket.versioning != "off")
      usage.versions += bucket.objects.value_or(0) + bucket.noncurrent_versions.value_or(0);
    usage.delete_markers += bucket.delete_markers.value_or(0);
    usage.bytes += bucket.object_bytes.value_or(0) + bucket.noncurrent_bytes.value_or(0);
  }
  return usage;
}

json::object describe_usage(const Usage& usage, std::string_view size_field) {
  return {{"objectsCount", usage.objects},
          {"versionsCount", usage.versions},
          {"deleteMarkersCount", usage.delete_markers},
          {size_field, usage.bytes}};
}

Task<Result<void>> show_usage(const ClusterCall& context) {
  const admin::RouteMatch match = match_of(context, api::kListBuckets);
  PREDA_CO_TRY(const auto list, co_await call_admin<api::BucketList>(context, match, ""));
  json::object result = describe_usage(usage_of(list.buckets), "objectsTotalSize");
  result["lastUpdate"] = s3::iso8601(context.call.now_ms);
  result["bucketsCount"] = list.buckets.size();
  json::object& buckets = result["bucketsUsageInfo"].emplace_object();
  for (const api::Bucket& bucket : list.buckets)
    buckets[bucket.name] = describe_usage(usage_of({&bucket, 1}), "size");
  context.call.respond(result);
  co_return Result<void>{};
}

// MinIO's clients see all drives as one erasure set of one pool.
struct DriveCounts {
  std::size_t all = 0;
  std::size_t online = 0;
};

json::array describe_drives(const api::NodeStatus& node, DriveCounts& counts) {
  // A node that is down reports no drives, but must not leave the count of offline ones at 0.
  const std::vector<api::DriveStatus> unknown(node.state == "up" ? 0 : 1);
  json::array drives;
  for (const api::DriveStatus& drive : node.drives.empty() ? unknown : node.drives) {
    const bool is_online = node.state == "up" && drive.state != "failed";
    if (is_online) ++counts.online;
    drives.emplace_back(json::object{
        {"endpoint", drive.place},
        {"path", drive.place},
        {"uuid", drive.id},
        {"state", is_online ? "ok" : "offline"},
        {"totalspace", drive.capacity_bytes},
        {"usedspace", drive.used_bytes},
        {"availspace", drive.capacity_bytes - std::min(drive.used_bytes, drive.capacity_bytes)},
        {"pool_index", 0},
        {"set_index", 0},
        {"disk_index", counts.all++}});
  }
  return drives;
}

json::array describe_servers(const cluster::ClusterReport& report, const api::Status& status,
                             DriveCounts& counts) {
  const auto state_of = [](const cluster::NodeReport& node) {
    return node.is_up ? "online" : "offline";
  };
  json::object network;
  for (const cluster::NodeReport& node : report.nodes) network[node.name] = state_of(node);
  json::array servers;
  for (std::size_t i = 0; i < report.nodes.size(); ++i) {
    const cluster::NodeReport& node = report.nodes[i];
    json::object server;
    server["state"] = state_of(node);
    server["endpoint"] = node.name;
    server["uptime"] = node.uptime / 1s;
    server["version"] = node.version;
    server["poolNumber"] = 1;
    server["drives"] = describe_drives(status.nodes.at(i), counts);
    if (node.is_self) server["network"] = network;
    servers.emplace_back(std::move(server));
  }
  return servers;
}

json::object describe_cluster(const admin::Assessment& health, const api::BucketList& list) {
  const api::Status& status = health.status;
  const Usage usage = usage_of(list.buckets);
  DriveCounts drives;
  json::object info;
  info["mode"] = status.state == "unavailable" ? "offline" : "online";
  info["deploymentID"] = status.cluster_id;
  info["buckets"].emplace_object()["count"] = list.buckets.size();
  info["objects"].emplace_object()["count"] = usage.objects;
  info["versions"].emplace_object()["count"] = usage.versions;
  info["deletemarkers"].emplace_object()["count"] = usage.delete_markers;
  info["usage"].emplace_object()["size"] = usage.bytes;
  info["servers"] = describe_servers(health.report, status, drives);
  json::object& backend = info["backend"].emplace_object();
  backend["backendType"] = "Erasure";
  backend["onlineDisks"] = drives.online;
  backend["offlineDisks"] = drives.all - drives.online;
  if (const Result<RsConfig> rs = parse_rs(status.rs))
    backend["standardSCParity"] = rs->parity_shards;
  backend["totalSets"].emplace_array().emplace_back(1);
  backend["totalDrivesPerSet"].emplace_array().emplace_back(drives.all);
  return info;
}

json::array minio_arns(const api::TargetList& list) {
  json::array arns;
  for (const api::TargetDetails& target : list.targets) {
    if (!target.minio_arn.empty()) arns.emplace_back(target.minio_arn);
  }
  return arns;
}

Task<Result<void>> show_info(const ClusterCall& context) {
  const admin::RouteMatch status = match_of(context, api::kGetStatus);
  const admin::RouteMatch buckets = match_of(context, api::kListBuckets);
  PREDA_CO_CHECK(co_await authorize_admin(context, status));
  PREDA_CO_TRY(const auto list, co_await call_admin<api::BucketList>(context, buckets, ""));
  const admin::Assessment health = co_await context.cluster.dispatcher.assess();
  json::object info = describe_cluster(health, list);
  // Scripts read the ARN of a target that they have defined, which only root can do.
  if (context.call.caller().type == access::Identity::Type::root) {
    const admin::RouteMatch match = match_of(context, api::kListTargets);
    const auto listed = co_await call_admin<api::TargetList>(context, match, "");
    if (listed) info["sqsARN"] = minio_arns(*listed);
  }
  context.call.respond(info);
  co_return Result<void>{};
}

}  // namespace

std::span<const ClusterRoute> cluster_routes() {
  static constexpr auto kRoutes = std::to_array<ClusterRoute>({
      {"PUT", "set-bucket-quota", "MinioSetQuota", set_quota,
       authorize_for_bucket<api::kSetBucket>},
      {"GET", "get-bucket-quota", "MinioGetQuota", show_quota,
       authorize_for_bucket<api::kGetBucket>},
      {"GET", "datausageinfo", "MinioGetUsage", show_usage,
       authorize_for_cluster<api::kListBuckets>},
      {"GET", "info", "MinioGetInfo", show_info, authorize_for_cluster<api::kGetStatus>},
  });
  return kRoutes;
}

}  // namespace predastore::minio_admin
