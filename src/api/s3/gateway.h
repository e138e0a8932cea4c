#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "access/bucket/account_usage.h"
#include "http/server.h"
#include "lifecycle/rules_cache.h"
#include "s3/auth/authenticate.h"
#include "s3/authorization/authorizer.h"
#include "s3/call.h"
#include "s3/feed/feed_readers.h"
#include "s3/live_settings.h"
#include "s3/minio_admin_protocol.h"
#include "s3/query_protocol.h"
#include "s3/settings/cors_cache.h"
#include "s3/throttling/document_memory.h"
#include "s3/throttling/rate_limiter.h"
#include "s3/turns.h"
#include "s3/website/website_cache.h"
#include "s3/xml_requests.h"

namespace predastore::s3 {

class AccessLog;

// What is known about a request once it is over; for metrics.
struct RequestReport {
  std::string_view operation;  // AWS's name, or "Unknown" when none was reached
  std::string_view code;       // of the error; empty without one
  unsigned status = 200;
  bool is_aborted = false;  // the answer broke off
  Duration duration{};
  std::uint64_t bytes_in = 0;          // of bodies
  std::uint64_t bytes_out = 0;         // of bodies
  std::uint64_t unreported_bytes = 0;  // of bodies, not yet passed to on_transfer
  // For traces. Valid during the call, and absent for a request that could not be parsed.
  const http::Exchange* exchange = nullptr;
  const access::Identity* caller = nullptr;
  std::string_view rejected_key_id{};  // an existing key that failed to authenticate
  const access::AccessState* rejected_key_state = nullptr;
  std::string_view api = "s3";
  std::string_view message{};  // of the error; it can quote credentials
  const Denial* denial = nullptr;
  std::span<const AccessCheck> checks{};  // of S3 only while the audit log is on
  std::string_view request_id{};
  std::string_view bucket{};
  std::string_view key{};
  bool reads_feed = false;         // its duration is mostly idle time, not latency
  bool has_bucket_permit = false;  // it was authorized for an existing bucket
};

struct GatewayOptions {
  std::string region = "us-east-1";
  // A server for tests accepts any region and any signing time, and ignores a session token beside
  // a long-term key. Its log names unknown keys.
  bool is_temporary = false;
  std::vector<std::string> domains{"localhost"};  // of virtual-host addresses: BUCKET.DOMAIN
  std::vector<access::policy::IpRange> trusted_proxies;
  // Under the MinIO profile, these origins may use buckets without CORS rules. Wildcards: * and ?.
  // None: all origins, but only local ones while MinIO's default key is valid.
  std::optional<std::vector<std::string>> default_cors_origins{};
  std::function<RsConfig()> rs = [] { return RsConfig{}; };  // of buckets that are made here
  std::string host_id = "predastore";                        // x-amz-id-2: which gateway answered
  Duration metadata_timeout = 30s;
  Duration auth_timeout = 10s;
  bool is_read_only = false;  // the node's file system is
  bool takes_signature_v2 = true;
  bool logs_all_requests = true;       // otherwise quick, successful ones need the level debug
  Duration settings_kept_for = 500ms;  // of buckets, at this gateway: a change is known by then
  Duration answer_patience = 5s;       // of copies and completions before their answer begins
  // At once, with those that wait for their turn and without those that wait for their client; more
  // are told to slow down.
  std::uint32_t requests_max = 4096;
  std::uint32_t working_max = 128;  // of them; see TurnLimits
  // Counts those that wait for the gateways of several loops; null: this one counts for itself.
  std::shared_ptr<std::atomic<std::size_t>> waiting;
  std::shared_ptr<DocumentMemory> documents = std::make_shared<DocumentMemory>();  // of the node
  std::function<void(const RequestReport&)> on_request;
  // Reports the body bytes of a large request in steps, while it is in flight.
  std::function<void(std::string_view operation, std::uint64_t bytes)> on_transfer;
  std::function<void(const DecidedRequest&)> on_decided;
  QueryService query_service;             // IAM and STS; null: NotImplemented
  MinioAdminService minio_admin_service;  // null: its paths are S3 paths
  // Shared by the gateways of a node, so that a change holds on all its loops immediately.
  std::shared_ptr<access::BucketCache::Changes> bucket_changes =
      std::make_shared<access::BucketCache::Changes>();
  std::shared_ptr<CorsCache::Shared> cors_rules = std::make_shared<CorsCache::Shared>();
  std::shared_ptr<RateLimiter> rate_limiter = std::make_shared<RateLimiter>();  // of the node
  std::shared_ptr<access::AccountUsage> account_usage = std::make_shared<access::AccountUsage>();
  std::shared_ptr<FeedReaders> feed_readers = std::make_shared<FeedReaders>();  // of the node
  AccessLog* access_log = nullptr;  // outlives the gateway; null: none is kept
  // Replaces the options of the same names, and outlives the gateway. May be null.
  const LiveSettings* live_settings = nullptr;
};

// The S3 wire: authenticates each request, finds its operation, authorizes and runs it, answers its
// errors and reports it. One a server, on its loop; outlives every exchange it
// handles.
class Gateway {
 public:
  Gateway(Services services, access::AccessCache& identities, GatewayOptions options);
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  Task<void> handle(http::Exchange& exchange) { return handle_api(exchange, "s3"); }
  http::Handler handler();  // refers to this gateway
  http::Handler website_handler();
  std::uint32_t in_flight() const { return in_flight_; }
  // Without those that wait for their turn or for their client.
  std::size_t running() const { return turns_.working(); }

 private:
  struct Trace;
  class WebsiteRequest;
  struct Route {
    const OperationInfo* operation;
    Targets targets;
  };
  Task<void> handle_api(http::Exchange& unpaced, std::string_view api);
  bool follow_settings();  // false while they are unknown
  Task<S3Result<Reply>> serve_with_settings(http::Exchange& exchange, Trace& trace);
  Task<S3Result<Reply>> fetch_settings_and_serve(http::Exchange& exchange, Trace& trace);
  // Instead of serving it, and before anything of it is looked at.
  Task<void> refuse(http::Exchange& exchange, Turns::Start why, Trace& trace);
  Task<S3Result<Reply>> serve(http::Exchange& exchange, Trace& trace);
  Task<S3Result<Reply>> preflight(http::Exchange& exchange, Trace& trace);
  // A browser's form: its key and its signature are in its body.
  Task<S3Result<Reply>> serve_form(http::Exchange& exchange, std::string boundary, Trace& trace);
  bool is_query_protocol(const ParsedRequest& request) const;
  Task<S3Result<Reply>> serve_query(http::Exchange& exchange, const ParsedRequest& parsed,
                                    Trace& trace);
  Task<S3Result<bool>> is_minio_admin(const http::RequestHead& head);  // below kMinioAdminPath
  Task<S3Result<MinioAdminResponse>> call_minio_admin(http::Exchange& exchange, Trace& trace);
  Task<S3Result<Reply>> serve_minio_admin(http::Exchange& exchange, Trace& trace);
  S3Result<Route> find_route(const ParsedRequest& parsed, Trace& trace) const;
  S3Result<void> throttle(Trace& trace);  // applies the caller's rate limits
  // The only way to an operation's handler.
  Task<S3Result<Reply>> operate(http::Exchange& exchange, AuthenticatedRequest& authenticated,
                                const Route& routed, const Query& query, Trace& trace);
  // Replaces `targets`, to which `request` refers, with the keys that `sent` addresses.
  Task<S3Result<Permit>> normalize_and_decide(const AccessRequest& request, const Targets& sent,
                                              Targets& targets, Freshness freshness);
  Task<S3Result<Reply>> run(const AccessRequest& request, Permit& permit, Trace& trace);
  Task<bool> allows_origin_by_default(const http::RequestHead& head, Instant deadline);
  Task<http::Headers> find_cors_headers(const http::RequestHead& head);
  Task<http::Headers> overload_cors_headers(const http::RequestHead& head);
  S3Result<Address> address_of(const http::RequestHead& head) const;
  Task<void> answer(http::Exchange& exchange, S3Result<Reply> outcome, Trace& trace);
  Task<void> answer_error(http::Exchange& exchange, S3Error error, Trace& trace);
  void report(http::Exchange& exchange, const Trace& trace);
  Task<void> find_rejected_key(const http::RequestHead& head, Trace& trace);
  // The record from which the audit log and the server's log take their lines. It refers to all
  // arguments.
  DecidedRequest describe(const http::Exchange& exchange, const Trace& trace,
                          std::string_view client_ip) const;
  void log_access(http::Exchange& exchange, const Trace& trace, Duration duration);
  http::Headers common_headers(const Trace& trace) const;
  std::string make_request_id();

  Services services_;
  GatewayOptions options_;
  std::uint64_t settings_version_ = 0;
  bool is_audited_ = options_.on_decided != nullptr;
  Authenticator authenticator_;
  Authorizer authorizer_;
  CorsCache cors_;
  lifecycle::RulesCache lifecycle_rules_;
  WebsiteCache websites_;
  std::uint32_t in_flight_ = 0;
  Turns turns_;
  std::uint64_t refused_ = 0;  // since the last line about it
  Instant refusal_logged_at_{};
};

// The body of an error: <Error> with Code, Message, the error's own elements, Resource, RequestId
// and HostId.
std::string error_xml(const S3Error& error, std::string_view resource, std::string_view request_id,
                      std::string_view host_id);
// The same as S3 Control has it.
std::string control_error_xml(const S3Error& error, std::string_view request_id,
                              std::string_view host_id);

}  // namespace predastore::s3
