#include "s3/gateway.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "env/work_note.h"
#include "s3/authorization/client.h"
#include "s3/forms/form_upload.h"
#include "s3/gateway_trace.h"
#include "s3/logging/redaction.h"
#include "s3/minio/extensions.h"
#include "s3/minio/leading_slashes.h"
#include "s3/refusals.h"
#include "s3/settings/revisions.h"
#include "s3/throttling/paced_exchange.h"
#include "s3/website/website_request.h"
#include "s3wire/names.h"
#include "s3wire/revision.h"
#include "s3wire/versioning.h"
#include "s3wire/xml_writer.h"
#include "telemetry/log.h"

namespace predastore::s3 {
namespace {

AuthOptions auth_options(const GatewayOptions& options) {
  return {.region = options.region,
          .is_temporary = options.is_temporary,
          .takes_version_2 = options.takes_signature_v2,
          .domains = options.domains};
}

TurnLimits turn_limits(const GatewayOptions& options) {
  TurnLimits limits;
  limits.working_max = std::min(options.working_max, options.requests_max);
  limits.waiting_max = options.requests_max - limits.working_max;
  limits.waiting = options.waiting;
  return limits;
}

// Slow clients leave a quarter of the memory, which must suffice for the largest request.
static_assert(2 * kDeleteBodyMaxBytes <= DocumentMemory::kDefaultBytes / 4);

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

Gateway::Gateway(Services services, access::AccessCache& identities, GatewayOptions options)
    : services_(services),
      options_(std::move(options)),
      authenticator_(services.env,
                     {std::bind_front(&access::AccessCache::lookup, &identities),
                      std::bind_front(&access::AccessCache::state, &identities)},
                     auth_options(options_)),
      authorizer_(services, identities, {options_.region, options_.trusted_proxies},
                  options_.bucket_changes),
      cors_(services.env, services.buckets, options_.settings_kept_for, options_.cors_rules),
      lifecycle_rules_(services.buckets),
      websites_(services.buckets),
      turns_(services.env.clock, turn_limits(options_)) {}

http::Handler Gateway::handler() {
  return [this](http::Exchange& exchange) { return handle(exchange); };
}

http::Handler Gateway::website_handler() {
  return [this](http::Exchange& exchange) { return handle_api(exchange, "website"); };
}

Task<void> Gateway::handle_api(http::Exchange& unpaced, std::string_view api) {
  PacedExchange exchange{unpaced, services_.env.clock};
  DocumentLease document_memory{services_.env.executor, services_.env.clock, *options_.documents,
                                exchange, [this, &exchange] { turns_.end(exchange, false); }};
  Trace trace;
  trace.document_memory = &document_memory;
  trace.api = api;
  trace.exchange = &exchange;
  trace.request_id = make_request_id();
  trace.started = services_.env.clock.now();
  const Turns::Start start = co_await turns_.begin(exchange);
  if (start != Turns::Start::now) {
    follow_settings();
    co_await refuse(exchange, start, trace);
    co_return;
  }
  ++in_flight_;
  if (options_.on_transfer)
    exchange.report_bytes(
        [this, &trace](std::uint64_t bytes) { options_.on_transfer(trace.operation, bytes); });
  exchange.tell_waits(
      [this, &exchange](bool is_waiting) { turns_.tell_wait(exchange, is_waiting); });
  S3Result<Reply> outcome = co_await serve_with_settings(exchange, trace);
  const bool was_in_vain = turns_.waiting() > 0 && trace.feed_slot == nullptr &&
                           !exchange.has_sent_head() && exchange.is_given_up();
  co_await answer(exchange, std::move(outcome), trace);
  --in_flight_;
  turns_.end(exchange, was_in_vain);
  if (trace.status >= 400 && trace.status < 500 && trace.caller.identity == nullptr)
    co_await find_rejected_key(exchange.request(), trace);
  report(exchange, trace);
}

bool Gateway::follow_settings() {
  if (options_.live_settings == nullptr) return true;
  const std::uint64_t version = options_.live_settings->version();
  if (std::exchange(settings_version_, version) == version) return version != 0;
  const auto values = options_.live_settings->get();
  options_.trusted_proxies = values->trusted_proxies;
  options_.domains = values->domains;
  options_.default_cors_origins = values->default_cors_origins;
  options_.takes_signature_v2 = values->takes_signature_v2;
  is_audited_ = values->is_audited && options_.on_decided != nullptr;
  authenticator_.set_options(auth_options(options_));
  authorizer_.set_trusted_proxies(options_.trusted_proxies);
  return true;
}

Task<S3Result<Reply>> Gateway::serve_with_settings(http::Exchange& exchange, Trace& trace) {
  if (!follow_settings()) return fetch_settings_and_serve(exchange, trace);
  return trace.is_website() ? WebsiteRequest::serve(*this, exchange, trace)
                            : serve(exchange, trace);
}

Task<S3Result<Reply>> Gateway::fetch_settings_and_serve(http::Exchange& exchange, Trace& trace) {
  const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
  (void)co_await options_.live_settings->fetch(deadline);
  if (!follow_settings())
    co_return S3Error{S3Code::ServiceUnavailable,
                      "This node has lacked a metadata quorum or the sealing key since it started. "
                      "Please try again."};
  co_return co_await serve_with_settings(exchange, trace);
}

// As cheap as can be: under overload most requests end here. Each is counted, and a line a second
// says how many there were.
Task<void> Gateway::refuse(http::Exchange& exchange, Turns::Start why, Trace& trace) {
  const bool is_gone = why == Turns::Start::client_gone;
  RequestReport over;
  over.operation = "Unknown";
  over.code = is_gone ? "ClientGone" : "SlowDown";
  over.status = is_gone ? kClientGoneStatus : 503;
  over.is_aborted = is_gone;
  over.exchange = &exchange;
  over.request_id = trace.request_id;
  // It may be there after all: when this process stood still, nobody knows.
  const std::string& request_id = trace.request_id;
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
  over.message = is_gone ? "the client left while the request waited" : "the node is overloaded";
  if (options_.on_request) options_.on_request(over);
  trace.status = over.status;
  trace.code = over.code;
  if (is_audited_) {
    const Client client = client_of(exchange, options_.trusted_proxies);
    options_.on_decided(describe(exchange, trace, client.ip));
  }
  ++refused_;
  const Instant now = services_.env.clock.now();
  if (now - refusal_logged_at_ < 1s) co_return;
  refusal_logged_at_ = now;
  telemetry::log_warn("rejected requests because the node is overloaded",
                      {{"refused", std::exchange(refused_, 0)}, {"waiting", turns_.waiting()}});
}

Task<S3Result<Reply>> Gateway::serve(http::Exchange& exchange, Trace& trace) {
  const http::RequestHead& head = exchange.request();
  if (head.method == "OPTIONS") co_return co_await preflight(exchange, trace);
  if (head.path().starts_with(kMinioAdminPath)) {
    PREDA_CO_TRY(const bool is_admin, co_await is_minio_admin(head));
    if (is_admin) co_return co_await serve_minio_admin(exchange, trace);
  }
  // Before the signature: a page is to see what is wrong with it.
  if (head.headers.find("origin") != nullptr) trace.cors = co_await find_cors_headers(head);
  PREDA_CO_TRY(ParsedRequest parsed, ParsedRequest::parse(head, "events"));
  if (is_query_protocol(parsed)) co_return co_await serve_query(exchange, parsed, trace);
  if (std::optional<std::string> boundary = boundary_of_form(parsed))
    co_return co_await serve_form(exchange, *std::move(boundary), trace);
  const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
  AuthOutcome outcome = co_await authenticator_.authenticate(exchange, parsed, deadline);
  if (const AuthError* refused = std::get_if<AuthError>(&outcome))
    co_return from_auth_error(*refused);
  auto& request = *std::get<std::unique_ptr<AuthenticatedRequest>>(outcome);
  trace.caller = request.signer().credential;
  if (request.signer().has_minio_profile()) parsed.remove_empty_version_ids();
  S3Result<Route> routed = find_route(parsed, trace);
  if (request.signer().is_anonymous()) {
    trace.key = redact_credentials(trace.key);
    if (!routed)
      co_return access_denied({"the request is anonymous, and names no valid operation"});
  }
  PREDA_CO_CHECK(throttle(trace));
  if (!routed) co_return routed.error();
  co_return co_await operate(exchange, request, *routed, parsed.query(), trace);
}

bool Gateway::is_query_protocol(const ParsedRequest& request) const {
  const http::RequestHead& head = request.head();
  if (head.method != "POST" || head.path() != "/" ||
      bucket_of_host(head.headers.get("host"), options_.domains))
    return false;
  return request.query().has("Action") ||
         http::starts_ignoring_case(head.headers.get("content-type"),
                                    "application/x-www-form-urlencoded");
}

Task<S3Result<Reply>> Gateway::serve_query(http::Exchange& exchange, const ParsedRequest& parsed,
                                           Trace& trace) {
  if (!options_.query_service) co_return S3Code::NotImplemented;
  const Client client = client_of(exchange, options_.trusted_proxies);
  Authenticator::QueryBody body{*trace.document_memory, client.ip};
  const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
  const auto outcome = co_await authenticator_.authenticate_query(exchange, parsed, body, deadline);
  trace.bytes_in = body.bytes.size();
  QueryResponse response;
  if (const Signer* signer = std::get_if<Signer>(&outcome)) {
    trace.caller = signer->credential;
    QueryRequest request{std::string{body.bytes.text()},
                         std::string{parsed.head().query()},
                         signer->service,
                         signer->credential.identity,
                         context_of(client, exchange.request().headers,
                                    services_.env.clock.wall_now(), options_.region),
                         trace.request_id};
    request.read_revision_headers(exchange.request().headers);
    if (const S3Result<void> admitted = throttle(trace); admitted)
      response = co_await options_.query_service(std::move(request));
    else
      response = query_error(admitted.error(), trace.request_id);
  } else {
    const S3Error error = from_auth_error(std::get<AuthError>(outcome));
    trace.note_error(error);
    response = query_error(error, trace.request_id);
  }
  trace.api = response.api;
  trace.web_identity = std::move(response.web_identity);
  trace.change = std::move(response.change);
  trace.operation = response.action;
  trace.code = response.error_code;
  trace.api_message = std::move(response.error_message);
  trace.checks = std::move(response.checks);
  Reply reply;
  reply.status = response.status;
  reply.headers.add("Content-Type", "text/xml");
  reply.headers.add("x-amzn-RequestId", trace.request_id);
  if (!response.revision.empty()) reply.headers.add(kRevisionHeader, response.revision);
  reply.body = std::move(response.xml);
  co_return reply;
}

S3Result<Address> Gateway::address_of(const http::RequestHead& head) const {
  if (auto address = parse_control_address(head)) return *std::move(address);
  return parse_address(head.headers.get("host"), head.path(), options_.domains);
}

Task<S3Result<Reply>> Gateway::serve_form(http::Exchange& exchange, std::string boundary,
                                          Trace& trace) {
  PREDA_CO_TRY(Address address, address_of(exchange.request()));
  Query query;
  PREDA_CO_TRY(const OperationInfo* operation, route("POST", address.level, query, {}));
  if (operation->name != "PostObject")
    co_return access_denied({"a form must be posted to a bucket"});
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
  trace.caller = request.signer().credential;
  if (!request.signer().is_anonymous()) {
    PREDA_CO_TRY(const FileSizes sizes,
                 check_policy(request.headers().get("policy"), form.fields(), address.bucket,
                              services_.env.clock.wall_now()));
    form.set_sizes(sizes);
  }
  address.key = request.headers().get("key");
  if (address.key.empty()) co_return S3Code::UserKeyMustBeSpecified;
  PREDA_CO_CHECK(check_key(address.key));
  trace.key = address.key;
  trace.operation = operation->name;
  PREDA_CO_CHECK(throttle(trace));
  const Route routed{operation, {std::move(address)}};
  co_return co_await operate(exchange, request, routed, query, trace);
}

S3Result<Gateway::Route> Gateway::find_route(const ParsedRequest& parsed, Trace& trace) const {
  const http::RequestHead& head = parsed.head();
  PREDA_TRY(Address address, address_of(head));
  trace.level = address.level;
  trace.bucket = address.bucket;
  trace.key = address.key;
  if (address.level == Level::object && asks_for_bucket(head.method, parsed.query())) {
    address.level = Level::bucket;
    address.key.clear();
  }
  PREDA_TRY(const OperationInfo* operation,
            route(head.method, address.level, parsed.query(), head.headers));
  trace.operation = operation->name;
  trace.upload_id = parsed.query().get("uploadId");
  PREDA_TRY(Targets targets,
            Targets::decode(*operation, std::move(address), parsed.query(), head.headers));
  trace.version_id = targets.version_id;
  return Route{operation, std::move(targets)};
}

// Only object data is paced: a delayed listing would hold memory that all users share.
S3Result<void> Gateway::throttle(Trace& trace) {
  const access::Identity* caller = trace.caller.identity.get();
  if (caller == nullptr || !RateLimiter::is_limited(*caller)) return {};
  const bool is_transfer = trace.operation == "GetObject" || trace.operation == "PutObject" ||
                           trace.operation == "UploadPart" || trace.operation == "PostObject";
  PREDA_TRY(auto bandwidth,
            options_.rate_limiter->admit(*caller, is_transfer, services_.env.clock.now()));
  trace.exchange->pace(std::move(bandwidth),
                       [this, &trace] { turns_.end(*trace.exchange, false); });
  return {};
}

// A request that fails on cached bucket settings is repeated with the current ones, so a new bucket
// or grant works on every node immediately. Denied anonymous requests cause no such read.
Task<S3Result<Reply>> Gateway::operate(http::Exchange& exchange,
                                       AuthenticatedRequest& authenticated, const Route& routed,
                                       const Query& query, Trace& trace) {
  Clock& clock = services_.env.clock;
  const Targets& sent = routed.targets;
  std::optional<Targets> normalized;
  if (sent.has_leading_slash() || (sent.source && !sent.source->literal_key.empty()))
    normalized = sent;
  AccessRequest request{
      *routed.operation, normalized ? *normalized : sent, query, exchange, authenticated,
      clock.wall_now()};
  request.document_memory = trace.document_memory;
  if (is_audited_) request.checks = &trace.checks;
  for (auto freshness = Authorizer::freshness_for(request);; freshness = Freshness::current) {
    const bool is_final = freshness == Freshness::current;
    auto deciding = normalized ? normalize_and_decide(request, sent, *normalized, freshness)
                               : authorizer_.decide(request, freshness,
                                                    clock.now() + options_.metadata_timeout);
    auto permit = co_await std::move(deciding);
    if (request.targets.is_key_stripped)
      trace.key = std::string{without_leading_slashes(trace.key)};
    if (!permit) {
      if (is_final || authenticated.signer().is_anonymous() || permit.error().status() >= 500)
        co_return std::move(permit).error();
      continue;
    }
    trace.has_bucket_permit = permit->bucket().incarnation != Incarnation{};
    S3Result<Reply> outcome = co_await run(request, *permit, trace);
    if (outcome) co_return outcome;
    // A PUT has consumed its body. It adapts to a re-created bucket when it commits.
    if (is_final || outcome.error().code != S3Code::NoSuchBucket ||
        request.operation.method == "PUT")
      co_return permit->conceal(
          about_version(std::move(outcome).error(), request.operation, routed.targets.version_id));
    trace.document_memory->release();
  }
}

Task<S3Result<Permit>> Gateway::normalize_and_decide(const AccessRequest& request,
                                                     const Targets& sent, Targets& targets,
                                                     Freshness freshness) {
  const Instant deadline = services_.env.clock.now() + options_.metadata_timeout;
  const Signer& signer = request.authenticated.signer();
  const Freshness of_flags = signer.is_anonymous() ? Freshness::cached : freshness;
  PREDA_CO_TRY(targets, co_await strip_leading_slashes(authorizer_, sent, of_flags, deadline));
  if (targets.source && !targets.source->literal_key.empty()) {
    PREDA_CO_CHECK(co_await resolve_copy_source(services_.objects, *targets.source));
  }
  co_return co_await authorizer_.decide(request, freshness, deadline);
}

Task<S3Result<Reply>> Gateway::run(const AccessRequest& request, Permit& permit, Trace& trace) {
  const OperationInfo& operation = request.operation;
  if (operation.handler == nullptr)
    co_return S3Error{S3Code::NotImplemented}.with("Header", std::string(operation.name));
  PREDA_CO_CHECK(reject_minio_extensions(request));
  if (options_.is_read_only && !operation.is_read())
    co_return S3Error{S3Code::ServiceUnavailable,
                      "The server rejects all changes, because its file system is read-only."};
  if (operation.reads_feed()) {
    PREDA_CO_TRY(trace.feed_slot, options_.feed_readers->admit(permit.identity().account.id));
    turns_.end(request.exchange, false);
  }
  Call call{services_,
            request.exchange,
            request.authenticated,
            operation,
            request.targets,
            request.query,
            permit,
            authorizer_,
            lifecycle_rules_,
            trace.request_id,
            options_.region,
            options_.rs(),
            options_.metadata_timeout,
            options_.answer_patience,
            *trace.document_memory,
            common_headers(trace)};
  call.is_temporary = options_.is_temporary;
  call.page = trace.page;
  call.feed_readers = options_.feed_readers.get();
  call.rate_limiter = options_.rate_limiter.get();
  call.account_usage = options_.account_usage.get();
  call.pacing = trace.exchange;
  call.release_turn = [this, &trace] { turns_.end(*trace.exchange, false); };
  note_work(operation.name);
  S3Result<Reply> outcome = co_await run_with_revision(call);
  if (!outcome) permit.disclose(outcome.error());
  if (operation.level == Level::bucket &&
      (operation.method == "PUT" || operation.method == "DELETE")) {
    cors_.forget(call.bucket());
    authorizer_.invalidate(call.bucket());
  }
  if (outcome && !outcome->is_sent && operation.is_read()) {
    PREDA_CO_CHECK(co_await authorizer_.confirm_read(permit, call.deadline()));
  }
  trace.bytes_in = call.bytes_in;
  trace.bytes_out = call.bytes_out;
  trace.object_bytes = call.object_bytes;
  trace.also_done = std::move(call.also_done);
  if (!call.created_version_id.empty()) trace.version_id = std::move(call.created_version_id);
  trace.is_aborted = !call.log_detail.empty();
  trace.detail = call.log_detail;
  co_return outcome;
}

Task<void> Gateway::answer(http::Exchange& exchange, S3Result<Reply> outcome, Trace& trace) {
  if (!outcome) {
    trace.document_memory->release();
    co_await answer_error(exchange, std::move(outcome).error(), trace);
    co_return;
  }
  trace.status = outcome->status;
  if (outcome->denial != nullptr) trace.denial = outcome->denial;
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
  outcome->body.shrink_to_fit();
  trace.document_memory->settle(trace.account_id(), outcome->body.size());
  trace.document_memory->begin_transfer();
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
  if (resource_type == "DeleteMarker") return "DELETE";
  const Level level = resource_type == "SERVICE"   ? Level::service
                      : resource_type == "BUCKET"  ? Level::bucket
                      : resource_type == "TAGS"    ? Level::control
                      : resource_type == "ACCOUNT" ? Level::account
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
  trace.note_error(error);
  switch (error.code) {
    case S3Code::NoSuchBucket:
    case S3Code::BucketNotEmpty:
    case S3Code::BucketAlreadyExists:
    case S3Code::BucketAlreadyOwnedByYou: add_subject(error, "BucketName", trace.bucket); break;
    case S3Code::NoSuchVersion:
    case S3Code::NoSuchKey: add_subject(error, "Key", trace.key); break;
    case S3Code::NoSuchUpload: add_subject(error, "UploadId", trace.upload_id); break;
    default: break;
  }
  http::ResponseHead head;
  head.status = error.status();
  head.headers = common_headers(trace);
  add_delete_marker_headers(head.headers, error);
  for (const auto& [name, value] : error.details) {
    // SDKs find their way with this one, on HEAD too, which has no body to tell it.
    if (name == "Region") head.headers.add("x-amz-bucket-region", value);
    if (name == kRevisionDetail) head.headers.add(kRevisionHeader, value);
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
    body = Buffer::take(trace.level == Level::control || trace.level == Level::account
                            ? control_error_xml(error, trace.request_id, options_.host_id)
                            : error_xml(error, path, trace.request_id, options_.host_id));
  }
  trace.bytes_out = body.size();
  Result<void> sent = co_await exchange.respond(std::move(head), std::move(body));
  if (!sent) trace.is_aborted = true;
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
