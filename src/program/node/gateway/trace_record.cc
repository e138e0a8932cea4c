#include "node/gateway/trace_record.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "access/identity/credentials.h"
#include "access/rules/keys.h"
#include "base/utf8.h"
#include "s3/authorization/client.h"
#include "s3/logging/redaction.h"
#include "s3/logging/request_log.h"
#include "s3/parsed_request.h"
#include "s3/router.h"

namespace predastore::node {
namespace {

constexpr std::size_t kTracedTextBytesMax = 1024;
constexpr std::size_t kTracedNameBytesMax = 64;
constexpr std::string_view kS3ArnPrefix = "arn:aws:s3:::";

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

void add_caller(activity::TraceRecord& record, const access::Identity& caller) {
  using Type = access::Identity::Type;
  record.user = caller.type == Type::root ? "root" : caller.name;
  record.access_key_id = caller.access_key_id;
  activity::TraceContext& context = record.context;
  context.account = caller.account.id;
  context.is_anonymous = caller.type == Type::anonymous;
  context.is_role = caller.type == Type::role_session;
  if (!context.is_role)
    context.source_key = caller.session != nullptr ? caller.source_key_id : caller.access_key_id;
}

// The client is told that a disabled or expired key does not exist.
void add_rejected_key(activity::TraceRecord& record, const s3::RequestReport& report) {
  record.access_key_id = traced_text(report.rejected_key_id, kTracedTextBytesMax);
  const access::AccessState* state = report.rejected_key_state;
  if (state == nullptr) return;
  const auto found = access::get_key(*state, report.rejected_key_id);
  if (!found) return;
  const auto& key = (*found)->key();
  activity::TraceContext& context = record.context;
  context.account = key.account();
  context.source_key = record.access_key_id;
  context.key_owner = key.user().empty() ? "root" : access::user_of(*state, key).name();
  context.reason = access::why_key_is_unusable(*state, key, record.time_ms);
}

// Requests with a wrong signature, and those rejected for overload, were never routed. Sets the
// action and the resource that the request needs.
void add_route(activity::TraceRecord& record, const http::RequestHead& head,
               const s3::LiveSettings::Values& settings) {
  auto address = s3::parse_address(head.headers.get("host"), head.path(), settings.domains);
  if (!address) return;
  if (record.bucket.empty() && record.operation.empty()) {
    record.bucket = std::move(address->bucket);
    record.key = std::move(address->key);
  }
  const auto parsed = s3::ParsedRequest::parse(head, "events");
  if (!parsed) return;
  const auto operation = s3::route(head.method, address->level, parsed->query(), head.headers);
  if (!operation) return;
  if (record.operation.empty()) record.operation = (*operation)->name;
  if (record.operation != (*operation)->name) return;
  const std::string path = record.key.empty() ? parsed->query().get("prefix") : record.key;
  record.context.action = (*operation)->action.name;
  record.context.resource = record.bucket + (path.empty() ? "" : "/" + path);
}

void add_denial(activity::TraceContext& context, const s3::Denial& denial) {
  if (context.reason.empty()) context.reason = denial.reason;
  context.details = denial.details;
  context.policy = denial.policy;
  if (!denial.resource.starts_with(kS3ArnPrefix)) return;
  const std::string resource = denial.resource.substr(kS3ArnPrefix.size());
  // The ARN of a listing lacks its prefix.
  if (!denial.action.starts_with("s3:ListBucket") || !context.resource.starts_with(resource + "/"))
    context.resource = resource;
  context.action = denial.action;
}

void add_reason(activity::TraceContext& context, const s3::RequestReport& report) {
  if (report.denial != nullptr) return add_denial(context, *report.denial);
  if (!context.reason.empty()) return;
  const bool is_s3 = report.api == "s3" || report.api == "website";
  if (!is_s3 && report.status == 403) {
    for (const s3::AccessCheck& check : std::views::reverse(report.checks)) {
      if (check.is_allowed) continue;
      context.reason = check.action + " is denied on " + check.resource;
      context.details = check.reason;
      return;
    }
  }
  const bool may_quote_secret =
      !is_s3 || report.caller == nullptr || s3::is_form(report.exchange->request());
  context.reason = s3::redact_message(report.message, may_quote_secret);
  const auto code = s3::code_named(report.code);
  if (context.reason.empty() && code) context.reason = s3::S3Error{*code}.text();
}

}  // namespace

activity::TraceRecord trace_record(const s3::RequestReport& report,
                                   const s3::LiveSettings::Values& settings, WallTime now) {
  activity::TraceRecord record{.time_ms = now.time_since_epoch().count(),
                               .request_id = std::string{report.request_id},
                               .bucket = std::string{report.bucket},
                               .key = std::string{report.key},
                               .error = std::string{report.code},
                               .status = report.status,
                               .duration_us = static_cast<std::uint64_t>(report.duration / 1us),
                               .received_bytes = report.bytes_in,
                               .sent_bytes = report.bytes_out};
  activity::TraceContext& context = record.context;
  // DeleteObjects succeeds even if it is denied for some keys.
  if (report.api == "s3" && report.denial != nullptr && record.error.empty())
    record.error = "AccessDenied";
  const bool has_failed = report.status >= 400 || !record.error.empty();
  if (report.operation != "Unknown")
    record.operation = traced_text(report.operation, kTracedNameBytesMax);
  if (report.caller != nullptr)
    add_caller(record, *report.caller);
  else
    add_rejected_key(record, report);
  if (report.exchange != nullptr) {
    const http::RequestHead& head = report.exchange->request();
    record.method = traced_text(head.method, kTracedNameBytesMax);
    s3::Client client = s3::client_of(*report.exchange, settings.trusted_proxies);
    record.client = std::move(client.ip);
    context.is_secure = client.is_secure;
    if (report.api == "s3" && (has_failed || record.operation.empty()))
      add_route(record, head, settings);
  }
  if (has_failed) add_reason(context, report);
  const bool has_known_caller = context.is_anonymous || !context.account.empty();
  const bool is_denied = report.status == 403 || report.denial != nullptr;
  if (!is_denied || !has_known_caller || !context.action.starts_with("s3:"))
    context.action = context.resource = {};
  // A presigned URL whose '?' was escaped arrives as an anonymous request for a long key.
  if (record.user.empty()) {
    record.key = s3::redact_credentials(record.key);
    context.resource = s3::redact_credentials(context.resource);
  }
  record.bucket = traced_text(record.bucket, kTracedNameBytesMax);
  for (std::string* text : {&record.key, &context.reason, &context.details})
    *text = traced_text(*text, kTracedTextBytesMax);
  context.resource = traced_text(context.resource, kTracedNameBytesMax + kTracedTextBytesMax);
  return record;
}

}  // namespace predastore::node
