#include "net/dual_transport.h"

#include "net/tcp_listener.h"
#include "net/tcp_pool.h"
#include "telemetry/log.h"

namespace predastore::net {
namespace {

constexpr std::size_t kIdleCiphertextMaxBytes = std::size_t{4} * 1024 * 1024;
constexpr Duration kFinishedStreamsTimeout = 250ms;

}  // namespace

Task<Result<std::unique_ptr<DualTransport>>> DualTransport::create(Environment env,
                                                                   boost::asio::io_context& io,
                                                                   QuicOptions common,
                                                                   TcpOptions tcp) {
  if (!common.memory) common.memory = make_quic_memory();
  PREDA_CO_TRY(auto quic, co_await open_quic_transport(env, io, common));
  crypto::CertificatePair own;
  own.cert_pem = common.cert_pem;
  own.key_pem = common.key_pem;
  PREDA_CO_TRY(SslContext tls, make_lane_context(common.ca_pem, own));
  auto buffers = std::make_shared<BufferPool>(kIdleCiphertextMaxBytes);
  TcpLane lane{env, io, std::move(common), tcp, std::move(tls), std::move(buffers), quic.get()};
  co_return std::make_unique<DualTransport>(std::move(quic),
                                            std::make_shared<TcpLane>(std::move(lane)));
}

DualTransport::DualTransport(std::unique_ptr<QuicTransport> quic, std::shared_ptr<TcpLane> lane)
    : quic_(std::move(quic)),
      lane_(std::move(lane)),
      listener_(std::make_shared<TcpListener>(lane_)),
      pool_(std::make_shared<TcpPool>(lane_)) {}

DualTransport::~DualTransport() {
  quic_.reset();
  close_tcp();
}

void DualTransport::set_address(NodeId node, std::string address) {
  quic_->set_address(node, std::move(address));
  pool_->add_peer(node);
}

Task<Result<std::unique_ptr<Stream>>> DualTransport::open(NodeId peer, Lane lane,
                                                          Instant deadline) {
  if ((lane == Lane::bulk || lane == Lane::shard) && pool_->is_enabled())
    return open_bulk(lane_, pool_, peer, deadline);
  return quic_->open(peer, lane, deadline);
}

Task<Result<std::unique_ptr<Stream>>> DualTransport::open_bulk(std::shared_ptr<TcpLane> lane,
                                                               std::shared_ptr<TcpPool> pool,
                                                               NodeId peer, Instant deadline) {
  std::unique_ptr<Stream> stream = co_await pool->open(peer, deadline);
  if (stream) co_return std::move(stream);
  if (lane->quic == nullptr)
    co_return make_error(ErrorCode::Cancelled, "the transport was stopped");
  co_return co_await lane->quic->open(peer, Lane::bulk, deadline);
}

void DualTransport::set_tcp_enabled(bool is_enabled) {
  if (is_stopping_ || is_enabled == pool_->is_enabled()) return;
  pool_->set_enabled(is_enabled);
  if (!is_enabled) listener_->stop_listening();
  if (is_enabled && lane_->options.is_listening && !is_bbr_available())
    telemetry::log_warn("failed to select BBR for the TCP lane",
                        {{"advice", "on lossy links, load the tcp_bbr kernel module"}});
  maintain();
}

// Repeats only while the lane is enabled or has connections.
void DualTransport::maintain() {
  Clock& clock = lane_->env.clock;
  clock.cancel(timer_);
  const TcpOptions& options = lane_->options;
  if (pool_->is_enabled() && options.is_listening && options.accepted_max > 0) listener_->listen();
  listener_->check_connections();
  pool_->maintain();
  if (pool_->is_enabled() || pool_->connection_count() + listener_->connection_count() > 0)
    timer_ = clock.call_at(clock.now() + options.check_interval, [this] { maintain(); });
}

TcpStatus DualTransport::tcp_status() const {
  TcpStatus status;
  status.is_enabled = pool_->is_enabled();
  status.problem = listener_->problem();
  if (status.is_enabled && lane_->options.dialled_max == 0)
    status.problem = "the open file limit is too low (65536 recommended)";
  status.fallbacks = pool_->fallbacks();
  status.dialled_count = pool_->connection_count();
  status.accepted_count = listener_->connection_count();
  status.handshake_count = listener_->handshake_count();
  status.stream_count = pool_->stream_count();
  return status;
}

Result<void> DualTransport::use_certificate(const crypto::CertificatePair& pair) {
  PREDA_TRY(SslContext tls, make_lane_context(lane_->common.ca_pem, pair));
  PREDA_CHECK(quic_->use_certificate(pair));
  lane_->tls = std::move(tls);
  return {};
}

Task<void> DualTransport::stop() {
  set_tcp_enabled(false);
  is_stopping_ = true;
  Clock& clock = lane_->env.clock;
  const Instant deadline = clock.now() + kFinishedStreamsTimeout;
  co_await quic_->stop();
  while (listener_->has_unsent_ends() && clock.now() < deadline) co_await sleep_for(clock, 2ms);
  close_tcp();
}

void DualTransport::close_tcp() {
  if (lane_->quic == nullptr) return;
  lane_->quic = nullptr;
  lane_->env.clock.cancel(timer_);
  const Error reason = make_error(ErrorCode::Unavailable, "the transport was closed");
  listener_->close(reason);
  pool_->close(reason);
}

}  // namespace predastore::net
