#include "copy/source/requester.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "copy/source/relay.h"

namespace predastore::copy::s3source {
namespace {

constexpr Duration kHeldResponsePollInterval = 100ms;

// A forward proxy reports a missing route with its own response.
bool has_reached_source(const Result<Response>& response) {
  return response && (response->proxy_hint.empty() || !is_retryable(*response));
}

bool is_signable(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

Result<void> check_credentials(const SourceSpec& spec) {
  const auto invalid = [](const char* text) {
    return make_error(ErrorCode::InvalidArgument, text);
  };
  if (spec.access_key_id.empty() || spec.secret_access_key.empty())
    return invalid("the source needs an access key and a secret key");
  // MinIO's keys are user names, which may contain more than ASCII.
  if (std::ranges::any_of(spec.access_key_id, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return invalid("the source's access key contains a control character");
  if (!is_signable(spec.session_token))
    return invalid("the source's session token contains white space or a control character");
  if (!is_signable(spec.region) || spec.region.find_first_of("/,") != std::string::npos)
    return invalid("the source's region is not a valid region name");
  return {};
}

}  // namespace

Result<std::unique_ptr<Requester>> Requester::create(Environment env, SourceSpec spec,
                                                     SourceOptions options) {
  PREDA_TRY(s3client::ClientOptions client, client_options(spec));
  PREDA_CHECK(check_credentials(spec));
  if (spec.is_virtual_hosted && !client.endpoint.ip_address.empty())
    return make_error(ErrorCode::InvalidArgument,
                      "--virtual-hosted needs a host name in the source's URL, not an IP address");
  client.user_agent = "predastore-import";
  client.retry_timeout = options.retry_timeout;
  client.http.skips_invalid_headers = false;  // they may be the metadata of an object
  client.http.connect_timeout = std::clamp<Duration>(options.retry_timeout, 2s, 10s);
  client.http.idle_timeout = std::clamp<Duration>(2 * options.retry_timeout, 10s, 60s);
  client.http.connections_max = std::max<std::size_t>(options.connections_max, 1);
  PREDA_TRY(auto created, s3client::Client::create(env, std::move(client)));
  return std::make_unique<Requester>(env.clock, std::move(spec), options, std::move(created));
}

Task<Result<Response>> Requester::send(const Request& request) {
  RetryBudget budget = new_budget();
  co_return co_await send(request, budget);
}

Task<Result<Response>> Requester::send(const Request& request, RetryBudget& budget) {
  Result<Response> response = co_await send_by_any_route(request, budget);
  const auto is_held = [this] {
    return options_.held_from != nullptr && *options_.held_from <= clock_.now() && !is_stopped();
  };
  while (is_held()) {
    co_await sleep_for(clock_, kHeldResponsePollInterval);
    if (is_held() || is_stopped() || (response && !is_retryable(*response))) continue;
    // The outage is over, and its error would cancel the transfers that have outlasted it.
    budget = new_budget();
    response = co_await send_by_any_route(request, budget);
  }
  if (is_stopped()) co_return s3client::stopped_error();
  if (!response) {
    const bool uses_tls = client_->options().endpoint.is_https;
    co_return failure(request,
                      diagnose_network_error(response.error(), uses_tls, client_->was_reached()));
  }
  if (server_kind_ == ServerKind::unknown) server_kind_ = server_kind_of(*response);
  if (is_retryable(*response)) co_return failure(request, *response);
  co_return response;
}

// If no route works, the error is that of this node.
Task<Result<Response>> Requester::send_by_any_route(const Request& request, RetryBudget& budget) {
  const bool can_relay = options_.relay != nullptr && !request.is_streamed;
  if (can_relay && options_.relay->is_needed(spec_)) {
    Result<Response> relayed = co_await send_by_relay(request, budget);
    if (relayed) co_return relayed;
  }
  Result<Response> direct = co_await send_request(*client_, request, budget);
  if (!can_relay || has_reached_source(direct)) co_return direct;
  Result<Response> relayed = co_await send_by_relay(request, budget);
  if (relayed) co_return relayed;
  co_return direct;
}

Task<Result<Response>> Requester::send_by_relay(const Request& request, RetryBudget& budget) {
  while (!is_stopped()) {
    const Relay::Call call{spec_, encode_relayed(request),
                           clock_.now() + client_->options().http.idle_timeout, &is_stopped_};
    PREDA_CO_TRY(const std::string encoded, co_await options_.relay->send(call));
    PREDA_CO_TRY(Response response, decode_relayed_response(encoded));
    if (!is_retryable(response)) co_return response;
    const bool may_retry = co_await client_->back_off(budget, Duration::zero());
    if (!may_retry) co_return response;
  }
  co_return s3client::stopped_error();
}

Task<Result<std::string>> Requester::forward(std::string encoded) {
  PREDA_CO_TRY(const Request request, decode_relayed_request(encoded));
  // The budget is spent, because a wait for Retry-After would look like a missing route.
  RetryBudget budget = new_budget();
  budget.deadline = clock_.now() - options_.retry_timeout;
  budget.failures = 1;
  Result<Response> response = co_await send_request(*client_, request, budget);
  if (!response) response = co_await send_request(*client_, request, budget);  // a stale connection
  if (!response) co_return response.error();
  if (!has_reached_source(response)) co_return failure(request, *response);
  co_return encode_relayed(*response);
}

Task<Result<Response>> Requester::send_head(Request request) {
  request.explain = Explain::always;
  co_return co_await send(request);
}

Task<Result<void>> Requester::back_off(const Request& request, RetryBudget& budget, Error cause) {
  const bool may_retry = co_await client_->back_off(budget, Duration::zero());
  if (is_stopped()) co_return s3client::stopped_error();
  if (!may_retry) co_return failure(request, cause);
  co_return Result<void>{};
}

Error Requester::failure(const Request& request, const Error& cause) const {
  // A property of the version, not of the request. Reports show it next to the key.
  if (cause.code == ErrorCode::Unsupported) return cause;
  return make_error(
      cause.code,
      fmt::format("{} {}{} failed: {}", request.method, client_->options().endpoint.origin,
                  s3client::printable(s3client::encoded_target(request.path, request.query)),
                  cause.detail));
}

Error Requester::failure(const Request& request, const Response& response) const {
  return failure(request, error_of_response(request, response));
}

}  // namespace predastore::copy::s3source
