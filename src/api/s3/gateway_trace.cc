// Reports a finished request to the log, the access logs, the audit log and the metrics.
#include "s3/gateway_trace.h"

#include <algorithm>

#include "base/host_port.h"
#include "s3/logging/access_log.h"
#include "s3/logging/access_record.h"
#include "s3/logging/redaction.h"
#include "s3/throttling/paced_exchange.h"
#include "telemetry/log.h"

namespace predastore::s3 {

void Gateway::report(http::Exchange& exchange, const Trace& trace) {
  const Duration duration = services_.env.clock.now() - trace.started;
  const auto duration_us = std::chrono::duration_cast<std::chrono::microseconds>(duration).count();
  // A response can fail after its status was sent.
  const auto error = trace.code.empty() ? std::nullopt : code_named(trace.code);
  const bool is_server_error = trace.status >= 500 || (error && S3Error{*error}.status() >= 500);
  telemetry::log_often(is_server_error ? telemetry::LogLevel::warn : telemetry::LogLevel::info,
                       "served request",
                       {{"request_id", trace.request_id},
                        {"operation", trace.operation},
                        {"method", exchange.request().method},
                        {"bucket", trace.bucket},
                        {"key", trace.key},
                        {"status", trace.status},
                        {"code", trace.code},
                        {"bytes_in", trace.bytes_in},
                        {"bytes_out", trace.bytes_out},
                        {"duration_us", duration_us},
                        {"aborted", trace.is_aborted},
                        {"detail", trace.detail},
                        {"access_key_id", trace.access_key_id()},
                        {"remote", exchange.remote_address()}});
  if (options_.access_log != nullptr && trace.api != "minio-admin")
    log_access(exchange, trace, duration);
  if (is_audited_) audit(exchange, trace);
  if (!options_.on_request) return;
  RequestReport over{trace.operation, trace.code,     trace.status,   trace.is_aborted,
                     duration,        trace.bytes_in, trace.bytes_out};
  over.unreported_bytes = trace.exchange->unreported_bytes();
  over.exchange = &exchange;
  over.caller = trace.caller.identity.get();
  over.rejected_key_id = trace.rejected_key_id;
  over.request_id = trace.request_id;
  over.bucket = trace.bucket;
  over.key = trace.key;
  over.reads_feed = trace.feed_slot != nullptr;
  over.has_bucket_permit = trace.has_bucket_permit;
  options_.on_request(over);
}

// One line, and one for each thing that the request did besides.
void Gateway::log_access(http::Exchange& exchange, const Trace& trace, Duration duration) {
  const http::RequestHead& head = exchange.request();
  const S3Result<Address> address =
      trace.is_website() ? Address{Level::object, trace.bucket, trace.key} : address_of(head);
  if (!address || address->bucket.empty()) return;
  AccessLog& log = *options_.access_log;
  const bool is_known = !trace.access_key_id().empty() || trace.status < 400;
  const auto wants = [&](const std::string& bucket) {
    return log.wants(bucket, is_known && trace.code != "NoSuchBucket");
  };
  const bool is_wanted =
      wants(address->bucket) || std::ranges::any_of(trace.also_done, [&](const AlsoDone& other) {
        return wants(other.bucket);
      });
  if (!is_wanted) return;
  AccessRecord record = record_of(exchange);
  record.owner = authorizer_.known_owner(address->bucket);
  record.bucket = address->bucket;
  record.received = services_.env.clock.wall_now() -
                    std::chrono::duration_cast<std::chrono::milliseconds>(duration);
  record.requester = trace.requester();
  if (!options_.trusted_proxies.empty())
    record.remote_address = url_host(client_of(exchange, options_.trusted_proxies).ip);
  record.request_id = trace.request_id;
  record.operation = logged_operation(trace.operation, head.method, address->level);
  // A presigned URL whose '?' was escaped arrives as an anonymous request for a long key.
  record.key = trace.key.empty() ? redact_credentials(address->key) : trace.key;
  record.version_id = trace.version_id;
  record.status = trace.status;
  record.error_code = trace.code;
  record.bytes_sent = trace.bytes_out;
  record.object_bytes = trace.object_bytes;
  record.total_ms = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  record.host_id = options_.host_id;
  record.region = options_.region;
  if (wants(record.bucket)) log.add(record.bucket, access_line(record));
  for (const AlsoDone& other : trace.also_done) {
    if (!wants(other.bucket)) continue;
    record.operation = other.operation;
    record.owner = authorizer_.known_owner(other.bucket);
    record.bucket = other.bucket;
    record.key = other.key;
    record.version_id = other.version_id;
    record.object_bytes = other.object_bytes;
    log.add(other.bucket, access_line(record));
  }
}

void Gateway::audit(const http::Exchange& exchange, const Trace& trace) const {
  const Client client = client_of(exchange, options_.trusted_proxies);
  const access::Identity* caller = trace.caller.identity.get();
  options_.on_decided({trace.request_id, trace.operation, caller, client.ip, trace.checks,
                       trace.status, trace.code, trace.api, exchange.request(),
                       caller != nullptr ? caller->access_key_id : trace.rejected_key_id,
                       trace.web_identity, trace.version_id, &trace.change});
}

}  // namespace predastore::s3
