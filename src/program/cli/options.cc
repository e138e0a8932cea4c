#include "admin/api/options.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "admin/api/access.h"
#include "base/text.h"
#include "cli/bench/options.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"
#include "cli/exit_codes.h"
#include "cli/terminal.h"
#include "model/bulk_transport.h"
#include "model/feature_level.h"
#include "s3wire/names.h"

namespace predastore::cli {

namespace {

namespace json = boost::json;

// Names as S3 has them, so that none can be mistaken for a path.
bool is_bucket_name(const std::string& name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789.-";
  return name.size() >= 3 && name.size() <= 63 &&
         name.find_first_not_of(kAllowed) == std::string::npos && name.front() != '.';
}

// Servers of earlier releases do not report the state.
bool was_versioned(const api::Bucket& bucket) {
  return !bucket.versioning.empty() && bucket.versioning != "off";
}

std::string versioning_column(const api::Bucket& bucket) {
  if (!was_versioned(bucket)) return "off";
  return bucket.object_lock ? "object lock" : bucket.versioning;
}

void print_buckets(const api::BucketList& list) {
  constexpr const char* kLine =
      "{:<30}  {:<6}  {:<11}  {:>10}  {:>10}  {:>10}  {:<19}  {:<11}  {}\n";
  fmt::print(kLine, "BUCKET", "RS", "COMPRESSION", "OBJECTS", "SIZE", "QUOTA", "CREATED (UTC)",
             "VERSIONING", "ACCOUNT");
  for (const api::Bucket& bucket : list.buckets) {
    const std::uint64_t bytes = bucket.object_bytes.value_or(0) +
                                bucket.noncurrent_bytes.value_or(0) + bucket.part_bytes.value_or(0);
    fmt::print(kLine, bucket.name, bucket.rs, bucket.compression,
               bucket.objects ? std::to_string(*bucket.objects) : "-",
               bucket.objects ? size_text(bytes) : "-",
               bucket.quota_bytes > 0 ? size_text(bucket.quota_bytes) : "none",
               time_text(bucket.created_ms), versioning_column(bucket),
               printable(bucket.account.value_or("-")));
  }
}

void print_versioning(const api::Bucket& bucket) {
  fmt::print("\nversioning           {}\n", bucket.versioning);
  if (bucket.noncurrent_versions) {
    fmt::print("noncurrent versions  {}, {}\n", *bucket.noncurrent_versions,
               size_text(bucket.noncurrent_bytes.value_or(0)));
    fmt::print("delete markers       {}\n", bucket.delete_markers.value_or(0));
  }
  fmt::print("object lock          {}\n", bucket.object_lock ? "enabled" : "off");
  if (const auto& retention = bucket.default_retention) {
    const std::uint32_t count = retention->years > 0 ? retention->years : retention->days;
    fmt::print("default retention    {}, {} {}{}\n", retention->mode, count,
               retention->years > 0 ? "year" : "day", count == 1 ? "" : "s");
  }
}

void print_feed_options(const api::Bucket& bucket) {
  const std::uint64_t seconds = bucket.keep_changes_seconds.value_or(0);
  const std::uint64_t limit_bytes = bucket.backlog_limit_bytes.value_or(0);
  if (seconds == 0 && limit_bytes == 0 && bucket.when_full != "refuse") return;
  fmt::print("\nkeep changes         {}\n",
             seconds > 0 ? duration_text(static_cast<double>(seconds)) : "off");
  fmt::print("backlog limit        {}\n", limit_bytes > 0 ? size_text(limit_bytes) : "default");
  fmt::print("when full            {}\n", bucket.when_full.value_or("drop"));
}

void print_bucket(const api::Bucket& bucket) {
  print_buckets({.buckets = {bucket}});
  if (was_versioned(bucket)) print_versioning(bucket);
  print_feed_options(bucket);
  if (bucket.part_bytes.value_or(0) > 0)
    fmt::print("\nThe size includes {} of incomplete uploads.\n", size_text(*bucket.part_bytes));
  if (bucket.is_public == true) fmt::print("\nThe bucket is public.\n");
  if (bucket.leading_slashes == "strip") fmt::print("\nLeading slashes are removed from keys.\n");
  if (!bucket.encryption) return;
  fmt::print("\nNew objects are encrypted with {}{}{}.\n", *bucket.encryption,
             bucket.kms_key ? " and master key " + *bucket.kms_key : "",
             bucket.compression == "none" ? "" : ", and are therefore not compressed");
}

// Prints exactly the settings that the server has, whichever release it runs.
int print_settings(const ClusterChoice& cluster, const RawReply& reply) {
  if (reply.exit_code != kExitOk || cluster.is_json()) return reply.print_json();
  const json::value settings = json::parse(reply.json);
  for (const auto& [name, value] : settings.as_object())
    fmt::print("{:<16} {}\n", std::string_view{name},
               value.is_string() ? printable(std::string_view{value.as_string()})
                                 : json::serialize(value));
  return kExitOk;
}

}  // namespace

int bucket_create(const ClusterChoice& cluster, const OptionsCommand& command) {
  const std::string& name = command.bucket;
  if (const auto checked = s3::check_bucket_name(name); !checked)
    return fail(kExitUsage,
                fmt::format("cannot create bucket \"{}\". {}", name, checked.error().message));
  api::Manifest manifest;
  manifest.buckets.emplace_back(name, api::BucketSettings{});
  const auto reply = call_cluster(cluster, api::kApply, {api::kFirstAccount}, manifest);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  if (reply.body.changes.empty())
    return fail(kExitFailed, fmt::format("bucket {} already exists", name));
  if (cluster.is_json()) return call_cluster(cluster, api::kGetBucket, {name}).print_json();
  fmt::print("created bucket {}\n", name);
  return kExitOk;
}

int bucket_options(const ClusterChoice& cluster, const OptionsCommand& command) {
  const bool is_change = command.action == "set";
  const bool is_one = is_change || !command.bucket.empty();
  if (is_one && !is_bucket_name(command.bucket))
    return fail(kExitUsage, fmt::format("\"{}\" is not a valid bucket name", command.bucket));
  if (!is_one) return call_cluster(cluster, api::kListBuckets).print(cluster, print_buckets);
  if (!is_change)
    return call_cluster(cluster, api::kGetBucket, {command.bucket}).print(cluster, print_bucket);
  api::SetBucket request;
  if (!command.compression.empty()) request.compression = command.compression;
  if (!command.rs.empty()) request.rs = command.rs;
  if (!command.quota.empty()) request.quota = command.quota;
  if (!command.leading_slashes.empty()) request.leading_slashes = command.leading_slashes;
  if (!command.keep_changes.empty()) request.keep_changes = command.keep_changes;
  if (!command.backlog_limit.empty()) request.backlog_limit = command.backlog_limit;
  if (!command.when_full.empty()) request.when_full = command.when_full;
  if (command.is_public || command.is_private) request.is_public = command.is_public;
  if (api::has_no_fields(request))
    return fail(kExitUsage, "specify a setting to change, such as --compression zstd");
  const auto reply = call_cluster(cluster, api::kSetBucket, {command.bucket}, request);
  if (request.rs && reply.body.rs.ends_with("+0"))
    fmt::print(stderr,
               "warning: {} has no redundancy. New objects in {} are lost if one drive fails\n",
               reply.body.rs, command.bucket);
  if (reply.body.quota_bytes > 0 && command.quota == std::to_string(reply.body.quota_bytes))
    fmt::print(stderr,
               "note: a size without a unit is in bytes. Units are, for example, GB and GiB\n");
  return reply.print(cluster, print_bucket);
}

int cluster_options(const ClusterChoice& cluster, const OptionsCommand& command) {
  if (command.action == "show")
    return print_settings(cluster, call_cluster(cluster, api::kGetCluster));
  api::SetCluster request;
  if (!command.compression.empty()) request.compression = command.compression;
  if (command.action == "reconcile") request.reconcile = true;
  if (command.inline_max_bytes) request.inline_max_bytes = *command.inline_max_bytes;
  if (!command.sweep.empty()) request.sweep = command.sweep == "on";
  if (!command.upgrade.empty()) request.upgrade = command.upgrade;
  if (!command.admin.empty()) request.admin = command.admin;
  if (!command.new_buckets.empty()) request.new_buckets = command.new_buckets;
  if (!command.minio_clients.empty()) request.minio_clients = command.minio_clients == "on";
  if (!command.minio_profile.empty()) request.minio_profile = command.minio_profile == "on";
  if (!command.encryption.empty()) request.encryption = command.encryption == "on";
  if (!command.bulk_transport.empty()) request.bulk_transport = command.bulk_transport;
  if (!command.degraded_writes.empty()) request.degraded_writes = command.degraded_writes;
  if (!command.drive_speed.empty()) {
    request.drive_bytes_per_second = parse_size(command.drive_speed);
    if (!request.drive_bytes_per_second)
      return fail(kExitUsage, "--drive-speed must be a size such as 500MiB");
  }
  if (command.rebuild_after == "never") {
    request.rebuild_after_seconds = 0;
  } else if (!command.rebuild_after.empty()) {
    const auto delay = bench::parse_duration(command.rebuild_after);
    if (!delay || *delay < 1s)
      return fail(kExitUsage, "--rebuild-after must be a duration from 1s to 168h, or never");
    request.rebuild_after_seconds = static_cast<std::uint32_t>(*delay / 1s);
  }
  if (api::has_no_fields(request))
    return fail(kExitUsage, "specify a setting to change, such as --compression zstd");
  const auto reply = call_cluster(cluster, api::kSetCluster, {}, request);
  if (reply.exit_code == kExitOk && command.upgrade == "now" &&
      reply.body.feature_level < static_cast<std::uint32_t>(kBuildFeatureLevel))
    fmt::print(stderr,
               "note: the feature level is still {}. It rises within seconds if every node "
               "supports a higher one; "
               "`predastore status` shows which nodes need an upgrade\n",
               reply.body.feature_level);
  if (reply.exit_code == kExitOk && command.bulk_transport == kBulkOverUnencryptedTcp)
    fmt::print(stderr, "warning: with tcp-unencrypted, {}\n", kUnencryptedLaneRisk);
  if (reply.body.encryption && reply.body.compression != "none" &&
      (request.encryption.has_value() || request.compression))
    fmt::print(stderr, "note: encrypted objects are not compressed\n");
  return print_settings(cluster, reply);
}

}  // namespace predastore::cli
