#include "audit/audit_log.h"

#include <algorithm>
#include <initializer_list>
#include <span>
#include <utility>

#include "base/host_port.h"
#include "outbound/url.h"
#include "s3/logging/redaction.h"
#include "s3wire/dates.h"
#include "telemetry/log.h"

namespace predastore::audit {
namespace {

constexpr std::size_t kAuditedPathBytes = 3200;  // the longest key, percent-encoded
constexpr std::size_t kAuditedHeaderBytes = 256;
constexpr std::size_t kEarlyAuditLinesMax = 1000;
constexpr Duration kRetiredAuditTime = 10s;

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
  PREDA_TRY(const std::string token, load_webhook_token(options));
  PREDA_TRY(auto webhook, open_audit_webhook(options.webhook, token));
  add(std::move(webhook));
  return {};
}

void AuditLog::inherit(const AuditOptions& options) {
  const std::string file = "file " + options.file;
  const std::string webhook = "webhook " + options.webhook + " " + options.webhook_token;
  const std::lock_guard lock{mutex_};
  for (Destination& each : destinations_) {
    const std::string& name = each.inherited_as;
    const bool stays = name.empty() || name == file || name == webhook;
    each.closes_at = stays ? kNever : std::min(each.closes_at, clock_.now() + kRetiredAuditTime);
  }
  const auto is_new = [this](const std::string& name) {
    return std::ranges::count(destinations_, name, &Destination::inherited_as) == 0;
  };
  if (!options.file.empty() && is_new(file))
    add(make_audit_file(options.file, options.file_bytes, options.old_files), file,
        {.probes_sink = true});
  open_failure_.clear();
  if (!options.webhook.empty() && is_new(webhook)) {
    auto sink =
        open_audit_webhook(options.webhook, options.webhook_token, outbound::is_webhook_address);
    if (sink)
      add(*std::move(sink), webhook);
    else
      open_failure_ = sink.error().detail;
  }
  has_inherited_ = true;
  early_lines_.clear();
  early_lines_dropped_ = 0;
}

void AuditLog::add(std::unique_ptr<AuditSink> sink, std::string inherited_as,
                   AuditQueue::Options options) {
  auto queue = std::make_shared<AuditQueue>(std::move(sink), options);
  for (const std::string& line : early_lines_) queue->push(line);
  other_lost_lines_ += early_lines_dropped_;
  destinations_.push_back({std::move(queue), std::move(inherited_as)});
}

void AuditLog::close_retired() {
  const auto retired = std::ranges::min_element(destinations_, {}, &Destination::closes_at);
  if (retired == destinations_.end() || retired->closes_at > clock_.now()) return;
  if (!closer_) closer_.emplace(1);
  const std::lock_guard lock{mutex_};
  other_lost_lines_ += retired->queue->lost_lines();
  closer_->let_go()(std::move(retired->queue));
  destinations_.erase(retired);
}

void AuditLog::close() {
  destinations_.clear();
  closer_.reset();
}

std::function<void(const s3::DecidedRequest&)> AuditLog::gateway_hook() {
  return [this](const auto& request) {
    const std::string line = describe_request(start_line(), request);
    const std::shared_lock lock{mutex_};
    for (const Destination& each : destinations_) {
      if (each.closes_at == kNever) each.queue->push(line);
    }
  };
}

admin::AuditHook AuditLog::admin_hook() {
  return [this](const auto& request) {
    std::string line = describe_request(start_line(), request);
    const std::lock_guard lock{mutex_};
    for (const Destination& each : destinations_) each.queue->push(line);
    if (has_inherited_) return;
    if (early_lines_.size() < kEarlyAuditLinesMax)
      early_lines_.push_back(std::move(line));
    else
      ++early_lines_dropped_;
  };
}

std::uint64_t AuditLog::lost_lines() const {
  std::uint64_t count = other_lost_lines_;
  for (const Destination& each : destinations_) count += each.queue->lost_lines();
  return count;
}

std::string AuditLog::failure() const {
  for (const Destination& each : destinations_) {
    std::string reason = each.queue->failure();
    if (!reason.empty() && each.closes_at == kNever) return reason;
  }
  return open_failure_;
}

std::string AuditLog::start_line() const {
  std::string line = "{";
  line.reserve(1024);
  append_fields(line, {{"time", s3::iso8601(clock_.wall_now().time_since_epoch().count())},
                       {"node", node_name_}});
  return line;
}

}  // namespace predastore::audit
