#include "cli/targets/target_output.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/cluster/answer_fields.h"
#include "cli/table.h"

namespace predastore::cli {
namespace {

std::string oldest_event_text(const admin::api::DeliveryState& state) {
  return state.pending == 0 ? "-" : duration_text(static_cast<double>(state.oldest_age_ms) / 1000);
}

std::string subscription_state_text(const admin::api::Subscription& subscription) {
  std::vector<std::string> parts;
  if (subscription.full) parts.emplace_back("FULL");
  if (!subscription.has_rules)
    parts.emplace_back(subscription.bucket_deleted ? "bucket deleted" : "rules removed");
  if (subscription.last_error)
    parts.push_back(fmt::format("failing since {} UTC: {}",
                                time_text(subscription.failing_since_ms.value_or(0)),
                                *subscription.last_error));
  if (parts.empty()) return subscription.pending == 0 ? "ok" : "sending";
  return fmt::format("{}", fmt::join(parts, ", "));
}

Table target_settings_table(const admin::api::TargetDetails& target) {
  Table table;
  table.add("address", target.address);
  table.add("accounts", fmt::format("{}", fmt::join(target.accounts, ", ")));
  table.add("credentials", target.credentials.empty()
                               ? "none"
                               : fmt::format("{}", fmt::join(target.credentials, ", ")));
  if (target.concurrency) table.add("concurrency", *target.concurrency);
  if (target.timeout_seconds) table.add("timeout_seconds", *target.timeout_seconds);
  table.add("arn", target.arn);
  if (!target.minio_arn.empty()) table.add("minio_arn", target.minio_arn);
  return table;
}

void print_subscriptions(const admin::api::TargetList& list) {
  if (list.subscriptions.empty()) return;
  Table table{"TARGET", "BUCKET", "PENDING", "OLDEST", "DELIVERED", "REJECTED", "LOST", "STATE"};
  for (const admin::api::Subscription& each : list.subscriptions)
    table.add(each.target, each.bucket, each.pending, oldest_event_text(each), each.delivered,
              each.rejected, each.lost, subscription_state_text(each));
  fmt::print("\n");
  table.print();
  if (list.truncated) fmt::print("Further buckets with a more recent backlog are not shown.\n");
}

}  // namespace

void print_stored_target(const admin::api::StoredTarget& target) {
  fmt::print("{} target {}\n", target.created ? "added" : "updated", target.name);
  Table table = target_settings_table(target);
  if (target.signing_secret) table.add("signing_secret", *target.signing_secret);
  table.print();
  std::fflush(stdout);
  if (target.signing_secret)
    fmt::print(stderr, "Give the signing secret to the receiver. It is shown only once.\n");
  fmt::print(stderr, "Check the connection with `predastore target test {}`.\n", target.name);
}

void print_targets(const admin::api::TargetList& list) {
  Table table{"NAME", "TYPE", "FORMAT", "ACCOUNTS", "ADDRESS", "ARN"};
  for (const admin::api::TargetDetails& each : list.targets)
    table.add(each.name, each.type, each.type == "s3" ? "-" : each.format,
              fmt::format("{}", fmt::join(each.accounts, ",")), each.address,
              each.format == "minio" ? each.minio_arn : each.arn);
  table.print();
  print_subscriptions(list);
}

void print_target(const admin::api::TargetDetails& target, admin::api::TargetList list) {
  Table table = target_settings_table(target);
  table.add("type", target.type);
  if (target.type != "s3") table.add("format", target.format);
  if (target.batch > 1) table.add("batch", target.batch);
  if (!target.skip_statuses.empty())
    table.add("skip-status", fmt::format("{}", fmt::join(target.skip_statuses, ",")));
  table.add("buckets", target.buckets);
  table.print();
  std::erase_if(list.subscriptions, [&](const auto& each) { return each.target != target.name; });
  print_subscriptions(list);
}

void print_target_test(const admin::api::TargetTest& test) {
  if (test.delivered)
    fmt::print("the target passed the test from node {} in {} ms\n", test.node, test.duration_ms);
  else
    fmt::print(stderr, "error: the target failed the test from node {}: {}\n", test.node,
               test.error.value_or(""));
  for (const std::string& warning : test.warnings) fmt::print(stderr, "warning: {}\n", warning);
  if (!test.leader)
    fmt::print(stderr, "warning: events are sent by the metadata leader, which was unreachable\n");
}

void print_losses(const admin::api::DiscardedEvents& discarded) {
  for (const admin::api::BucketLoss& loss : discarded.buckets)
    fmt::print("bucket {}: discarded {} event{}{}{}\n", loss.bucket, loss.events,
               loss.events == 1 ? "" : "s", loss.key ? " of key " + *loss.key : "",
               loss.rules_removed ? ", and removed the rules for this target" : "");
}

std::string notification_line(const admin::api::NotificationStatus& status) {
  return fmt::format("events   {} pending{}; {} delivered, {} rejected, {} lost\n", status.pending,
                     status.pending == 0 ? "" : ", the oldest for " + oldest_event_text(status),
                     status.delivered, status.rejected, status.lost);
}

}  // namespace predastore::cli
