// hiredis connects, and encodes and parses the protocol. OpenSSL moves the bytes, because the
// hiredis of Debian 12 has no TLS.
#include <fmt/format.h>
#include <hiredis/hiredis.h>
#include <poll.h>

#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cerrno>

#include "events/delivery/brokers/broker_sink.h"
#include "events/delivery/brokers/broker_tls.h"
#include "events/delivery/brokers/brokers.h"

namespace predastore::notify {
namespace {

using RedisCommand = std::vector<std::string>;

constexpr std::size_t kRedisReplyMaxBytes = 64 * 1024;

RedisCommand redis_command_for(const BrokerConfig& config, const Message& message) {
  namespace json = boost::json;
  if (config.layout.empty()) return {"RPUSH", config.path, message.body};
  const bool is_hash = config.layout == "namespace";
  const json::value body = json::parse(message.body);  // from events::format_message()
  const json::value* records = body.as_object().if_contains("Records");
  // MinIO's layouts have no form for a test event. These writes change nothing, but they fail at a
  // replica and for a key of another type.
  if (records == nullptr && is_hash) return {"HDEL", config.path, message.id};
  if (records == nullptr) return {"LTRIM", config.path, "0", "-1"};
  const json::value& record = records->at(0);
  if (!is_hash)
    return {"RPUSH", config.path,
            fmt::format(R"([{{"Event":{},"EventTime":{}}}])", json::serialize(*records),
                        json::serialize(record.at("eventTime")))};
  const std::string_view name = record.at("eventName").as_string();
  if (name.ends_with("ObjectRemoved:Delete") || name.ends_with("LifecycleExpiration:Delete"))
    return {"HDEL", config.path, message.key};
  return {"HSET", config.path, message.key,
          fmt::format(R"({{"Records":{}}})", json::serialize(*records))};
}

class RedisConnection final : public BrokerConnection {
 public:
  RedisConnection(const BrokerConfig& config, std::shared_ptr<Mailbox> mailbox)
      : config_(config), mailbox_(std::move(mailbox)) {}

  Result<void> open(const BrokerAddress& broker, const TlsFiles& tls) override {
    const timeval timeout{kBrokerConnectTimeout / 1s, 0};
    context_.reset(redisConnectWithTimeout(broker.ip.c_str(), broker.name.port, timeout));
    if (!context_) return broker_error("out of memory");
    if (context_->err != 0 || redisSetTimeout(context_.get(), timeout) != REDIS_OK ||
        redisEnableKeepAlive(context_.get()) != REDIS_OK)
      return broker_error(context_->errstr);
    // No reply is an array, for which the library would allocate any announced size.
    reply_functions_ = *context_->reader->fn;
    reply_functions_.createArray = [](const redisReadTask*, auto) -> void* { return nullptr; };
    context_->reader->fn = &reply_functions_;
    stream_.reset(BIO_new_socket(context_->fd, BIO_NOCLOSE));
    if (!stream_) return broker_error("out of memory");
    if (config_.uses_tls) {
      PREDA_CHECK(start_tls(broker.name.host, tls));
    }
    PREDA_CHECK(log_in());
    // The loop's timeout comes first. This one ends the thread.
    const timeval send_timeout{send_timeout_of(config_.target) / 1s + 1, 0};
    if (redisSetTimeout(context_.get(), send_timeout) != REDIS_OK)
      return broker_error(context_->errstr);
    return {};
  }

  // Any error ends the connection, so that the next one can reach a new primary.
  Result<void> step() override {
    if (const Result<void> sent = send_letters(); !sent)
      return broker_error(
          fmt::format("failed to write to the key {}: {}", config_.path, sent.error().detail));
    mailbox_->wait();
    pollfd closed{context_->fd, POLLRDHUP, 0};
    if (::poll(&closed, 1, 0) > 0) return broker_error("the server closed the connection");
    return {};
  }

 private:
  using Reply = LibraryHandle<redisReply, freeReplyObject>;

  Result<void> start_tls(const std::string& host, const TlsFiles& files) {
    const LibraryHandle<SSL_CTX, SSL_CTX_free> context{SSL_CTX_new(TLS_client_method())};
    if (!context) return broker_error("out of memory");
    PREDA_CHECK(tls_.configure(context.get(), host, files));
    BIO* filter = BIO_new_ssl(context.get(), /*client=*/1);
    if (filter == nullptr) return broker_error("out of memory");
    stream_.reset(BIO_push(filter, stream_.release()));
    if (BIO_do_handshake(stream_.get()) == 1) return {};
    PREDA_CHECK(tls_.check_certificate());
    return broker_error("the TLS handshake failed; check that the port uses TLS");
  }

  Result<void> log_in() {
    const events::Target& target = config_.target;
    if (!target.password.empty()) {
      RedisCommand command{"AUTH"};
      if (!target.user.empty()) command.push_back(target.user);
      command.push_back(target.password);
      PREDA_CHECK(write(command));
      PREDA_TRY(const Reply reply, read_reply());
      // The server's error can quote the password.
      if (reply->type != REDIS_REPLY_STATUS)
        return broker_error("the server rejected the login; check the user and the password");
    }
    if (config_.database.empty()) return {};
    PREDA_CHECK(write({"SELECT", config_.database}));
    return read_confirmation();
  }

  Result<void> send_letters() {
    const std::vector<Mailbox::Letter> letters = mailbox_->take_letters();
    for (const Mailbox::Letter& letter : letters) {
      if (mailbox_->is_closed()) return {};  // a retry may already have overtaken the letter
      PREDA_CHECK(write(redis_command_for(config_, letter.message)));
    }
    for (const Mailbox::Letter& letter : letters) {
      PREDA_CHECK(read_confirmation());
      mailbox_->complete(letter.ticket, Receipt{});
    }
    return {};
  }

  Result<void> write(const RedisCommand& command) {
    std::vector<const char*> words;
    std::vector<std::size_t> sizes;
    for (const std::string& word : command) {
      words.push_back(word.data());
      sizes.push_back(word.size());
    }
    char* bytes = nullptr;
    const auto size =
        redisFormatCommandArgv(&bytes, static_cast<int>(words.size()), words.data(), sizes.data());
    if (size < 0) return broker_error("out of memory");
    const LibraryHandle<char, redisFreeCommand> owned{bytes};
    for (std::string_view rest{bytes, static_cast<std::size_t>(size)}; !rest.empty();) {
      std::size_t written = 0;
      if (BIO_write_ex(stream_.get(), rest.data(), rest.size(), &written) == 1)
        rest.remove_prefix(written);
      else if (!was_interrupted())
        return stream_error();
    }
    return {};
  }

  Result<void> read_confirmation() {
    PREDA_TRY(const Reply reply, read_reply());
    if (reply->type == REDIS_REPLY_INTEGER || reply->type == REDIS_REPLY_STATUS) return {};
    return broker_error(reply->type == REDIS_REPLY_ERROR ? reply->str : "the reply is unexpected");
  }

  Result<Reply> read_reply() {
    std::array<char, 4096> bytes{};
    for (std::size_t total = 0; total < kRedisReplyMaxBytes;) {
      void* reply = nullptr;
      if (redisReaderGetReply(context_->reader, &reply) != REDIS_OK) break;
      if (reply != nullptr) return Reply{static_cast<redisReply*>(reply)};
      std::size_t size = 0;
      if (BIO_read_ex(stream_.get(), bytes.data(), bytes.size(), &size) != 1 && !was_interrupted())
        return stream_error();
      if (redisReaderFeed(context_->reader, bytes.data(), size) != REDIS_OK) break;
      total += size;
    }
    return broker_error("the reply is invalid; check that the port belongs to Redis");
  }

  // With a timeout, a socket call also fails when a suspended process resumes.
  bool was_interrupted() const { return errno == EINTR && BIO_should_retry(stream_.get()) != 0; }

  Error stream_error() const {
    if (BIO_should_retry(stream_.get()) != 0) return broker_error("the server timed out");
    return broker_error(
        "the connection was lost; check whether the server requires TLS or a client certificate");
  }

  const BrokerConfig& config_;
  const std::shared_ptr<Mailbox> mailbox_;
  BrokerTls tls_;
  redisReplyObjectFunctions reply_functions_{};
  LibraryHandle<redisContext, redisFree> context_;
  LibraryHandle<BIO, BIO_free_all> stream_;
};

}  // namespace

Result<std::unique_ptr<Sink>> make_redis_sink(Environment env, const events::Target& target) {
  return make_broker_sink(env, target, new_connection<RedisConnection>);
}

}  // namespace predastore::notify
