// A JetStream publish is a request whose reply is the acknowledgement. libnats is not used: its TLS
// handshake has no timeout, and before 3.9 it lacks SNI and the TLS-first handshake.
#include <fmt/format.h>
#include <openssl/rand.h>

#include <array>

#include "base/json/codec.h"
#include "base/parse.h"
#include "base/text.h"
#include "events/delivery/brokers/broker_socket.h"
#include "events/delivery/brokers/brokers.h"
#include "events/delivery/brokers/jetstream_reply.h"
#include "events/delivery/brokers/nats_frame.h"

namespace predastore::notify {

struct NatsInfo {
  bool tls_required = false;
  bool tls_available = false;
  bool headers = false;
  std::uint64_t max_payload = 0;
};
BOOST_DESCRIBE_STRUCT(NatsInfo, (), (tls_required, tls_available, headers, max_payload))

struct NatsLogin {
  std::string name = "predastore";
  bool verbose = false;
  std::uint32_t protocol = 1;  // the server then reports the account's size limit
  bool headers = true;
  bool no_responders = true;
  bool tls_required = false;
  std::optional<std::string> user{};
  std::optional<std::string> pass{};
  std::optional<std::string> auth_token{};
};
BOOST_DESCRIBE_STRUCT(NatsLogin, (),
                      (name, verbose, protocol, headers, no_responders, tls_required, user, pass,
                       auth_token))

namespace {

// A server that is silent for this long expects TLS before its greeting (handshake_first).
constexpr Duration kNatsGreetingWait = 2s;

class NatsConnection final : public BrokerConnection {
 public:
  NatsConnection(const BrokerConfig& config, std::shared_ptr<Mailbox> mailbox)
      : config_(config), mailbox_(std::move(mailbox)), socket_(*mailbox_) {}

  Result<void> open(const BrokerAddress& broker, const TlsFiles& tls) override {
    PREDA_CHECK(socket_.connect(broker));
    const bool is_tls_first = config_.uses_tls && !socket_.wait_for_input(kNatsGreetingWait);
    if (is_tls_first) {
      PREDA_CHECK(socket_.start_tls(broker.name.host, tls));
    }
    PREDA_TRY(const NatsFrame greeting, wait_for_frame());
    if (greeting.kind != NatsFrame::Kind::info || !decode_json(greeting.body, info_))
      return broker_error("the server sent no NATS greeting");
    if (!info_.headers) return broker_error("the server must support headers, as from NATS 2.2");
    const bool uses_tls = config_.uses_tls || info_.tls_required;
    if (uses_tls && !is_tls_first) {
      if (!info_.tls_required && !info_.tls_available)
        return broker_error("the server does not offer TLS");
      input_.clear();  // not authenticated
      PREDA_CHECK(socket_.start_tls(broker.name.host, tls));
    }
    return log_in(uses_tls);
  }

  Result<void> step() override {
    const Result<void> done = exchange();
    if (done) return {};
    return broker_error(
        fmt::format("failed to publish to the subject {}: {}", config_.path, done.error().detail));
  }

 private:
  Result<void> log_in(bool uses_tls) {
    const events::Target& target = config_.target;
    NatsLogin login{.tls_required = uses_tls};
    if (!target.token.empty()) login.auth_token = target.token;
    if (!target.user.empty()) login.user = target.user;
    if (!target.password.empty()) login.pass = target.password;
    // Unique, so that the reply to another connection cannot acknowledge a message of this one.
    std::array<unsigned char, 12> id{};
    if (RAND_bytes(id.data(), sizeof id) != 1) return broker_error("failed to generate an id");
    inbox_ = fmt::format("_INBOX.{}.", to_hex(std::as_bytes(std::span{id})));
    PREDA_CHECK(write(fmt::format("CONNECT {}\r\nPING\r\n", encode_json(login))));
    for (;;) {
      PREDA_TRY(const NatsFrame frame, wait_for_frame());
      if (frame.kind == NatsFrame::Kind::pong) return write(fmt::format("SUB {}* 1\r\n", inbox_));
      PREDA_CHECK(handle(frame));
    }
  }

  Result<void> exchange() {
    std::string requests;
    for (const Mailbox::Letter& letter : mailbox_->take_letters()) append_request(letter, requests);
    PREDA_CHECK(write(requests));
    for (;;) {
      PREDA_TRY(const auto frame, take_nats_frame(input_));
      if (!frame) break;
      PREDA_CHECK(handle(*frame));
    }
    mailbox_->wait(socket_.descriptor());
    return receive();
  }

  void append_request(const Mailbox::Letter& letter, std::string& out) {
    const auto headers = fmt::format("NATS/1.0\r\nNats-Msg-Id: {}\r\n\r\n", letter.message.id);
    const std::size_t size_bytes = headers.size() + letter.message.body.size();
    if (info_.max_payload != 0 && size_bytes > info_.max_payload)
      return mailbox_->complete(letter.ticket, too_large_receipt());
    out += fmt::format("HPUB {} {}{} {} {}\r\n{}{}\r\n", config_.path, inbox_, letter.ticket,
                       headers.size(), size_bytes, headers, letter.message.body);
  }

  Result<void> handle(const NatsFrame& frame) {
    switch (frame.kind) {
      case NatsFrame::Kind::ping: return write("PONG\r\n");
      case NatsFrame::Kind::info: return decode_json(frame.body, info_);
      case NatsFrame::Kind::error:
        if (!frame.body.starts_with("'Permissions Violation")) return broker_error(frame.body);
        return broker_error("the user needs permission to publish, and to subscribe to _INBOX.>");
      case NatsFrame::Kind::message:
        if (!frame.subject.starts_with(inbox_)) return {};
        if (const auto ticket = parse_integer<Mailbox::Ticket>(frame.subject.substr(inbox_.size())))
          mailbox_->complete(*ticket, outcome_of(frame));
        return {};
      default: return {};
    }
  }

  Result<Receipt> outcome_of(const NatsFrame& reply) const {
    if (!reply.headers.starts_with("NATS/1.0 503")) return parse_jetstream_reply(reply.body);
    return broker_error(
        fmt::format("no JetStream stream is available for the subject {}; check that one exists",
                    config_.path));
  }

  Result<NatsFrame> wait_for_frame() {
    for (;;) {
      PREDA_TRY(auto frame, take_nats_frame(input_));
      if (frame) return *std::move(frame);
      PREDA_CHECK(socket_.wait_for_input(kBrokerConnectTimeout));
      PREDA_CHECK(receive());
    }
  }

  Result<void> receive() {
    PREDA_TRY(const std::string bytes, socket_.read());
    input_ += bytes;
    return {};
  }

  Result<void> write(std::string_view bytes) {
    return socket_.write(bytes, send_timeout_of(config_.target));
  }

  const BrokerConfig& config_;
  const std::shared_ptr<Mailbox> mailbox_;
  BrokerSocket socket_;
  NatsInfo info_;
  std::string inbox_;  // the prefix of reply subjects
  std::string input_;
};

}  // namespace

Result<std::unique_ptr<Sink>> make_nats_sink(Environment env, const events::Target& target) {
  return make_broker_sink(env, target, new_connection<NatsConnection>);
}

}  // namespace predastore::notify
