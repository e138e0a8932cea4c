#include "cli/recovery/member_search.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cli/server/server_settings.h"
#include "cluster/addresses/address_messages.h"
#include "cluster/identity/node_certificate.h"
#include "cluster/members/members_file.h"
#include "drives/saved_files.h"
#include "env/text_file.h"
#include "node/listen_address.h"

namespace predastore::cli {
namespace {

constexpr Duration kMemberSearchTime = 4s;  // a member dials a lost node at least every 2 s
constexpr Duration kMemberSearchTimeMax = 15s;
constexpr Duration kMemberCallTimeout = 2s;
constexpr Duration kMemberSearchPause = 200ms;

Task<std::vector<node::NodeEntry>> load_member_lists(Environment env, const node::Config* config,
                                                     std::vector<journal::LocalDrive> searched) {
  std::vector<std::string> paths{config->path};
  for (const journal::LocalDrive& drive : searched)
    paths.push_back(drive.directory + drives::kSavedDirectory + "/" + drives::kHomeConfigFile);
  std::vector<node::NodeEntry> members;
  for (const std::string& path : paths) {
    cluster::MembersFile file{env.files, config->cluster_id, path};
    const std::vector<node::NodeEntry> nodes = co_await file.load();
    members.insert(members.end(), nodes.begin(), nodes.end());
    // Only in place of the node's own list, because the configuration may name removed nodes.
    if (members.empty()) members = config->nodes;
  }
  co_return members;
}

Task<Result<net::QuicOptions>> load_offline_options(Environment env, const node::Config* config) {
  net::QuicOptions quic;
  // A container that only mounts the node's volume does not have its address.
  const auto at = co_await node::try_listen_address(env, config->cluster_address);
  const char* any_host = config->cluster_address.starts_with('[') ? "::" : "0.0.0.0";
  quic.listen_host = at ? at->host : any_host;
  quic.self = config->node_id;
  PREDA_CO_TRY(quic.ca_pem, load_text(config->ca_file));
  cluster::NodeCertificate certificate{
      env, {config->ca_file, config->certificate_file, config->key_file}};
  PREDA_CO_TRY(const crypto::CertificatePair pair, co_await certificate.load(quic.ca_pem));
  quic.cert_pem = pair.cert_pem;
  quic.key_pem = pair.key_pem;
  co_return quic;
}

// It announces no address, so the members never dial its ephemeral port.
class MemberSearch {
 public:
  MemberSearch(ProductionHost& host, const node::Config& config, net::QuicTransport& transport,
               std::vector<std::string> lost_nodes, journal::ScanOptions& scan)
      : host_(host),
        env_(host.environment()),
        config_(config),
        lost_nodes_(std::move(lost_nodes)),
        scan_(scan),
        book_(env_, config.node_id, transport, &transport),
        client_(env_, transport) {}

  void add(const std::vector<node::NodeEntry>& members, const std::vector<std::string>& seeds) {
    using enum cluster::AddressSource;
    // The node's own list is first. The copies on its drives can have other addresses.
    for (const node::NodeEntry& each : members)
      book_.add(book_.peers().contains(each.id) ? reported : stored,
                {each.id, each.name, each.cluster_address});
    for (const node::NodeEntry& each : config_.nodes) {
      if (each.id == config_.node_id || book_.peers().contains(each.id))
        book_.add(configured, {each.id, each.name, each.cluster_address});
    }
    book_.add_seeds(seeds, config_.cluster_address);
  }

  Task<void> run(net::QuicOptions options) {
    co_await ask_all();
    std::unique_ptr<net::QuicTransport> port;
    if (responded_.empty()) {
      // Members that no file names still dial this node. Its port is in use if its server runs.
      options.listen_port = node::split_address(config_.cluster_address).port;
      auto opened = co_await net::open_quic_transport(env_, host_.loop.io(), std::move(options));
      if (opened) port = *std::move(opened);
    }
    TaskGroup serving{env_.executor, env_.clock};
    if (port) serving.spawn(serve(port.get()));
    const Instant start = env_.clock.now();
    while (is_incomplete(env_.clock.now() - start, port != nullptr)) {
      co_await sleep_for(env_.clock, kMemberSearchPause);
      co_await ask_all();
    }
    if (port) co_await port->stop();
    (void)co_await serving.join();
    record_members();
  }

 private:
  bool is_incomplete(Duration elapsed, bool is_listening) const {
    if (elapsed >= kMemberSearchTimeMax) return false;
    if (!std::ranges::includes(responded_, callers_)) return true;
    const bool may_wait = elapsed < kMemberSearchTime;
    for (const auto& [id, peer] : book_.peers()) {
      const bool is_optional =
          scan_.optional_nodes.contains(id) || std::ranges::count(lost_nodes_, peer.name) > 0;
      if (!asked_.contains(id) || (may_wait && !is_optional && !responded_.contains(id)))
        return true;
    }
    return may_wait && is_listening && responded_.empty();
  }

  Task<void> ask_all() {
    co_await book_.locate(env_.clock.now() + kMemberCallTimeout);
    TaskGroup calls{env_.executor, env_.clock};
    // Also those that have responded, because they may have found another node since.
    for (const auto& [id, peer] : book_.peers()) calls.spawn(ask(id));
    (void)co_await calls.join();
  }

  Task<void> ask(NodeId peer) {
    asked_.insert(peer);
    const cluster::AddressRequest request{.wants_nodes = true};
    const Instant deadline = env_.clock.now() + kMemberCallTimeout;
    const auto response =
        co_await cluster::exchange_addresses(&client_, &book_, peer, request, deadline);
    if (response) responded_.insert(peer);
  }

  Task<void> serve(net::Transport* port) {
    using Type = rpc::MessageType;
    rpc::Server server{env_, *port};
    for (const Type type : {Type::addresses, Type::presence, Type::ping, Type::members})
      server.handle(type, std::bind_front(&MemberSearch::note_caller, this));
    co_await server.run();
  }

  // For the caller, this node stays down.
  Task<void> note_caller(rpc::Call call) {
    callers_.insert(call.peer());
    if (call.type() == rpc::MessageType::addresses) {
      if (const auto from = cluster::decode_address_request(call.body()))
        book_.add(cluster::AddressSource::announced, {call.peer(), from->name, from->address});
    }
    Error error = make_error(ErrorCode::Unavailable, "the node's server is not running");
    co_await call.answer(std::move(error));
  }

  // A node whose name is unknown, or was reused after a removal, is named by its id.
  void record_members() {
    std::map<std::string, int> uses{{"", 1}, {config_.node_name, 1}};
    for (const auto& [id, peer] : book_.peers()) ++uses[peer.name];
    for (const NodeId id : callers_) scan_.nodes[id] = fmt::format("{:016x}", id.value());
    for (const auto& [id, peer] : book_.peers()) {
      scan_.nodes[id] = uses[peer.name] == 1 ? peer.name : fmt::format("{:016x}", id.value());
      std::set<std::string> addresses{peer.current};
      for (const auto& [source, address] : peer.candidates) addresses.insert(address);
      scan_.addresses[id] = fmt::format("{}", fmt::join(addresses, " or "));
    }
  }

  ProductionHost& host_;
  Environment env_;
  const node::Config& config_;
  std::vector<std::string> lost_nodes_;
  journal::ScanOptions& scan_;
  cluster::AddressBook book_;
  rpc::Client client_;
  std::set<NodeId> asked_;
  std::set<NodeId> responded_;
  std::set<NodeId> callers_;
};

}  // namespace

Task<Result<std::unique_ptr<net::QuicTransport>>> connect_to_members(
    ProductionHost* host, const node::Config* config, std::vector<journal::LocalDrive> drives,
    std::vector<std::string> lost_nodes, journal::ScanOptions* scan) {
  const Environment env = host->environment();
  scan->nodes[config->node_id] = config->node_name;
  Variables variables = Variables::of_process();
  PREDA_CO_TRY(const std::vector<std::string> seeds, load_peer_hosts(variables));
  const auto members = co_await load_member_lists(env, config, std::move(drives));
  const auto options = co_await load_offline_options(env, config);
  Result<std::unique_ptr<net::QuicTransport>> transport = std::unique_ptr<net::QuicTransport>{};
  if (options) {
    transport = co_await net::open_quic_transport(env, host->loop.io(), *options);
  } else {
    transport = options.error();
  }
  if (!transport) {
    const auto own_count = std::ranges::count(members, config->node_id, &node::NodeEntry::id);
    if (seeds.size() > 1 || own_count < std::ssize(members)) co_return transport.error();
    co_return std::unique_ptr<net::QuicTransport>{};
  }
  MemberSearch search{*host, *config, **transport, std::move(lost_nodes), *scan};
  search.add(members, seeds);
  co_await search.run(*options);
  co_return std::move(transport);
}

}  // namespace predastore::cli
