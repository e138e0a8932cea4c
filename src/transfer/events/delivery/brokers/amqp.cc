#include <fmt/format.h>
#include <sys/time.h>

#include <map>

#include "events/delivery/brokers/amqp_headers.h"
#include "events/delivery/brokers/broker_sink.h"
#include "events/delivery/brokers/broker_tls.h"
#include "events/delivery/brokers/brokers.h"

namespace predastore::notify {
namespace {

constexpr amqp_channel_t kAmqpChannel = 1;
constexpr int kAmqpHeartbeatSeconds = 30;

amqp_bytes_t to_amqp(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}

std::string_view from_amqp(amqp_bytes_t bytes) {
  return {static_cast<const char*>(bytes.bytes), bytes.len};
}

template <class Fields>
const Fields& fields_of(const amqp_method_t& method) {
  return *static_cast<const Fields*>(method.decoded);
}

std::string_view close_reason(const amqp_method_t& method) {
  if (method.id == AMQP_CONNECTION_CLOSE_METHOD)
    return from_amqp(fields_of<amqp_connection_close_t>(method).reply_text);
  if (method.id == AMQP_CHANNEL_CLOSE_METHOD)
    return from_amqp(fields_of<amqp_channel_close_t>(method).reply_text);
  return "the broker sent an unexpected reply";
}

Result<void> check_amqp(const amqp_rpc_reply_t& reply) {
  if (reply.reply_type == AMQP_RESPONSE_NORMAL) return {};
  if (reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION)
    return broker_error(close_reason(reply.reply));
  if (reply.library_error == AMQP_STATUS_SSL_ERROR)
    return broker_error("TLS failed; check whether the broker requires a client certificate");
  return broker_error(amqp_error_string2(reply.library_error));
}

class AmqpConnection final : public BrokerConnection {
 public:
  AmqpConnection(const BrokerConfig& config, std::shared_ptr<Mailbox> mailbox)
      : config_(config), mailbox_(std::move(mailbox)) {}

  ~AmqpConnection() override {
    if (is_connected_ && !blocked_) amqp_connection_close(state_.get(), AMQP_REPLY_SUCCESS);
  }

  Result<void> open(const BrokerAddress& broker, const TlsFiles& tls) override {
    state_.reset(amqp_new_connection());
    if (!state_) return broker_error("out of memory");
    amqp_socket_t* socket =
        config_.uses_tls ? amqp_ssl_socket_new(state_.get()) : amqp_tcp_socket_new(state_.get());
    if (socket == nullptr) return broker_error("failed to create a socket");
    if (config_.uses_tls) {
      // OpenSSL verifies the host. The library's check ignores IP addresses, and reports no cause.
      amqp_ssl_socket_set_verify_hostname(socket, 0);
      auto* context = static_cast<SSL_CTX*>(amqp_ssl_socket_get_context(socket));
      PREDA_CHECK(tls_.configure(context, broker.name.host, tls));
    }
    const timeval timeout{kBrokerConnectTimeout / 1s, 0};
    amqp_set_handshake_timeout(state_.get(), &timeout);
    amqp_set_rpc_timeout(state_.get(), &timeout);
    const int status =
        amqp_socket_open_noblock(socket, broker.ip.c_str(), broker.name.port, &timeout);
    PREDA_CHECK(tls_.check_certificate());
    if (status == AMQP_STATUS_SOCKET_ERROR) return broker_error("the broker is unreachable");
    if (status != AMQP_STATUS_OK) return broker_error(amqp_error_string2(status));
    PREDA_CHECK(check_amqp(log_in()));
    amqp_channel_open(state_.get(), kAmqpChannel);
    PREDA_CHECK(check_amqp(amqp_get_rpc_reply(state_.get())));
    amqp_confirm_select(state_.get(), kAmqpChannel);
    PREDA_CHECK(check_amqp(amqp_get_rpc_reply(state_.get())));
    is_connected_ = true;
    return declare_exchange();
  }

  Result<void> step() override {
    for (const Mailbox::Letter& letter : mailbox_->take_letters()) {
      PREDA_CHECK(publish(letter));
    }
    mailbox_->wait(amqp_get_sockfd(state_.get()));
    while (!mailbox_->is_closed()) {
      amqp_maybe_release_buffers(state_.get());
      // This call also sends heartbeats. With a timeout of zero, it would not detect missing ones.
      const timeval timeout{0, 1};
      amqp_frame_t frame{};
      const int status = amqp_simple_wait_frame_noblock(state_.get(), &frame, &timeout);
      if (status == AMQP_STATUS_TIMEOUT) break;
      PREDA_CHECK(check_io(status));
      if (frame.frame_type != AMQP_FRAME_METHOD) continue;
      PREDA_CHECK(handle(frame.payload.method));
    }
    return {};
  }

 private:
  struct Unconfirmed {
    Mailbox::Ticket ticket = 0;
    std::size_t size_bytes = 0;
  };

  // Only with a specified type: after a wrong guess, the consumer's own declaration would fail.
  Result<void> declare_exchange() {
    if (config_.exchange_type.empty()) return {};
    amqp_exchange_declare(state_.get(), kAmqpChannel, to_amqp(config_.exchange),
                          to_amqp(config_.exchange_type), /*passive=*/0,
                          config_.durable == "off" ? 0 : 1, config_.auto_delete == "on" ? 1 : 0,
                          /*internal=*/0, amqp_empty_table);
    return check_amqp(amqp_get_rpc_reply(state_.get()));
  }

  amqp_rpc_reply_t log_in() {
    amqp_table_entry_t blocked{to_amqp("connection.blocked"),
                               {AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}}};
    amqp_table_entry_t capabilities{to_amqp("capabilities"),
                                    {AMQP_FIELD_KIND_TABLE, {.table = {1, &blocked}}}};
    const amqp_table_t properties{1, &capabilities};
    const events::Target& target = config_.target;
    const auto method = target.user.empty() ? AMQP_SASL_METHOD_EXTERNAL : AMQP_SASL_METHOD_PLAIN;
    // The broker ignores the identity of EXTERNAL, but the library needs one.
    const char* user = target.user.empty() ? "predastore" : target.user.c_str();
    return amqp_login_with_properties(state_.get(), config_.path.c_str(), kAmqpChannel,
                                      AMQP_DEFAULT_FRAME_SIZE, kAmqpHeartbeatSeconds, &properties,
                                      method, user, target.password.c_str());
  }

  Result<void> publish(const Mailbox::Letter& letter) {
    if (blocked_) {
      mailbox_->complete(letter.ticket, *blocked_);
      return {};
    }
    amqp_basic_properties_t properties{};
    properties._flags =
        AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_MESSAGE_ID_FLAG;
    properties.content_type = to_amqp("application/json");
    properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
    properties.message_id = to_amqp(letter.message.id);
    unconfirmed_[++last_tag_] = {letter.ticket, letter.message.body.size()};
    return check_io(amqp_basic_publish(state_.get(), kAmqpChannel, to_amqp(config_.exchange),
                                       to_amqp(config_.routing_key), /*mandatory=*/1,
                                       /*immediate=*/0, &properties, to_amqp(letter.message.body)));
  }

  Result<void> handle(const amqp_method_t& method) {
    switch (method.id) {
      case AMQP_BASIC_ACK_METHOD: settle(fields_of<amqp_basic_ack_t>(method), Receipt{}); return {};
      case AMQP_BASIC_NACK_METHOD:
        settle(fields_of<amqp_basic_nack_t>(method),
               publish_error("the broker refused the message; a queue may be full or unavailable"));
        return {};
      case AMQP_BASIC_RETURN_METHOD:
        // The broker confirms a returned message next. Ending the connection discards that.
        return publish_error(
            fmt::format("no queue is bound to the routing key \"{}\"; declare and bind one",
                        config_.routing_key));
      case AMQP_CONNECTION_BLOCKED_METHOD:
        // Keep the connection: the broker would block each new one too.
        blocked_ = publish_error(
            fmt::format("the broker blocks publishers: {}",
                        from_amqp(fields_of<amqp_connection_blocked_t>(method).reason)));
        settle(amqp_basic_ack_t{.delivery_tag = last_tag_, .multiple = 1}, *blocked_);
        return {};
      case AMQP_CONNECTION_UNBLOCKED_METHOD: blocked_.reset(); return {};
      default: break;
    }
    std::string reason{close_reason(method)};
    reject_oversized(reason);
    if (reason.starts_with("NOT_FOUND")) reason += "; declare it, or add exchange_type to the URL";
    return publish_error(reason);
  }

  template <class Confirmation>
  void settle(const Confirmation& confirmation, const Result<Receipt>& outcome) {
    auto [entry, end] = unconfirmed_.equal_range(confirmation.delivery_tag);
    if (confirmation.multiple != 0) entry = unconfirmed_.begin();
    for (; entry != end; entry = unconfirmed_.erase(entry))
      mailbox_->complete(entry->second.ticket, outcome);
  }

  // RabbitMQ closes the channel, and identifies the message only by its size.
  void reject_oversized(std::string_view reason) {
    for (const auto& [tag, message] : unconfirmed_) {
      if (reason.starts_with(fmt::format("PRECONDITION_FAILED - message size {} is larger than",
                                         message.size_bytes)))
        mailbox_->complete(message.ticket, too_large_receipt());
    }
  }

  Result<void> check_io(int status) {
    if (status == AMQP_STATUS_OK) return {};
    is_connected_ = false;
    return publish_error(fmt::format("the connection was lost: {}", amqp_error_string2(status)));
  }

  Error publish_error(std::string_view cause) const {
    return broker_error(
        fmt::format("failed to publish to the exchange \"{}\": {}", config_.exchange, cause));
  }

  const BrokerConfig& config_;
  const std::shared_ptr<Mailbox> mailbox_;
  BrokerTls tls_;
  bool is_connected_ = false;
  std::optional<Error> blocked_;
  std::uint64_t last_tag_ = 0;
  std::map<std::uint64_t, Unconfirmed> unconfirmed_;  // by delivery tag
  LibraryHandle<amqp_connection_state_t_, amqp_destroy_connection> state_;
};

}  // namespace

Result<std::unique_ptr<Sink>> make_amqp_sink(Environment env, const events::Target& target) {
  return make_broker_sink(env, target, new_connection<AmqpConnection>);
}

}  // namespace predastore::notify
