#include "cli/s3_client.h"

#include <fmt/format.h>

#include <utility>

#include "s3client/client.h"

namespace predastore::cli {
namespace {

constexpr std::chrono::seconds kProbeTimeout{4};

// A check must see the node's own first response, so it uses neither retries nor a proxy.
Result<S3Answer> send_once(ProductionHost& host, const S3Endpoint& endpoint,
                           const node::RootKey& key, const s3client::Request& request,
                           s3client::TransportOptions connection) {
  connection.uses_proxy = false;
  if (endpoint.tls) connection.ca_pem = endpoint.tls->ca_pem;
  s3client::ClientOptions options;
  PREDA_TRY(options.endpoint, s3client::parse_endpoint(endpoint.url()));
  options.region = endpoint.region;
  options.credentials = {key.access_key_id, key.secret_access_key};
  options.now = [&host] { return host.environment().clock.wall_now(); };
  options.attempts_max = 1;
  const auto transport = s3client::make_curl_transport(std::move(connection));
  return s3client::Client{*transport, std::move(options)}.send(request);
}

}  // namespace

std::string S3Endpoint::url() const {
  return fmt::format("{}://{}", tls ? "https" : "http", address);
}

bool answers_http(ProductionHost& host, const S3Endpoint& endpoint) {
  s3client::TransportOptions connection;
  connection.request_timeout = kProbeTimeout;
  const auto response = send_once(host, endpoint, {}, {"GET", "/"}, connection);
  return response.has_value() && response->status < 500;
}

Result<S3Answer> s3_request(ProductionHost& host, const S3Endpoint& endpoint,
                            const node::RootKey& key, const std::string& method,
                            const std::string& path, const std::string& body) {
  return send_once(host, endpoint, key, {method, path, {}, {}, body}, {});
}

}  // namespace predastore::cli
