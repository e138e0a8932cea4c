#include "net/quic_connection.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace predastore::net {
namespace {

constexpr std::size_t kPayloadReceiveMaxBytes = 65527;
// How long an acknowledgement may wait for something else to say, and of how much.
constexpr Duration kHoldBack = 5ms;
constexpr std::size_t kHoldBackDatagrams = 8;
constexpr std::size_t kHoldBackBytes = 4096;
constexpr std::size_t kQuietMaxBytes = 64;  // of a datagram that only acknowledges or keeps alive
constexpr Duration kBlockedPatience = 100ms;
constexpr std::size_t kFirstIdBytes = 16;
constexpr std::size_t kWatchedPeersMax = 12;
constexpr std::uint8_t kRemovedAlert = GNUTLS_A_ACCESS_DENIED;

Error gone(std::string why) { return make_error(ErrorCode::Unavailable, std::move(why)); }

std::uint64_t nanoseconds(Duration duration) {
  return static_cast<std::uint64_t>(std::max<Duration::rep>(duration.count(), 0));
}

}  // namespace

QuicConnection::QuicConnection(QuicHost& host, bool is_server, const SocketAddress& remote)
    : host_(&host),
      clock_(host.env().clock),
      is_server_(is_server),
      unsent_max_bytes_(host.options().unsent_max_bytes),
      remote_(remote),
      began_at_(clock_.now()),
      last_received_at_(began_at_),
      newest_(began_at_),
      streams_changed_(clock_) {}

QuicConnection::~QuicConnection() {
  if (timer_ != 0) clock_.cancel(timer_);
  if (connection_ != nullptr) ngtcp2_conn_del(connection_);
}

Result<std::shared_ptr<QuicConnection>> QuicConnection::dial(
    QuicHost& host, std::shared_ptr<TlsCredentials> credentials, NodeId peer, Lane lane,
    const SocketAddress& remote) {
  std::shared_ptr<QuicConnection> result{new QuicConnection{host, false, remote}};
  result->peer_ = peer;
  result->lane_ = lane;
  auto is_dialled = [peer, &options = host.options()](const crypto::Holder& holder) {
    const bool is_expected = peer == kAnyPeer ? holder.node != options.self : holder.node == peer;
    return is_expected && (!options.admits || options.admits(holder));
  };
  PREDA_TRY(auto tls, TlsSession::client(std::move(credentials), lane, host.options().large_packets,
                                         std::move(is_dialled)));
  PREDA_CHECK(result->start(std::move(tls), nullptr));
  return result;
}

Result<std::shared_ptr<QuicConnection>> QuicConnection::accept(
    QuicHost& host, std::shared_ptr<TlsCredentials> credentials, const Accepted& first,
    const SocketAddress& remote) {
  std::shared_ptr<QuicConnection> result{new QuicConnection{host, true, remote}};
  // A node whose certificate is this node's own is a copy of it, which must not exist.
  auto is_member = [&options = host.options(), self = result.get()](const crypto::Holder& holder) {
    self->is_peer_removed_ = options.is_removed(holder.node);
    return holder.node != options.self && (!options.admits || options.admits(holder));
  };
  PREDA_TRY(auto tls, TlsSession::server(std::move(credentials), host.options().large_packets,
                                         std::move(is_member)));
  PREDA_CHECK(result->start(std::move(tls), &first));
  return result;
}

Result<void> QuicConnection::start(std::unique_ptr<TlsSession> tls, const Accepted* first) {
  tls_ = std::move(tls);
  ngtcp2_settings settings;
  ngtcp2_transport_params params;
  fill_settings(settings, first);
  fill_params(params, first);
  const ConnectionId own = host_->new_connection_id(*this);
  ids_.insert(own);
  ngtcp2_cid scid;
  ngtcp2_cid_init(&scid, reinterpret_cast<const std::uint8_t*>(&own), kConnectionIdBytes);
  const ngtcp2_path path = path_to(remote_);
  const ngtcp2_callbacks callbacks = quic_callbacks(is_server_);
  int code = 0;
  if (first != nullptr) {
    params.stateless_reset_token_present = 1;
    host_->reset_token(scid, params.stateless_reset_token);
    ConnectionId retried = 0;
    PREDA_ASSERT(first->retry_scid.datalen == kConnectionIdBytes);
    std::memcpy(&retried, first->retry_scid.data, kConnectionIdBytes);
    host_->adopt_connection_id(retried, *this);
    ids_.insert(retried);
    code = ngtcp2_conn_server_new(&connection_, &first->client_scid, &scid, &path, first->version,
                                  &callbacks, &settings, &params, nullptr, this);
  } else {
    ngtcp2_cid dcid;
    std::array<std::uint8_t, kShardRequestIdBytes> random;
    fill_secret(random.data(), random.size());
    if (lane_ == Lane::shard) random[0] = host_->loop_selector();
    ngtcp2_cid_init(&dcid, random.data(), lane_ == Lane::shard ? random.size() : kFirstIdBytes);
    code = ngtcp2_conn_client_new(&connection_, &dcid, &scid, &path, NGTCP2_PROTO_VER_V1,
                                  &callbacks, &settings, &params, nullptr, this);
  }
  if (code != 0) {
    connection_ = nullptr;
    for (const ConnectionId id : ids_) host_->forget_connection_id(id);
    return make_error(ErrorCode::Internal, ngtcp2_strerror(code));
  }
  tls_->attach(connection_);
  if (!is_server_)
    ngtcp2_conn_set_keep_alive_timeout(connection_, nanoseconds(host_->options().keep_alive));
  return {};
}

void QuicConnection::fill_settings(ngtcp2_settings& settings, const Accepted* first) const {
  ngtcp2_settings_default(&settings);
  settings.initial_ts = nanoseconds(began_at_.time_since_epoch());
  // On a network BBR paces its packets, so that they do not overflow the queues on the way, and
  // takes single losses for what they are. Inside a machine nothing is lost, and CUBIC costs less.
  settings.cc_algo = remote_.is_loopback() ? NGTCP2_CC_ALGO_CUBIC : NGTCP2_CC_ALGO_BBR;
  settings.handshake_timeout = nanoseconds(host_->options().handshake_timeout);
  settings.max_tx_udp_payload_size = kPayloadMaxBytes;
  const auto probes = path_probes(host_->options().large_packets && lane_ != Lane::raft);
  settings.pmtud_probes = probes.data();
  settings.pmtud_probeslen = probes.size();
  settings.no_pmtud = host_->can_probe() ? 0 : 1;
  settings.max_window = 0;  // see widen_windows()
  settings.max_stream_window = 0;
  if (first == nullptr) return;
  settings.token = reinterpret_cast<const std::uint8_t*>(first->token.data());
  settings.tokenlen = first->token.size();
  settings.token_type = NGTCP2_TOKEN_TYPE_RETRY;
}

void QuicConnection::fill_params(ngtcp2_transport_params& params, const Accepted* first) const {
  const QuicOptions& options = host_->options();
  ngtcp2_transport_params_default(&params);
  params.initial_max_stream_data_bidi_local = options.stream_window_bytes;
  params.initial_max_stream_data_bidi_remote = options.stream_window_bytes;
  params.initial_max_data = host_->connection_window_bytes();
  params.initial_max_streams_bidi = first != nullptr ? options.streams_max : 0;
  params.max_idle_timeout = nanoseconds(options.idle_timeout);
  params.max_udp_payload_size = kPayloadReceiveMaxBytes;
  params.disable_active_migration = 1;
  if (first == nullptr) return;
  params.original_dcid = first->original_dcid;
  params.original_dcid_present = 1;
  params.retry_scid = first->retry_scid;
  params.retry_scid_present = 1;
}

ngtcp2_path QuicConnection::path_to(const SocketAddress& remote) const {
  ngtcp2_path path{};
  path.local.addr = const_cast<sockaddr*>(host_->local().get());
  path.local.addrlen = host_->local().size_bytes;
  path.remote.addr = const_cast<sockaddr*>(remote.get());
  path.remote.addrlen = remote.size_bytes;
  return path;
}

// ngtcp2 insists that time does not go back; the time of a datagram is that of its system call.
ngtcp2_tstamp QuicConnection::timestamp(Instant now) {
  newest_ = std::max(newest_, now);
  return nanoseconds(newest_.time_since_epoch());
}

void QuicConnection::receive(const SocketAddress& from, ByteSpan bytes, Instant now) {
  if (!is_open()) return;
  if (is_fragment(bytes)) {
    if (!has_large_packets_) return;
    bytes = host_->assembler().add(bytes);
    if (bytes.empty()) return;
  }
  auto self = shared_from_this();
  const ngtcp2_path path = path_to(from);
  const ngtcp2_pkt_info info{};
  has_news_ = false;
  // Control frames, such as new credit, may wait for the acknowledgement that opens the window.
  const bool was_congested = ngtcp2_conn_get_cwnd_left(connection_) == 0;
  const int code = ngtcp2_conn_read_pkt(connection_, &path, &info,
                                        reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                        bytes.size(), timestamp(now));
  if (code != 0) {
    fail(code);
    return;
  }
  last_received_at_ = now;
  ++unanswered_datagrams_;
  unanswered_bytes_ += bytes.size();
  // Bytes that belong to no stream yet came ahead of others, which may be lost: the peer learns
  // that from the acknowledgement.
  const bool is_ahead = !has_news_ && bytes.size() > kQuietMaxBytes;
  if (!is_ahead && !was_congested && may_hold_back()) {
    arm_timer_at(std::max(next_expiry(), now + kHoldBack));
  } else {
    host_->want_flush(std::move(self));
  }
}

// ngtcp2 acknowledges after an eighth of the round trip, which between near nodes is at once: a
// small request, its acknowledgement and its answer would be three packets. What is small is
// acknowledged with the answer, or after a fifth of the time that peers allow for (max_ack_delay);
// what is large at once, for its sender may be waiting for room.
bool QuicConnection::may_hold_back() const {
  const bool is_little =
      unanswered_datagrams_ <= kHoldBackDatagrams && unanswered_bytes_ <= kHoldBackBytes;
  return is_ready_ && is_little && ready_.empty() && blocked_.empty() && !is_window_full_ &&
         !has_lost_bytes();
}

// What is neither acknowledged nor on its way has been lost, and is to be sent again now.
bool QuicConnection::has_lost_bytes() const {
  if (unacknowledged_bytes_ == 0) return false;
  ngtcp2_conn_info info;
  ngtcp2_conn_get_conn_info(connection_, &info);
  return unacknowledged_bytes_ > info.bytes_in_flight;
}

bool QuicConnection::flush(Instant now) {
  if (!is_open()) return true;
  auto self = shared_from_this();
  unanswered_datagrams_ = unanswered_bytes_ = 0;
  slots_used_ -= std::exchange(slots_unsent_, 0);
  update_resting(now);
  const ngtcp2_tstamp ts = timestamp(now);
  if (ngtcp2_conn_get_expiry(connection_) <= ts) {
    const int code = ngtcp2_conn_handle_expiry(connection_, ts);
    if (code != 0) {
      fail(code);
      return true;
    }
  }
  if (is_window_full_ && ngtcp2_conn_get_max_data_left(connection_) > 0) is_window_full_ = false;
  try_blocked(now);
  watch(now);
  const auto [code, is_blocked] = send_packets(ts);
  if (code != 0) {
    fail(code);
    return true;
  }
  ngtcp2_conn_update_pkt_tx_time(connection_, ts);
  is_close_authentic_ = !is_server_ && ngtcp2_conn_get_handshake_completed(connection_) != 0;
  if (ready_.size() > 1) {  // the next flush begins with another stream
    ready_.push_back(std::move(ready_.front()));
    ready_.pop_front();
  }
  arm_timer(now);
  return !is_blocked;
}

// A stream whose own window is full comes back when the peer gives more. That the peer does not
// want its bytes any more (STOP_SENDING) is only seen by trying to send some.
void QuicConnection::try_blocked(Instant now) {
  if (blocked_.empty() || now < blocked_tried_at_ + kBlockedPatience) return;
  blocked_tried_at_ = now;
  for (auto& stream : std::exchange(blocked_, {})) {
    if (stream->is_ready || !stream->has_work()) continue;
    stream->is_ready = true;
    ready_.push_back(std::move(stream));
  }
}

Instant QuicConnection::next_expiry() const {
  const ngtcp2_tstamp expiry = ngtcp2_conn_get_expiry(connection_);
  if (expiry >= nanoseconds(kNever.time_since_epoch())) return kNever;
  return Instant{Duration{static_cast<Duration::rep>(expiry)}};
}

void QuicConnection::arm_timer(Instant now) {
  const Instant expiry = next_expiry();
  if (expiry <= std::max(now, newest_)) {
    host_->want_flush(shared_from_this());
  } else {
    arm_timer_at(looks_for_silence() ? std::min(expiry, now + silence_look_interval()) : expiry);
  }
}

// A timer that is too early is left: it looks again.
void QuicConnection::arm_timer_at(Instant when) {
  if (when == kNever || (timer_ != 0 && timer_at_ <= when)) return;
  if (timer_ != 0) clock_.cancel(timer_);
  timer_at_ = when;
  timer_ = clock_.call_at(when, [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->on_timer();
  });
}

void QuicConnection::on_timer() {
  timer_ = 0;
  if (!is_open()) return;
  const Instant now = clock_.now();
  if (is_peer_silent(now)) {
    close_with(gone("the peer is not responding"), nullptr);
    return;
  }
  arm_timer(now);
}

// In a large cluster, watching every connection would be much of an idle node's work. A connection
// without streams therefore only prevents its idle timeout.
void QuicConnection::update_resting(Instant now) {
  const QuicOptions& options = host_->options();
  const bool may_rest = streams_.empty() && is_ready_ && !is_server_ && lane_ == Lane::data &&
                        host_->peer_count() > kWatchedPeersMax;
  if (may_rest == is_resting_) return;
  if (may_rest && now - last_received_at_ > options.silence_max / 2) return;
  is_resting_ = may_rest;
  if (!is_resting_) last_received_at_ = silence_looked_at_ = now;
  const Duration interval = is_resting_ ? options.idle_timeout * 6 / 10 : options.keep_alive;
  ngtcp2_conn_set_keep_alive_timeout(connection_, nanoseconds(interval));
}

// The side that dialled keeps the connection alive, so that it hears something all the time. What
// waits for a host that was switched off is better told soon than at the idle time-out: other nodes
// can do it.
bool QuicConnection::looks_for_silence() const { return is_ready_ && !is_server_ && !is_resting_; }
Duration QuicConnection::silence_look_interval() const { return host_->options().silence_max / 4; }

bool QuicConnection::is_peer_silent(Instant now) {
  if (!looks_for_silence()) return false;
  const Duration silence_max = host_->options().silence_max;
  // This process itself was paused: what the peer has sent may still wait in the socket.
  if (now - silence_looked_at_ > 2 * silence_look_interval())
    last_received_at_ = std::max(last_received_at_, now - silence_max / 2);
  silence_looked_at_ = now;
  return now - last_received_at_ > silence_max;
}

void QuicConnection::fail(int code) {
  ngtcp2_ccerr reason;
  ngtcp2_ccerr_default(&reason);
  switch (code) {
    case NGTCP2_ERR_DRAINING: on_peer_close(); return;
    case NGTCP2_ERR_IDLE_CLOSE: close_with(gone("the peer is not responding"), nullptr); return;
    case NGTCP2_ERR_HANDSHAKE_TIMEOUT: close_with(gone("the handshake timed out"), nullptr); return;
    case NGTCP2_ERR_DROP_CONN:
    case NGTCP2_ERR_RETRY: close_with(gone("failed to establish a connection"), nullptr); return;
    case NGTCP2_ERR_CRYPTO:
      ngtcp2_ccerr_set_tls_alert(
          &reason, is_peer_removed_ ? kRemovedAlert : ngtcp2_conn_get_tls_alert(connection_),
          nullptr, 0);
      break;
    default: ngtcp2_ccerr_set_liberr(&reason, code, nullptr, 0); break;
  }
  std::string why = tls_->refusal().empty() ? ngtcp2_strerror(code) : tls_->refusal();
  close_with(gone(std::move(why)), &reason);
}

void QuicConnection::on_peer_close() {
  const ngtcp2_ccerr& told = *ngtcp2_conn_get_ccerr(connection_);
  const bool is_removed = is_close_authentic_ && told.type == NGTCP2_CCERR_TYPE_TRANSPORT &&
                          told.error_code == (NGTCP2_CRYPTO_ERROR | kRemovedAlert);
  const auto& report = host_->options().on_rejected_as_removed;
  if (const auto& peer = tls_->peer(); is_removed && peer && report) report(peer->node);
  close_with(gone(is_removed ? "the peer reports that this node was removed from the cluster"
                             : "the peer closed the connection"),
             nullptr);
}

bool QuicConnection::is_peer_admitted() const {
  const auto& admits = host_->options().admits;
  return !admits || !tls_->peer() || admits(*tls_->peer());
}

void QuicConnection::close(Error why, bool tell_peer) {
  ngtcp2_ccerr reason;
  ngtcp2_ccerr_default(&reason);
  ngtcp2_ccerr_set_application_error(&reason, 0, nullptr, 0);
  close_with(std::move(why), tell_peer ? &reason : nullptr);
}

void QuicConnection::say_goodbye(const ngtcp2_ccerr& reason) {
  const MutableByteSpan memory = host_->send_memory();
  ngtcp2_path_storage path;
  ngtcp2_path_storage_zero(&path);
  const ngtcp2_ssize size = ngtcp2_conn_write_connection_close(
      connection_, &path.path, nullptr, reinterpret_cast<std::uint8_t*>(memory.data()),
      PacketSizeLimit::kSmallBytes, &reason, timestamp(clock_.now()));
  if (size <= 0) return;
  const auto size_bytes = static_cast<std::size_t>(size);
  const ngtcp2_addr& remote = path.path.remote;
  SocketAddress to = remote.addrlen == 0
                         ? remote_
                         : SocketAddress::of(remote.addr, static_cast<socklen_t>(remote.addrlen));
  to.own = remote_.own;
  (void)host_->send(to, memory.first(size_bytes), size_bytes);
}

void QuicConnection::close_with(Error why, const ngtcp2_ccerr* tell) {
  if (!is_open()) return;
  auto self = shared_from_this();
  if (tell != nullptr) say_goodbye(*tell);
  ngtcp2_conn_del(std::exchange(connection_, nullptr));
  if (timer_ != 0) clock_.cancel(std::exchange(timer_, 0));
  for (const ConnectionId id : ids_) host_->forget_connection_id(id);
  ids_.clear();
  ready_.clear();
  blocked_.clear();
  auto streams = std::exchange(streams_, {});
  for (auto& [id, stream] : streams) {
    // What has arrived in full can still be read.
    if (!stream->is_end_received) stream->fail_read(why);
    stream->fail_write(why);
    stream->is_closed = true;
    stream->out.clear();
  }
  streams_changed_.notify_all();
  host_->on_closed(*this, why);
}

}  // namespace predastore::net
