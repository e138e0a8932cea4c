#include "cli/s3_client.h"

#include <fmt/format.h>

#include <utility>

#include "env/run_task.h"
#include "node/startup/served_level.h"
#include "s3client/client.h"

namespace predastore::cli {
namespace {

constexpr std::chrono::seconds kProbeTimeout{4};
constexpr std::size_t kS3AnswerMaxBytes = std::size_t{64} << 20;

// A check must see the node's own first response, so it uses neither retries nor a proxy.
Result<S3Answer> send_once(ProductionHost& host, const S3Endpoint& endpoint,
                           const node::RootKey& key, s3client::Request request, Duration timeout) {
  s3client::ClientOptions options{.region = endpoint.region,
                                  .credentials = {key.access_key_id, key.secret_access_key},
                                  .http = {.uses_proxy = false, .request_timeout = timeout},
                                  .attempts_max = 1};
  if (endpoint.tls) options.http.ca_pem = endpoint.tls->ca_pem;
  PREDA_TRY(options.endpoint, outbound::parse_endpoint(endpoint.url()));
  PREDA_TRY(const auto client, s3client::Client::create(host.environment(), std::move(options)));
  request.body_max_bytes = kS3AnswerMaxBytes;
  s3client::RetryBudget budget = client->new_budget();
  const auto response = run_until_done(host.loop, client->send(request, budget));
  if (!response) return client->failure(request, response.error());
  return S3Answer{response->status, std::string{response->body.text()}};
}

}  // namespace

std::string S3Endpoint::url() const {
  return fmt::format("{}://{}", tls ? "https" : "http", address);
}

bool answers_http(ProductionHost& host, const S3Endpoint& endpoint) {
  const auto response = send_once(host, endpoint, {}, {"GET", "/"}, kProbeTimeout);
  return response.has_value() && response->status < 500;
}

bool has_started(ProductionHost& host, const S3Endpoint& endpoint) {
  const auto response = send_once(host, endpoint, {}, {"GET", "/"}, kProbeTimeout);
  return response.has_value() &&
         (response->status < 500 || response->body == node::kWaitingResponse);
}

Result<S3Answer> s3_request(ProductionHost& host, const S3Endpoint& endpoint,
                            const node::RootKey& key, const std::string& method,
                            const std::string& path, const std::string& body) {
  return send_once(host, endpoint, key, {method, path, {}, {}, Buffer::copy_of(body)}, 1h);
}

}  // namespace predastore::cli
