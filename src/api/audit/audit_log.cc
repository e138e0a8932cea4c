#include "audit/audit_log.h"

#include <algorithm>
#include <initializer_list>
#include <span>
#include <utility>

#include "base/host_port.h"
#include "env/text_file.h"
#include "s3/logging/redaction.h"
#include "s3wire/dates.h"
#include "telemetry/log.h"

namespace predastore::audit {
namespace {

constexpr std::size_t kAuditedPathBytes = 3200;  // the longest key, percent-encoded
constexpr std::size_t kAuditedHeaderBytes = 256;

void append_fields(std::string& line, std::initializer_list<telemetry::Field> fields) {
  for (const telemetry::Field& field : fields) {
    if (line.back() != '{') line += ',';
    field.append_to(line);
  }
}

void append_if_known(std::string& line, std::string_view name, std::string_view text) {
  if (!text.empty()) append_fields(line, {{name, text}});
}

void append_object(std::string& line, std::string_view name,
                   const s3::IdentityChange::Fields& fields) {
  if (fields.empty()) return;
  line.append(",\"").append(name).append("\":{");
  for (const auto& [field, text] : fields) append_fields(line, {{field, text}});
  line += '}';
}

void append_identity(std::string& line, const access::Identity* caller) {
  if (caller == nullptr) return;
  append_if_known(line, "principal", caller->access_key_id.empty() ? "anonymous" : caller->arn);
  append_if_known(line, "source_principal", caller->source_principal);
  append_if_known(line, "source_access_key_id", caller->source_key_id);
}

// The limit keeps an unauthenticated client from filling the queue with a few requests.
std::string client_text(std::string_view text, std::size_t max_bytes = kAuditedHeaderBytes) {
  return s3::redact_credentials(text.substr(0, max_bytes));
}

std::string_view overall_decision(std::span<const s3::AccessCheck> checks, unsigned status) {
  const auto allowed = std::ranges::count(checks, true, &s3::AccessCheck::is_allowed);
  if (allowed < std::ssize(checks)) return allowed > 0 && status < 400 ? "partial" : "denied";
  if (status == 403) return "denied";  // for example by the public access block
  return allowed > 0 || status < 400 ? "allowed" : "none";
}

void finish_line(std::string& line, std::span<const s3::AccessCheck> checks, unsigned status) {
  append_fields(line, {{"status", status}, {"decision", overall_decision(checks, status)}});
  line += R"(,"checks":[)";
  for (const s3::AccessCheck& check : checks) {
    line += line.back() == '[' ? "{" : ",{";
    append_fields(line,
                  {{"action", check.action},
                   {"resource", std::string_view{check.resource}.substr(0, kAuditedPathBytes)},
                   {"allowed", check.is_allowed},
                   {"reason", check.reason}});
    append_if_known(line, "version_id", check.version_id);
    line += '}';
  }
  line += "]}\n";
}

std::string describe_request(std::string line, const s3::DecidedRequest& request) {
  append_fields(line, {{"api", request.api},
                       {"request_id", request.request_id},
                       {"operation", request.operation},
                       {"address", request.source_ip}});
  append_identity(line, request.identity);
  append_if_known(line, "access_key_id", request.access_key_id);
  append_if_known(line, "web_identity", request.web_identity);
  const http::RequestHead& head = request.head;
  append_fields(line, {{"method", client_text(head.method)},
                       {"host", client_text(head.headers.get("host"))},
                       {"path", client_text(head.path(), kAuditedPathBytes)}});
  append_if_known(line, "version_id", request.version_id);
  append_if_known(line, "user_agent", client_text(head.headers.get("user-agent")));
  append_if_known(line, "error", request.error_code);
  if (request.change != nullptr) {
    append_object(line, "parameters", request.change->parameters);
    append_object(line, "result", request.change->result);
  }
  finish_line(line, request.checks, request.status);
  return line;
}

std::string describe_request(std::string line, const admin::AuditedRequest& request) {
  append_fields(line, {{"api", "admin"}, {"address", host_part(request.address)}});
  if (request.holder) {
    append_fields(
        line, {{"principal", request.holder->to_text()}, {"certificate", request.holder->serial}});
  }
  append_identity(line, request.identity);
  const std::string path = client_text(request.path, kAuditedPathBytes);
  append_fields(line, {{"method", client_text(request.method)}, {"path", path}});
  std::vector<s3::AccessCheck> checks;
  if (!request.action.empty())
    checks.push_back({std::string{request.action}, path, request.is_allowed, request.reason});
  finish_line(line, checks, request.status);
  return line;
}

}  // namespace

Result<void> AuditLog::open(const std::string& node_name, const AuditOptions& options) {
  node_name_ = node_name;
  if (!options.file.empty()) {
    PREDA_TRY(auto file, open_audit_file(options.file, options.file_bytes, options.old_files));
    add(std::move(file));
  }
  if (options.webhook.empty()) return {};
  std::string token = options.webhook_token;
  if (token.empty() && !options.webhook_token_file.empty()) {
    PREDA_TRY(token, load_text(options.webhook_token_file));
  }
  PREDA_TRY(auto webhook, open_audit_webhook(options.webhook, std::move(token)));
  add(std::move(webhook));
  return {};
}

void AuditLog::add(std::unique_ptr<AuditSink> sink) {
  queues_.push_back(std::make_unique<AuditQueue>(std::move(sink), AuditQueue::Options{}));
}

std::function<void(const s3::DecidedRequest&)> AuditLog::gateway_hook() {
  if (queues_.empty()) return nullptr;
  return [this](const auto& request) { push(describe_request(start_line(), request)); };
}

admin::AuditHook AuditLog::admin_hook() {
  if (queues_.empty()) return nullptr;
  return [this](const auto& request) { push(describe_request(start_line(), request)); };
}

std::uint64_t AuditLog::lost_lines() const {
  std::uint64_t count = 0;
  for (const auto& queue : queues_) count += queue->lost_lines();
  return count;
}

std::string AuditLog::start_line() const {
  std::string line = "{";
  line.reserve(1024);
  append_fields(line, {{"time", s3::iso8601(clock_.wall_now().time_since_epoch().count())},
                       {"node", node_name_}});
  return line;
}

void AuditLog::push(const std::string& line) {
  for (const auto& queue : queues_) queue->push(line);
}

}  // namespace predastore::audit
