// A JetStream publish is a request whose reply is the acknowledgement. js_PublishAsync() is not
// used, because its callback can run after its context is destroyed.
#include <fmt/format.h>
#include <nats/nats.h>

#include <boost/json/serialize.hpp>
#include <charconv>

#include "events/delivery/brokers/broker_sink.h"
#include "events/delivery/brokers/broker_tls.h"
#include "events/delivery/brokers/brokers.h"
#include "events/delivery/brokers/jetstream_reply.h"

namespace predastore::notify {
namespace {

using NatsMessage = LibraryHandle<natsMsg, natsMsg_Destroy>;

Result<void> check_nats(natsStatus status) {
  if (status == NATS_OK) return {};
  if (status == NATS_NO_SERVER) return broker_error("the server is unreachable");
  natsStatus last = NATS_OK;
  const char* detail = nats_GetLastError(&last);
  std::string_view text = last == status && detail != nullptr ? detail : natsStatus_GetText(status);
  // Omit the prefix "(FILE:LINE): ".
  if (const std::size_t end = text.find("): "); text.starts_with('(') && end != text.npos)
    text.remove_prefix(end + 3);
  if (text == "Expected 'PONG', got ''")
    text = "the server did not complete the login; check whether it requires a client certificate";
  return broker_error(text);
}

// libnats copies credentials into a JSON string without escaping them.
std::string escape_credential(std::string_view text) {
  const std::string quoted = boost::json::serialize(boost::json::string_view{text});
  return quoted.substr(1, quoted.size() - 2);
}

// Runs on a thread of the library, which can outlive the connection.
struct NatsReplyHandler {
  std::shared_ptr<Mailbox> mailbox;
  std::string subject;

  static void on_reply(natsConnection*, natsSubscription*, natsMsg* reply, void* closure) {
    const NatsMessage owned{reply};
    const auto& self = *static_cast<NatsReplyHandler*>(closure);
    std::string_view suffix = natsMsg_GetSubject(reply);
    suffix.remove_prefix(suffix.rfind('.') + 1);
    Mailbox::Ticket ticket = 0;
    if (std::from_chars(suffix.data(), suffix.data() + suffix.size(), ticket).ec == std::errc{})
      self.mailbox->complete(ticket, self.outcome_of(reply));
  }

  static void on_closed(void* closure) {
    const std::unique_ptr<NatsReplyHandler> self{static_cast<NatsReplyHandler*>(closure)};
    self->mailbox->wake();
  }

  Result<Receipt> outcome_of(natsMsg* reply) const {
    if (natsMsg_IsNoResponders(reply)) {
      return broker_error(
          fmt::format("no JetStream stream is available for the subject {}; create one, or add "
                      "jetstream=off to the URL",
                      subject));
    }
    const auto size = static_cast<std::size_t>(natsMsg_GetDataLength(reply));
    return parse_jetstream_reply({natsMsg_GetData(reply), size});
  }
};

class NatsConnection final : public BrokerConnection {
 public:
  NatsConnection(const BrokerConfig& config, std::shared_ptr<Mailbox> mailbox)
      : config_(config), mailbox_(std::move(mailbox)) {}

  Result<void> open(const BrokerAddress& broker, const TlsFiles& tls) override {
    natsOptions* options = nullptr;
    PREDA_CHECK(check_nats(natsOptions_Create(&options)));
    const LibraryHandle<natsOptions, natsOptions_Destroy> owned{options};
    PREDA_CHECK(configure(options, broker.name));
    if (config_.uses_tls) {
      PREDA_CHECK(configure_tls(options, broker.name, tls));
    }
    PREDA_CHECK(connect(options, broker.name.host));
    return uses_jetstream() ? subscribe() : Result<void>{};
  }

  Result<void> step() override {
    for (const Mailbox::Letter& letter : mailbox_->take_letters()) {
      if (const Result<void> sent = publish(letter); !sent)
        return publish_error(sent.error().detail);
    }
    PREDA_CHECK(confirm_plain_messages());
    mailbox_->wait();
    return check_connection();
  }

 private:
  bool uses_jetstream() const { return config_.jetstream != "off"; }

  // The server reports a missing permission for the connection, and sends no reply.
  Result<void> check_connection() const {
    const char* unused = nullptr;
    if (natsConnection_GetLastError(connection_.get(), &unused) == NATS_NOT_PERMITTED)
      return publish_error(fmt::format("the user needs permission to publish{}",
                                       uses_jetstream() ? ", and to subscribe to _INBOX.>" : ""));
    if (natsConnection_IsClosed(connection_.get())) return publish_error("the connection was lost");
    return {};
  }

  // The server responds to a PING after it has processed, or denied, all earlier messages.
  Result<void> confirm_plain_messages() {
    if (unconfirmed_.empty()) return {};
    const Result<void> flushed = check_nats(
        natsConnection_FlushTimeout(connection_.get(), send_timeout_of(config_.target) / 1ms));
    PREDA_CHECK(check_connection());
    if (!flushed) return publish_error(flushed.error().detail);
    for (const Mailbox::Ticket ticket : unconfirmed_) mailbox_->complete(ticket, Receipt{});
    unconfirmed_.clear();
    return {};
  }

  Result<void> connect(natsOptions* options, const std::string& host) {
    // Also for nats://, because the library starts TLS if the server requires it.
    HandshakeGuard guard{host};
    natsConnection* connection = nullptr;
    natsStatus status = natsConnection_Connect(&connection, options);
    if (status == NATS_TIMEOUT && config_.uses_tls && !guard.has_started()) {
#if NATS_VERSION_NUMBER >= 0x030900
      PREDA_CHECK(check_nats(natsOptions_TLSHandshakeFirst(options)));
      status = natsConnection_Connect(&connection, options);
#endif
      if (status == NATS_TIMEOUT || (status == NATS_SSL_ERROR && guard.has_stalled()))
        return broker_error(
            "the server sent no greeting; if it has handshake_first, set that to auto");
    }
    connection_.reset(connection);
    if (status == NATS_SSL_ERROR && guard.has_stalled())
      return broker_error("the TLS handshake timed out");
    if (status == NATS_SECURE_CONNECTION_WANTED)
      return broker_error(
          "the server does not require TLS; enable TLS there, without allow_non_tls");
    return check_nats(status);
  }

  Result<void> configure(natsOptions* options, const HostPort& broker) const {
    const std::string url = "nats://" + broker.to_string();
    PREDA_CHECK(check_nats(natsOptions_SetURL(options, url.c_str())));
    PREDA_CHECK(check_nats(natsOptions_SetName(options, "predastore")));
    PREDA_CHECK(check_nats(natsOptions_SetAllowReconnect(options, false)));
    PREDA_CHECK(check_nats(natsOptions_SetTimeout(options, kBrokerConnectTimeout.count())));
    PREDA_CHECK(
        check_nats(natsOptions_SetWriteDeadline(options, send_timeout_of(config_.target) / 1ms)));
    PREDA_CHECK(check_nats(natsOptions_SetPingInterval(options, 30s / 1ms)));
    // The default handler writes to stderr.
    const auto ignore = [](natsConnection*, natsSubscription*, natsStatus, void*) {};
    PREDA_CHECK(check_nats(natsOptions_SetErrorHandler(options, ignore, nullptr)));
    const events::Target& target = config_.target;
    if (!target.token.empty())
      return check_nats(natsOptions_SetToken(options, escape_credential(target.token).c_str()));
    if (target.user.empty()) return {};
    return check_nats(natsOptions_SetUserInfo(options, escape_credential(target.user).c_str(),
                                              escape_credential(target.password).c_str()));
  }

  static Result<void> configure_tls(natsOptions* options, const HostPort& broker,
                                    const TlsFiles& tls) {
    PREDA_CHECK(check_nats(natsOptions_SetSecure(options, true)));
    PREDA_CHECK(check_nats(natsOptions_SetExpectedHostname(options, broker.host.c_str())));
    if (!tls.ca_path.empty()) {
      PREDA_CHECK(check_nats(natsOptions_LoadCATrustedCertificates(options, tls.ca_path.c_str())));
    }
    if (tls.identity_path.empty()) return {};
    const char* identity = tls.identity_path.c_str();
    return check_nats(natsOptions_LoadCertificatesChain(options, identity, identity));
  }

  Result<void> subscribe() {
    natsInbox* inbox = nullptr;
    PREDA_CHECK(check_nats(natsInbox_Create(&inbox)));
    inbox_ = inbox;
    natsInbox_Destroy(inbox);
    auto handler = std::make_unique<NatsReplyHandler>(NatsReplyHandler{mailbox_, config_.path});
    natsSubscription* replies = nullptr;
    PREDA_CHECK(
        check_nats(natsConnection_Subscribe(&replies, connection_.get(), (inbox_ + ".*").c_str(),
                                            NatsReplyHandler::on_reply, handler.get())));
    replies_.reset(replies);
    PREDA_CHECK(check_nats(
        natsSubscription_SetOnCompleteCB(replies, NatsReplyHandler::on_closed, handler.get())));
    std::ignore = handler.release();  // on_closed() deletes it
    return {};
  }

  Result<void> publish(const Mailbox::Letter& letter) {
    const std::string reply_to = fmt::format("{}.{}", inbox_, letter.ticket);
    const std::string& body = letter.message.body;
    natsMsg* request = nullptr;
    PREDA_CHECK(check_nats(natsMsg_Create(&request, config_.path.c_str(),
                                          uses_jetstream() ? reply_to.c_str() : nullptr,
                                          body.data(), static_cast<int>(body.size()))));
    const NatsMessage owned{request};
    if (uses_jetstream()) {
      PREDA_CHECK(check_nats(natsMsgHeader_Set(request, "Nats-Msg-Id", letter.message.id.c_str())));
    }
    const natsStatus status = natsConnection_PublishMsg(connection_.get(), request);
    if (status == NATS_OK && !uses_jetstream()) unconfirmed_.push_back(letter.ticket);
    // Without a limit from the server, the library considers every message too large.
    if (status != NATS_MAX_PAYLOAD || natsConnection_GetMaxPayload(connection_.get()) <= 0)
      return check_nats(status);
    mailbox_->complete(letter.ticket, too_large_receipt());
    return {};
  }

  Error publish_error(std::string_view cause) const {
    return broker_error(
        fmt::format("failed to publish to the subject {}: {}", config_.path, cause));
  }

  const BrokerConfig& config_;
  const std::shared_ptr<Mailbox> mailbox_;
  std::string inbox_;
  std::vector<Mailbox::Ticket> unconfirmed_;  // only without JetStream
  LibraryHandle<natsConnection, natsConnection_Destroy> connection_;
  LibraryHandle<natsSubscription, natsSubscription_Destroy> replies_;
};

}  // namespace

Result<std::unique_ptr<Sink>> make_nats_sink(Environment env, const events::Target& target) {
  return make_broker_sink(env, target, new_connection<NatsConnection>);
}

}  // namespace predastore::notify
