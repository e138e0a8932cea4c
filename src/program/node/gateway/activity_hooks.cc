#include "node/gateway/activity_hooks.h"

#include <algorithm>

#include "base/utf8.h"
#include "s3/authorization/client.h"
#include "s3/logging/redaction.h"
#include "s3/router.h"

namespace predastore::node {
namespace {

constexpr std::size_t kTracedKeyBytesMax = 1024;
constexpr std::size_t kTracedNameBytesMax = 64;

activity::RequestClass request_class(std::string_view operation) {
  if (operation == "GetObject" || operation == "HeadObject" || operation == "Website")
    return activity::RequestClass::read;
  const bool is_write = operation == "PutObject" || operation == "PostObject" ||
                        operation == "CopyObject" || operation.starts_with("UploadPart");
  return is_write ? activity::RequestClass::write : activity::RequestClass::other;
}

// Rejected requests can contain anything. Invalid UTF-8 would make a whole page of JSON unreadable.
std::string traced_text(std::string_view text, std::size_t bytes_max) {
  constexpr std::uint32_t kReplacementCharacter = 0xfffd;
  std::string valid;
  while (!text.empty() && valid.size() < bytes_max) {
    const Utf8Char next = first_utf8_char(text);
    append_utf8(valid, next.size == 0 ? kReplacementCharacter : next.code);
    text.remove_prefix(std::max<std::size_t>(next.size, 1));
  }
  return valid;
}

}  // namespace

void ActivityHooks::on_transfer(std::string_view operation, std::uint64_t bytes) const {
  recorder_.count_bytes(request_class(operation), bytes);
}

void ActivityHooks::on_request(const s3::RequestReport& report) const {
  // An error can follow a status of 200, in a copy or a completion that takes long.
  const unsigned status = report.status < 300 && !report.code.empty() ? 500 : report.status;
  if (!report.reads_feed)
    recorder_.count_request(request_class(report.operation), status, report.duration,
                            report.unreported_bytes);
  if (report.caller != nullptr) key_usage_.record(*report.caller);
  if (tracer_.is_active()) tracer_.add(trace_record(report));
}

activity::TraceRecord ActivityHooks::trace_record(const s3::RequestReport& report) const {
  activity::TraceRecord record{.time_ms = clock_.wall_now().time_since_epoch().count(),
                               .request_id = std::string{report.request_id},
                               .bucket = std::string{report.bucket},
                               .key = std::string{report.key},
                               .error = std::string{report.code},
                               .status = report.status,
                               .duration_us = static_cast<std::uint64_t>(report.duration / 1us),
                               .received_bytes = report.bytes_in,
                               .sent_bytes = report.bytes_out};
  if (report.operation != "Unknown")
    record.operation = traced_text(report.operation, kTracedNameBytesMax);
  if (const access::Identity* caller = report.caller) {
    record.user = caller->type == access::Identity::Type::root ? "root" : caller->name;
    record.access_key_id = caller->access_key_id;
  }
  if (report.exchange != nullptr) {
    const http::RequestHead& head = report.exchange->request();
    record.method = traced_text(head.method, kTracedNameBytesMax);
    const auto settings = settings_.get();
    record.client = s3::client_of(*report.exchange, settings->trusted_proxies).ip;
    // Requests with a wrong signature, and those rejected for overload, were never routed.
    if (record.bucket.empty() && record.operation.empty()) {
      if (auto address =
              s3::parse_address(head.headers.get("host"), head.path(), settings->domains)) {
        record.bucket = std::move(address->bucket);
        record.key = std::move(address->key);
      }
    }
  }
  // A presigned URL whose '?' was escaped arrives as an anonymous request for a long key.
  if (record.access_key_id.empty()) {
    record.key = s3::redact_credentials(record.key);
    record.access_key_id = traced_text(report.rejected_key_id, kTracedKeyBytesMax);
  }
  record.bucket = traced_text(record.bucket, kTracedNameBytesMax);
  record.key = traced_text(record.key, kTracedKeyBytesMax);
  return record;
}

}  // namespace predastore::node
