#include "s3/gateway.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "base/text.h"
#include "digest/hash.h"
#include "env/work_note.h"
#include "s3/forms/form_upload.h"
#include "s3/logging/access_log.h"
#include "s3/logging/access_record.h"
#include "s3/logging/redaction.h"
#include "s3/names.h"
#include "s3/range.h"
#include "s3/refusals.h"
#include "s3/xml_writer.h"
#include "telemetry/log.h"

namespace predastore::s3 {
namespace {

TurnLimits turn_limits(const GatewayOptions& options) {
  TurnLimits limits;
  limits.working_max = std::min(options.working_max, options.requests_max);
  limits.waiting_max = options.requests_max - limits.working_max;
  limits.waiting = options.waiting;
  return limits;
}

std::shared_ptr<SharedCount> documents_of(const GatewayOptions& options) {
  if (options.documents != nullptr) return options.documents;
  return std::make_shared<SharedCount>(options.document_bytes);
}

constexpr unsigned kClientGoneStatus = 499;  // in metrics only, as other servers count it

// Of a PostObject; the other POSTs for buckets have a sub-resource.
std::optional<std::string> boundary_of_form(const ParsedRequest& request) {
  const http::RequestHead& head = request.head();
  if (head.method != "POST") return std::nullopt;
  const S3Result<const OperationInfo*> info =
      route(head.method, Level::bucket, request.query(), head.headers);
  if (!info || (*info)->name != "PostObject") return std::nullopt;
  return form_boundary(head.headers.get("content-type"));
}

}  // namespace

// What the log line and the metrics say, gathered along the way.
struct Gateway::Trace {
  std::string request_id;
  Instant started;
  std::string_view operation = "Unknown";
  std::string access_key_id;
  std::string bucket;
  std::string key;
  std::string upload_id;
  unsigned status = 0;
  std::string_view code;
  std::string detail;
  bool is_aborted = false;
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  SemaphoreHold reserved;
  std::optional<std::uint64_t> object_bytes;
  std::vector<AlsoDone> also_done;
  http::Headers cors;  // of the answer, whatever it is
  Level level = Level::service;
};

Gateway::Gateway(Services services, access::AccessKeys& keys, GatewayOptions options)
    : services_(services),
      options_(std::move(options)),
      authenticator_(services.env, keys,
                     [&] {
                       AuthOptions auth;
                       auth.region = options_.region;
                       auth.domains = options_.domains;
                       auth.takes_version_2 = options_.takes_signature_v2;
                       return auth;
                     }()),
      owner_{to_hex(as_bytes(digest::sha256("predastore account " + options_.owner))),
             options_.owner},
      documents_(services.env.executor, services.env.clock, documents_of(options_)),
      cors_(services.env, services.buckets, options_.settings_kept_for),
      turns_(services.env.clock, turn_limits(options_)) {
  PREDA_ASSERT(options_.document_bytes >= kDocumentBytesMin);
}

http::Handler Gateway::handler() {
  return [this](http::Exchange& exchange) { return handle(exchange); };
}

Task<void> Gateway::handle(http::Exchange& exchange) {
  Trace trace;
  trace.started = services_.env.clock.now();
  const Turns::Start start = co_await turns_.begin(exchange);
  if (start != Turns::Start::now) {
    co_await refuse(exchange, start);
    co_return;
  }
  trace.request_id = make_request_id();
  ++in_flight_;
  exchange.tell_waits(
      [this, &exchange](bool is_waiting) { turns_.tell_wait(exchange, is_waiting); });
  S3Result<Reply> outcome = co_await serve(exchange, trace);
  const bool was_in_vain =
      turns_.waiting() > 0 && !exchange.has_sent_head() && exchange.is_given_up();
  co_await answer(exchange, std::move(outcome), trace);
  --in_flight_;
  turns_.end(exchange, was_in_vain);
  report(exchange, trace);
}

// As cheap as can be: under overload most requests end here. Each is counted, and a line a second
// says how many there were.
Task<void> Gateway::refuse(http::Exchange& exchange, Turns::Start why) {
  const bool is_gone = why == Turns::Start::client_gone;
  RequestReport over;
  over.operation = "Unknown";
  over.code = is_gone ? "ClientGone" : "SlowDown";
  over.status = is_gone ? kClientGoneStatus : 503;
  over.is_aborted = is_gone;
  // It may be there after all: when this process stood still, nobody knows.
  const std::string request_id = make_request_id();
  http::ResponseHead head;
  head.status = 503;
  head.headers = identifying_headers(request_id, options_.host_id);
  head.headers.add("Retry-After", "1");
  if (!is_gone && exchange.request().headers.find("origin") != nullptr) {
    http::Headers cors = co_await overload_cors_headers(exchange.request());
    head.headers.add(std::move(cors));
  }
  Buffer body;
  if (exchange.request().method != "HEAD") {
    head.headers.add("Content-Type", "application/xml");
    body = Buffer::take(error_xml(S3Error{S3Code::SlowDown}, "/", request_id, options_.host_id));
  }
  over.bytes_out = body.size();
  (void)co_await exchange.respond(std::move(head), std::move(body));
  if (options_.on_request) options_.on_request(over);
  ++refused_;
  const Instant now = services_.env.clock.now();
  if (now - refusal_logged_at_ < 1s) co_return;
  refusal_logged_at_ = now;
  telemetry::log_warn("refuse requests: there are more than can be served",
                      {{"refused", std::exchange(refused_, 0)}, {"waiting", turns_.waiting()}});
}

Task<S3Result<Reply>> Gateway::serve(http::Exchange& exchange, Trace& trace) {
  const http::RequestHead& head = exchange.request();
  if (head.method == "OPTIONS") co_return co_await preflight(exchange, trace);
  // Before the signature: a page is to see what is wrong with it.
  if (head.headers.find("origin") != nullptr) trace.cors = co_await find_cors_headers(head);
  PREDA_CO_TRY(const ParsedRequest parsed, ParsedRequest::parse(head));
  if (std::optional<std::string> boundary = boundary_of_form(parsed))
    co_return co_await serve_form(exchange, *std::move(boundary), trace);
  const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
  AuthOutcome outcome = co_await authenticator_.authenticate(exchange, parsed, deadline);
  if (const AuthError* refused = std::get_if<AuthError>(&outcome))
    co_return from_auth_error(*refused);
  auto& request = *std::get<std::unique_ptr<AuthenticatedRequest>>(outcome);
  trace.access_key_id = request.identity().access_key_id;
  co_return co_await run(exchange, parsed, request, trace);
}

S3Result<Address> Gateway::address_of(const http::RequestHead& head) const {
  if (auto address = parse_control_address(head)) return *std::move(address);
  return parse_address(head.headers.get("host"), head.path(), options_.domains);
}

Task<S3Result<Reply>> Gateway::preflight(http::Exchange& exchange, Trace& trace) {
  const http::RequestHead& head = exchange.request();
  PREDA_CO_TRY(const Address address, address_of(head));
  trace.bucket = address.bucket;
  trace.key = redact_credentials(address.key);
  trace.operation = address.level == Level::object ? "PreflightObject" : "PreflightBucket";
  std::shared_ptr<const CorsRules> rules;
  if (!address.bucket.empty()) {
    const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
    rules = co_await cors_.rules_of(address.bucket, deadline);
  }
  Reply reply;
  PREDA_CO_TRY(reply.headers, preflight_headers(rules.get(), head.headers, address.level));
  co_return reply;
}

Task<S3Result<Reply>> Gateway::serve_form(http::Exchange& exchange, std::string boundary,
                                          Trace& trace) {
  PREDA_CO_TRY(Address address, address_of(exchange.request()));
  Query query;
  PREDA_CO_TRY(const OperationInfo* operation, route("POST", address.level, query, {}));
  if (operation->name != "PostObject") co_return S3Code::AccessDenied;
  trace.bucket = address.bucket;
  FormUpload form{exchange, boundary};
  PREDA_CO_CHECK(co_await form.read_fields());
  PREDA_CO_TRY(http::Headers fields, form.headers());
  const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
  AuthOutcome outcome =
      co_await authenticator_.authenticate_form(exchange, form, std::move(fields), deadline);
  if (const AuthError* refused = std::get_if<AuthError>(&outcome))
    co_return from_auth_error(*refused);
  auto& request = *std::get<std::unique_ptr<AuthenticatedRequest>>(outcome);
  trace.access_key_id = request.identity().access_key_id;
  PREDA_CO_TRY(const FileSizes sizes, check_policy(request.headers().get("policy"), form.fields(),
                                                   address.bucket, services_.env.clock.wall_now()));
  form.set_sizes(sizes);
  address.key = request.headers().get("key");
  if (address.key.empty()) co_return S3Code::UserKeyMustBeSpecified;
  PREDA_CO_CHECK(check_key(address.key));
  trace.key = address.key;
  trace.operation = operation->name;
  co_return co_await operate(exchange, request, *operation, std::move(address), std::move(query),
                             trace);
}

Task<http::Headers> Gateway::find_cors_headers(const http::RequestHead& head) {
  const S3Result<Address> address = address_of(head);
  if (!address || address->bucket.empty()) co_return http::Headers{};
  const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
  const auto rules = co_await cors_.rules_of(address->bucket, deadline);
  if (rules == nullptr) co_return http::Headers{};
  co_return cors_headers(*rules, head.headers.get("origin"), head.method);
}

Task<http::Headers> Gateway::overload_cors_headers(const http::RequestHead& head) {
  const S3Result<Address> address = address_of(head);
  if (!address || address->bucket.empty()) co_return http::Headers{};
  const auto rules = co_await cors_.last_known_rules(address->bucket);
  if (rules == nullptr) co_return http::Headers{};
  co_return cors_headers(*rules, head.headers.get("origin"), head.method);
}

Task<S3Result<Reply>> Gateway::run(http::Exchange& exchange, const ParsedRequest& parsed,
                                   AuthenticatedRequest& request, Trace& trace) {
  const http::RequestHead& head = parsed.head();
  PREDA_CO_TRY(Address address, address_of(head));
  trace.level = address.level;
  trace.bucket = address.bucket;
  trace.key = address.key;
  Query query = parsed.query();
  if (address.level == Level::object && asks_for_bucket(head.method, query)) {
    address.level = Level::bucket;
    address.key.clear();
  }
  PREDA_CO_TRY(const OperationInfo* operation,
               route(head.method, address.level, query, request.headers()));
  trace.operation = operation->name;
  trace.upload_id = query.get("uploadId");
  for (const char* name : {"x-amz-expected-bucket-owner", "x-amz-source-expected-bucket-owner"}) {
    const std::string* expected_owner = request.headers().find(name);
    if (expected_owner == nullptr) continue;
    if (expected_owner->size() != options_.account_id.size() || !parse_decimal(*expected_owner))
      co_return S3Code::InvalidBucketOwnerAWSAccountID;
    if (*expected_owner != options_.account_id) co_return S3Code::AccessDenied;
  }
  co_return co_await operate(exchange, request, *operation, std::move(address), std::move(query),
                             trace);
}

Task<S3Result<Reply>> Gateway::operate(http::Exchange& exchange, AuthenticatedRequest& request,
                                       const OperationInfo& operation, Address address, Query query,
                                       Trace& trace) {
  if (operation.handler == nullptr)
    co_return S3Error{S3Code::NotImplemented}.with("Header", std::string(operation.name));
  Call call{services_,
            exchange,
            request,
            operation,
            std::move(address),
            std::move(query),
            trace.request_id,
            options_.region,
            options_.rs(),
            owner_,
            options_.metadata_timeout,
            options_.answer_patience,
            documents_,
            trace.reserved,
            common_headers(trace),
            0,
            0,
            {}};
  note_work(operation.name);
  S3Result<Reply> outcome = co_await operation.handler(call);
  if (operation.selector == "cors" && operation.method != "GET") cors_.forget(call.bucket());
  trace.bytes_in = call.bytes_in;
  trace.bytes_out = call.bytes_out;
  trace.object_bytes = call.object_bytes;
  trace.also_done = std::move(call.also_done);
  trace.is_aborted = !call.log_detail.empty();
  trace.detail = call.log_detail;
  co_return outcome;
}

Task<void> Gateway::answer(http::Exchange& exchange, S3Result<Reply> outcome, Trace& trace) {
  if (!outcome) {
    co_await answer_error(exchange, std::move(outcome).error(), trace);
    co_return;
  }
  trace.status = outcome->status;
  if (outcome->is_sent) {
    trace.code = outcome->error_code;
    if (trace.detail.empty()) trace.detail = outcome->error_detail;
    co_return;
  }
  http::ResponseHead head;
  head.status = outcome->status;
  head.headers = common_headers(trace);
  head.headers.add(std::move(outcome->headers));
  trace.bytes_out = outcome->body.size();
  Buffer body = Buffer::take(std::move(outcome->body));
  Result<void> sent = co_await exchange.respond(std::move(head), std::move(body));
  if (!sent) {
    trace.is_aborted = true;
    trace.detail = sent.error().to_string();
  }
}

namespace {

// The element that AWS has in the errors about a bucket, a key or an upload.
void add_subject(S3Error& error, const char* name, const std::string& value) {
  const auto has_name = [&](const auto& detail) { return detail.first == name; };
  if (!value.empty() && std::ranges::none_of(error.details, has_name)) error.with(name, value);
}

// For Allow: the methods of what a MethodNotAllowed error calls SERVICE, BUCKET or OBJECT.
std::string allowed_methods(std::string_view resource_type) {
  const Level level = resource_type == "SERVICE"  ? Level::service
                      : resource_type == "BUCKET" ? Level::bucket
                      : resource_type == "TAGS"   ? Level::control
                                                  : Level::object;
  std::string methods;
  for (const std::string_view method : {"GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS"}) {
    const auto is_for_it = [&](const OperationInfo& info) {
      return info.method == method && info.level == level;
    };
    if (std::ranges::none_of(operation_table(), is_for_it)) continue;
    if (!methods.empty()) methods += ", ";
    methods += method;
  }
  return methods;
}

}  // namespace

Task<void> Gateway::answer_error(http::Exchange& exchange, S3Error error, Trace& trace) {
  trace.status = error.status();
  trace.code = error.name();
  trace.detail = error.log_detail;
  switch (error.code) {
    case S3Code::NoSuchBucket:
    case S3Code::BucketNotEmpty:
    case S3Code::BucketAlreadyExists:
    case S3Code::BucketAlreadyOwnedByYou: add_subject(error, "BucketName", trace.bucket); break;
    case S3Code::NoSuchKey: add_subject(error, "Key", trace.key); break;
    case S3Code::NoSuchUpload: add_subject(error, "UploadId", trace.upload_id); break;
    default: break;
  }
  http::ResponseHead head;
  head.status = error.status();
  head.headers = common_headers(trace);
  for (const auto& [name, value] : error.details) {
    // SDKs find their way with this one, on HEAD too, which has no body to tell it.
    if (name == "Region") head.headers.add("x-amz-bucket-region", value);
    if (name == "Allow") head.headers.add("Allow", value);
    if (name == "ActualObjectSize") head.headers.add("Content-Range", "bytes */" + value);
    if (name == "ResourceType" && error.code == S3Code::MethodNotAllowed)
      head.headers.add("Allow", allowed_methods(value));
  }
  if (error.status() == 503) head.headers.add("Retry-After", "1");
  Buffer body;
  if (exchange.request().method != "HEAD" && error.status() != 304) {
    head.headers.add("Content-Type", "application/xml");
    const std::string_view path = exchange.request().path();
    body = Buffer::take(trace.level == Level::control
                            ? control_error_xml(error, trace.request_id, options_.host_id)
                            : error_xml(error, path, trace.request_id, options_.host_id));
  }
  trace.bytes_out = body.size();
  Result<void> sent = co_await exchange.respond(std::move(head), std::move(body));
  if (!sent) trace.is_aborted = true;
}

void Gateway::report(http::Exchange& exchange, const Trace& trace) {
  const Duration duration = services_.env.clock.now() - trace.started;
  const auto duration_us = std::chrono::duration_cast<std::chrono::microseconds>(duration).count();
  telemetry::log_often(trace.status >= 500 ? telemetry::LogLevel::warn : telemetry::LogLevel::info,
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
                        {"access_key_id", trace.access_key_id},
                        {"remote", exchange.remote_address()}});
  if (options_.access_log != nullptr) log_access(exchange, trace, duration);
  if (!options_.on_request) return;
  RequestReport over{trace.operation, trace.code,     trace.status,   trace.is_aborted,
                     duration,        trace.bytes_in, trace.bytes_out};
  options_.on_request(over);
}

// One line, and one for each thing that the request did besides.
void Gateway::log_access(http::Exchange& exchange, const Trace& trace, Duration duration) {
  const http::RequestHead& head = exchange.request();
  const S3Result<Address> address = address_of(head);
  if (!address || address->bucket.empty()) return;
  AccessLog& log = *options_.access_log;
  const bool is_known = !trace.access_key_id.empty();
  const auto wants = [&](const std::string& bucket) {
    return log.wants(bucket, is_known && trace.code != "NoSuchBucket");
  };
  const bool is_wanted =
      wants(address->bucket) || std::ranges::any_of(trace.also_done, [&](const AlsoDone& other) {
        return wants(other.bucket);
      });
  if (!is_wanted) return;
  AccessRecord record = record_of(exchange);
  record.owner = owner_.id;
  record.bucket = address->bucket;
  record.received = services_.env.clock.wall_now() -
                    std::chrono::duration_cast<std::chrono::milliseconds>(duration);
  if (is_known)
    record.requester = "arn:aws:iam::" + options_.account_id + ":user/" + trace.access_key_id;
  record.request_id = trace.request_id;
  record.operation = logged_operation(trace.operation, head.method, address->level);
  // A presigned URL whose '?' was escaped arrives as an anonymous request for a long key.
  record.key = trace.key.empty() ? redact_credentials(address->key) : trace.key;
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
    record.bucket = other.bucket;
    record.key = other.key;
    record.object_bytes = other.object_bytes;
    log.add(other.bucket, access_line(record));
  }
}

http::Headers Gateway::common_headers(const Trace& trace) const {
  http::Headers headers = identifying_headers(trace.request_id, options_.host_id);
  http::Headers cors = trace.cors;
  headers.add(std::move(cors));
  return headers;
}

std::string Gateway::make_request_id() { return new_request_id(services_.env.random); }

std::string error_xml(const S3Error& error, std::string_view resource, std::string_view request_id,
                      std::string_view host_id) {
  XmlWriter xml;
  xml.open("Error").element("Code", error.name()).element("Message", error.text());
  for (const auto& [name, value] : error.details) xml.element(name, value);
  xml.element("Resource", resource)
      .element("RequestId", request_id)
      .element("HostId", host_id)
      .close();
  return std::move(xml).take();
}

std::string control_error_xml(const S3Error& error, std::string_view request_id,
                              std::string_view host_id) {
  XmlWriter xml;
  xml.open("ErrorResponse", kControlNamespace).open("Error");
  xml.element("Code", error.name()).element("Message", error.text());
  for (const auto& [name, value] : error.details) xml.element(name, value);
  xml.close().element("RequestId", request_id).element("HostId", host_id).close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
