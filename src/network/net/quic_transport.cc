#include "net/quic_transport.h"

#include "env/blocking.h"
#include "net/quic_endpoint.h"

namespace predastore::net {
namespace {

class EndpointTransport final : public QuicTransport {
 public:
  explicit EndpointTransport(std::shared_ptr<QuicEndpoint> endpoint)
      : endpoint_(std::move(endpoint)) {}
  ~EndpointTransport() override { endpoint_->close(); }

  void set_address(NodeId node, std::string address) override {
    endpoint_->set_address(node, std::move(address));
  }
  Task<Result<std::unique_ptr<Stream>>> open(NodeId peer, Lane lane, Instant deadline) override {
    return endpoint_->open(peer, lane, deadline);
  }
  Task<Result<std::unique_ptr<Stream>>> accept() override { return endpoint_->accept(); }
  Task<void> stop() override { return endpoint_->stop(); }
  std::uint16_t local_port() const override { return endpoint_->local_port(); }
  const SocketAddress& local_address() const override { return endpoint_->local(); }
  std::optional<SocketAddress> connected_address(NodeId peer) const override {
    return endpoint_->connected_address(peer);
  }
  Task<Result<Listener>> identify(std::string address, Instant deadline) override {
    return endpoint_->identify(std::move(address), deadline);
  }
  bool is_connected(NodeId peer) const override { return connected_address(peer).has_value(); }
  void deliver(std::unique_ptr<Stream> stream) override { endpoint_->on_stream(std::move(stream)); }
  QuicCounts counts() const override { return endpoint_->counts(); }
  void set_trusted(const std::string& ca_pem) override { endpoint_->set_trusted(ca_pem); }
  Result<void> use_certificate(const crypto::CertificatePair& pair) override {
    return endpoint_->use_certificate(pair);
  }
  Result<std::shared_ptr<SharedPort>> share_port() override { return endpoint_->share_port(); }
  Result<void> join_port(boost::asio::io_context& io, std::shared_ptr<SharedPort> port) override {
    return endpoint_->join_port(io, std::move(port));
  }

 private:
  std::shared_ptr<QuicEndpoint> endpoint_;
};

Result<void> check(const QuicOptions& options) {
  if (!options.cert_pem.empty()) {
    PREDA_CHECK(check_own_certificate(options.cert_pem, options.self));
  }
  const bool has_windows = options.stream_window_bytes >= 16 * 1024 &&
                           options.connection_window_bytes >= options.stream_window_bytes &&
                           options.unsent_max_bytes > 0 && options.streams_max > 0;
  if (!has_windows)
    return make_error(ErrorCode::InvalidArgument, "the QUIC windows or limits are too small");
  return {};
}

}  // namespace

bool QuicOptions::is_removed(NodeId node) const {
  crypto::Holder holder;
  holder.role = crypto::Role::node;
  holder.node = node;
  return admits && !admits(holder);
}

Task<Result<std::unique_ptr<QuicTransport>>> open_quic_transport(Environment env,
                                                                 boost::asio::io_context& io,
                                                                 QuicOptions options) {
  PREDA_CO_CHECK(check(options));
  PREDA_CO_TRY(auto credentials,
               TlsCredentials::load(options.ca_pem, options.cert_pem, options.key_pem));
  auto find = [host = HostPort{options.listen_host, options.listen_port}] {
    return resolve(host, AF_UNSPEC, false);
  };
  auto where = co_await run_blocking(env.blocking, std::move(find));
  if (!where) co_return std::move(where).error();
  PREDA_CO_TRY(auto socket, QuicSocket::open(io, *where, options.socket_buffer_bytes));
  auto endpoint = std::make_shared<QuicEndpoint>(env, std::move(options), std::move(credentials),
                                                 std::move(socket));
  endpoint->start();
  std::unique_ptr<QuicTransport> transport =
      std::make_unique<EndpointTransport>(std::move(endpoint));
  co_return std::move(transport);
}

}  // namespace predastore::net
