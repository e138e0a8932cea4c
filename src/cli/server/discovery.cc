#include "cli/server/discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "admin/api/topology.h"
#include "base/json/codec.h"
#include "cli/server/cluster_secret.h"
#include "env/host.h"
#include "env/run_task.h"
#include "http/client.h"
#include "node/gateway/health.h"
#include "node/startup/side_server.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

constexpr Duration kDiscoveryInterval = 500ms;
constexpr Duration kDiscoveryLogInterval = 10s;
constexpr std::size_t kNodeListMaxBytes = std::size_t{4} << 20U;
constexpr unsigned kUninitializedStatus = 503;

// The response to every admin request while a peer waits for its cluster.
struct UninitializedPeer {
  std::string error{};
  std::string uninitialized{};  // the peer's host and its peer list
};
BOOST_DESCRIBE_STRUCT(UninitializedPeer, (), (error, uninitialized))

// Missing fields keep their defaults.
template <class Body>
Body body_of(const http::ClientResponse& response) {
  Body body;
  (void)decode_json(response.body.text(), body);
  return body;
}

// The nodes that were not removed.
std::vector<node::NodeEntry> registered_nodes(const admin::api::NodeList& list) {
  std::vector<node::NodeEntry> nodes;
  for (const admin::api::RegisteredNode& item : list.nodes) {
    if (item.state == "departed") continue;
    std::uint64_t id = 0;
    if (std::from_chars(item.id.data(), item.id.data() + item.id.size(), id, 16).ec != std::errc{})
      return {};
    nodes.push_back({NodeId{id}, item.name, item.cluster_address, item.s3_address,
                     item.admin_address, item.voter});
  }
  return nodes;
}

Error peer_error(const http::ClientResponse& response) {
  return make_error(ErrorCode::Unavailable,
                    fmt::format("HTTP {}: {}", response.head.status,
                                body_of<admin::api::ErrorBody>(response).error));
}

Task<void> report_uninitialized(http::Exchange* exchange, std::string body) {
  http::ResponseHead head;
  head.status = kUninitializedStatus;
  head.headers.add("Content-Type", "application/json");
  Buffer bytes = Buffer::take(std::move(body));
  (void)co_await exchange->respond(std::move(head), std::move(bytes));
}

class Discovery {
 public:
  Discovery(Environment env, const ServerSettings& settings, node::NodeEntry candidate,
            http::TlsClientOptions tls)
      : env_(env),
        settings_(settings),
        candidate_(std::move(candidate)),
        admin_port_(parse_host_port(candidate_.admin_address).value().port) {
    client_.connect_timeout = 3s;
    client_.idle_timeout = 5s;
    client_.tls = std::move(tls);
  }

  Task<Result<DiscoveredRole>> run(std::optional<http::TlsServerOptions> tls) {
    const HostPort s3_at =
        settings_.listen.value_or(parse_host_port(candidate_.s3_address).value());
    const HostPort admin_at{s3_at.host, admin_port_};
    node::SideServer probes{env_, node::answer_starting};
    node::SideServer admin{env_, [body = uninitialized_body()](http::Exchange& exchange) {
                             return report_uninitialized(&exchange, body);
                           }};
    Result<void> started = co_await probes.start(s3_at.to_string(), std::nullopt);
    if (started) started = co_await admin.start(admin_at.to_string(), std::move(tls));
    DiscoveredRole role;
    if (started) role = co_await wait_for_role();
    co_await admin.stop();
    co_await probes.stop();
    PREDA_CO_CHECK(started);
    co_return role;
  }

 private:
  // Includes the host, because a stale DNS record can lead to a different peer.
  std::string claim_of(const std::string& host) const {
    return fmt::format("{} of {}", host, fmt::join(settings_.peers, ","));
  }

  std::string uninitialized_body() const {
    const std::string claim = claim_of(settings_.host);
    return encode_json(
        UninitializedPeer{fmt::format("peer {} has not joined a cluster yet", claim), claim});
  }

  Task<DiscoveredRole> wait_for_role() {
    for (Instant log_at = env_.clock.now();;) {
      auto role = co_await query_peers();
      if (role) co_return *std::move(role);
      if (env_.clock.now() >= log_at) {
        telemetry::log_info("waiting for peers", {{"reason", role.error().detail}});
        log_at = env_.clock.now() + kDiscoveryLogInterval;
      }
      co_await sleep_for(env_.clock, kDiscoveryInterval);
    }
  }

  // A peer that does not respond may hold the cluster's data, so it prevents a founding.
  Task<Result<DiscoveredRole>> query_peers() {
    std::vector<std::string> problems;
    for (const std::string& peer : settings_.peers) {
      if (peer == settings_.host) continue;
      auto role = co_await join_through(peer);
      if (!role) {
        problems.push_back(fmt::format("{}: {}", peer, role.error().detail));
      } else if (!role->members.empty()) {
        co_return role;
      }
    }
    if (problems.empty() && settings_.host != settings_.peers.front())
      problems.push_back(settings_.peers.front() + " has not created the cluster yet");
    if (!problems.empty())
      co_return make_error(ErrorCode::Unavailable, fmt::format("{}", fmt::join(problems, "; ")));
    DiscoveredRole founder{candidate_, {}};
    founder.self.id = derive_founder_id(settings_.cluster_secret);
    co_return founder;
  }

  // Returns no members if the peer is uninitialized too.
  Task<Result<DiscoveredRole>> join_through(std::string peer) {
    DiscoveredRole role{candidate_, {}};
    PREDA_CO_TRY(const auto listed, co_await call_nodes(peer, false));
    if (body_of<UninitializedPeer>(listed).uninitialized == claim_of(peer)) co_return role;
    role.members = registered_nodes(body_of<admin::api::NodeList>(listed));
    const auto own = std::ranges::find(role.members, candidate_.cluster_address,
                                       &node::NodeEntry::cluster_address);
    const bool is_registered = own != role.members.end();
    if (is_registered) {
      role.self.id = own->id;
      role.self.name = own->name;
      role.members.erase(own);
    }
    if (role.members.empty()) co_return peer_error(listed);
    if (is_registered) co_return role;
    PREDA_CO_TRY(const auto registered, co_await call_nodes(peer, true));
    if (registered.head.status != 200) co_return peer_error(registered);
    co_return role;
  }

  // Lists the nodes, or registers the candidate.
  Task<Result<http::ClientResponse>> call_nodes(std::string peer, bool is_registration) {
    std::string host{host_part(peer)};
    http::ClientOptions options = client_;
    auto client =
        co_await http::Client::connect(env_, std::move(host), admin_port_, std::move(options));
    if (!client && client.error().code == ErrorCode::Unauthorized)
      co_return make_error(
          ErrorCode::Unauthorized,
          client.error().detail + ". Check that all peers have the same PREDASTORE_CLUSTER_SECRET");
    if (!client) co_return client.error();
    http::RequestHead head;
    head.target = admin::api::kListNodes.path;
    Buffer body;
    if (is_registration) {
      head.method = "POST";
      body = Buffer::take(registration());
    }
    auto response = co_await (*client)->fetch(std::move(head), std::move(body), kNodeListMaxBytes);
    if (!response && response.error().code == ErrorCode::TimedOut)
      co_return make_error(ErrorCode::TimedOut,
                           "the request timed out. The cluster may have no quorum: run `predastore "
                           "status` on that peer");
    co_return response;
  }

  std::string registration() const {
    return encode_json(admin::api::PutNode{.id = fmt::format("{:016x}", candidate_.id.value()),
                                           .name = candidate_.name,
                                           .cluster = candidate_.cluster_address,
                                           .s3 = candidate_.s3_address,
                                           .admin = candidate_.admin_address});
  }

  Environment env_;
  const ServerSettings& settings_;
  node::NodeEntry candidate_;
  std::uint16_t admin_port_;
  http::ClientOptions client_;
};

}  // namespace

Result<DiscoveredRole> discover_role(const ServerSettings& settings,
                                     const crypto::CertificateAuthority& authority,
                                     const node::NodeEntry& candidate) {
  http::TlsClientOptions client;
  client.ca_pem = authority.cert_pem();
  client.verify_name = false;  // only holders of the secret have a certificate of this CA
  PREDA_TRY(client.identity, authority.issue(crypto::Role::operating, "bootstrap"));
  http::TlsServerOptions server;
  server.client_ca_pem = authority.cert_pem();
  PREDA_TRY(server.certificate, authority.issue(candidate.id, {"localhost"}));
  ProductionHost host{1};
  Discovery discovery{host.environment(), settings, candidate, std::move(client)};
  return run_until_done(host.loop, discovery.run(std::move(server)));
}

}  // namespace predastore::cli
